package connect

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/config/properties"
)

// ProfileFile is a parsed profiles file: `[name]` headers, each followed by `key = value` lines in Java properties syntax.
type ProfileFile struct {
	Path     string
	Mode     fs.FileMode
	Profiles []Profile
}

// Profile holds the settings for one ensemble.
type Profile struct {
	Name     string
	Line     int
	Settings []Setting
}

// Setting is one key = value line.
type Setting struct {
	Key, Value string
	Line       int
}

// DefaultProfilePath returns the default location of the file: troupe/profiles in $XDG_CONFIG_HOME or ~/.config. It returns "" if the user
// has no home directory.
func DefaultProfilePath() string {
	dir := os.Getenv("XDG_CONFIG_HOME")
	if !filepath.IsAbs(dir) { // the XDG specification ignores relative paths
		home, err := os.UserHomeDir()
		if err != nil {
			return ""
		}
		dir = filepath.Join(home, ".config")
	}
	return filepath.Join(dir, "troupe", "profiles")
}

// ReadProfiles reads a profiles file. keys lists the valid keys. A repeated key yields one Setting per line, and the caller decides which
// to use. A file that does not exist has no profiles.
func ReadProfiles(path string, keys []string) (*ProfileFile, error) {
	f := &ProfileFile{Path: path}
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || path == "" {
		return f, nil
	}
	if err != nil {
		return nil, err
	}
	f.Mode = info.Mode()
	text, err := limited.ReadText(path, limited.Text)
	if err != nil {
		return nil, err
	}
	f.Profiles, err = ParseProfiles(path, text, keys)
	return f, err
}

var (
	comment = regexp.MustCompile(`(^|\s+)(#|;\s).*`)
	// literalKey matches the keys of passwords and paths, whose values may contain any character.
	literalKey = regexp.MustCompile(`(auth|password|file|store|jaas)$`)
)

// parseEntries is like properties.Parse, but removes a comment after a header or a value.
func parseEntries(text []byte) ([]properties.Entry, []properties.Error) {
	entries, wrong := properties.Parse(text)
	for i, e := range entries {
		if !literalKey.MatchString(e.Key) {
			entries[i].Value = comment.ReplaceAllString(e.Value, "")
		}
	}
	return entries, wrong
}

// ParseProfiles parses the contents of a profiles file. path is used in error messages.
func ParseProfiles(path string, text []byte, keys []string) (profiles []Profile, err error) {
	var errs []error
	fail := func(line int, format string, args ...any) {
		errs = append(errs, fmt.Errorf("%s:%d: %s", path, line, fmt.Sprintf(format, args...)))
	}
	entries, wrong := parseEntries(text)
	for _, w := range wrong {
		fail(w.Line, "%s", w.Text)
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Key, "[") {
			name, closed := strings.CutSuffix(strings.TrimPrefix(e.Key, "["), "]")
			switch {
			case !closed || e.Value != "" || name == "":
				fail(e.First, "expected a context name as [name], without spaces")
			case slices.ContainsFunc(profiles, func(p Profile) bool { return p.Name == name }):
				fail(e.First, "duplicate context %s", name)
			}
			profiles = append(profiles, Profile{Name: name, Line: e.First})
			continue
		}
		switch {
		case len(profiles) == 0:
			fail(e.First, "%s appears before the first context; start a context with a [name] line", e.Key)
			continue
		case !slices.Contains(keys, e.Key):
			fail(e.First, "unknown setting %q; valid settings: %s", e.Key, strings.Join(keys, ", "))
			continue
		}
		p := &profiles[len(profiles)-1]
		p.Settings = append(p.Settings, Setting{e.Key, e.Value, e.First})
	}
	return profiles, errors.Join(errs...)
}

// Find returns the profile with the given name.
func (f *ProfileFile) Find(name string) (*Profile, error) {
	i := slices.IndexFunc(f.Profiles, func(p Profile) bool { return p.Name == name })
	if i >= 0 {
		return &f.Profiles[i], nil
	}
	if len(f.Profiles) == 0 {
		return nil, fmt.Errorf("context %q not found: %s defines no contexts; start one with a [%s] line", name, f.Path, name)
	}
	return nil, fmt.Errorf("context %q not found in %s; available contexts: %s", name, f.Path, strings.Join(f.Names(), ", "))
}

// Names returns the names of the profiles in file order.
func (f *ProfileFile) Names() []string {
	names := make([]string, len(f.Profiles))
	for i, p := range f.Profiles {
		names[i] = p.Name
	}
	return names
}
