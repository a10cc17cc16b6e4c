package connect

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/persistence/keeperfiles"
	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/config/properties"
	"github.com/troupekeeper/troupe/server/config/shellenv"
)

// source is one source of settings, such as the flags or a context.
type source struct {
	// get returns the values of a setting, each with its location for error messages. It returns nil if the setting is not set.
	get func(name string) []value
	// java holds the source's Java properties, including those without a corresponding setting. It is nil for other kinds of source.
	java map[string]value
	// foreign marks zkCli's configuration, in which only one specific property enables TLS.
	foreign bool
	// exclusive means that this source's credentials are not combined with those of later sources.
	exclusive bool
}

type value struct {
	text  string
	place string
}

// fromFlags returns the source for the command line. own maps settings to a command's differently named flags.
func fromFlags(set *pflag.FlagSet, own map[string]string) source {
	return source{get: func(name string) []value {
		if other, ok := own[name]; ok {
			name = other
		}
		flag := set.Lookup(name)
		if flag == nil || !flag.Changed {
			return nil
		}
		found := []string{flag.Value.String()}
		if several, ok := flag.Value.(*texts); ok {
			found = several.list
		}
		values := make([]value, len(found))
		for i, text := range found {
			values[i] = value{text, "--" + name}
		}
		return values
	}}
}

func fromVariables(getenv func(string) string) source {
	return source{get: func(name string) []value {
		if text := getenv(variable(name)); text != "" {
			return []value{{text, variable(name)}}
		}
		return nil
	}}
}

// fromProfile returns the source for a profile. Its paths are relative to the profiles file.
func fromProfile(file string, p *Profile) source {
	return source{get: func(name string) (values []value) {
		for _, s := range p.Settings {
			if s.Key != name {
				continue
			}
			text := s.Value
			if lookup(name).kind == path {
				text = resolve(file, text)
			}
			values = append(values, value{text, fmt.Sprintf("%s:%d: %s", file, s.Line, s.Key)})
		}
		if len(values) > 1 && lookup(name).kind != list {
			values = values[len(values)-1:]
		}
		return values
	}}
}

// resolve expands ~/ in name, or resolves a relative name against the directory of file.
func resolve(file, name string) string {
	if below, ok := strings.CutPrefix(name, "~/"); ok {
		if home, err := os.UserHomeDir(); err == nil {
			return filepath.Join(home, below)
		}
	}
	if name == "" || filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(filepath.Dir(file), name)
}

// fromProperties returns the source for a set of Java properties.
func fromProperties(all map[string]value) source {
	return source{foreign: true, java: all, get: func(name string) []value {
		if v, ok := all[lookup(name).property]; ok && v.text != "" {
			return []value{v}
		}
		return nil
	}}
}

// clientConfiguration reads the file given with zkCli's -client-configuration option.
func clientConfiguration(path string) (map[string]value, error) {
	file, err := limited.ReadText(path, limited.Text)
	if err = cmp.Or(err, keeperfiles.CheckFile(path, file)); err != nil {
		return nil, fmt.Errorf("--client-configuration: %w", err)
	}
	entries, wrong := properties.Parse(file)
	if len(wrong) > 0 {
		return nil, fmt.Errorf("%s:%d: %s", path, wrong[0].Line, wrong[0].Text)
	}
	all := map[string]value{}
	for _, e := range entries {
		all[e.Key] = value{e.Value, fmt.Sprintf("%s:%d: %s", path, e.First, e.Key)}
	}
	return all, nil
}

// jvmFlags returns the Java properties that zkCli would start with. They come from the variables CLIENT_JVMFLAGS and JVMFLAGS, and
// JVMFLAGS takes precedence. If java.env in ZooKeeper's configuration directory sets a variable, that value overrides the environment.
func jvmFlags(getenv func(string) string) map[string]value {
	var set map[string]string
	if dir := getenv("ZOOCFGDIR"); dir != "" {
		if file, err := limited.ReadText(filepath.Join(dir, "java.env"), limited.Text); err == nil { // the file is optional
			set = shellenv.Read(string(file), getenv).Variables
		}
	}
	all := map[string]value{}
	for _, name := range []string{"CLIENT_JVMFLAGS", "JVMFLAGS"} {
		flags, ok := set[name]
		if !ok {
			flags = getenv(name)
		}
		for _, word := range strings.Fields(flags) { // split as the shell does
			if property, ok := strings.CutPrefix(word, "-D"); ok {
				key, text, _ := strings.Cut(property, "=")
				all[key] = value{text, name + ": " + key}
			}
		}
	}
	return all
}
