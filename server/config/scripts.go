package config

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/troupekeeper/troupe/server/config/shellenv"
)

// startScripts holds the variables after the files that ZooKeeper's start scripts source. No installation sources both sets of files,
// so each set has its own shell, and neither can overwrite the options of the other.
type startScripts struct {
	debian *shellenv.Shell // environment and /etc/default/zookeeper
	apache *shellenv.Shell // zookeeper-env.sh and java.env
}

// scriptFile is a file that the start scripts source directly.
type scriptFile struct{ path, text string }

var (
	// scriptVariables are the variables other than Java options that Apache's scripts pass to the server.
	scriptVariables = strings.Fields("ZOO_DATADIR_AUTOCREATE_DISABLE ZOO_LOG_DIR ZOO_LOG4J_PROP ZK_SERVER_HEAP JMXPORT")
	// debianDir matches a configuration directory of Debian's package. The submatch is the etc directory.
	debianDir = regexp.MustCompile(`^(.*/etc)/(zookeeper(/conf[^/]*)?|alternatives/zookeeper-conf)$`)
	// systemScript matches the operating system's own shell libraries, whose commands set no option of ZooKeeper.
	systemScript = regexp.MustCompile(`^/(etc/(profile|bash\.bashrc|bashrc|(rc\.d/)?init\.d/functions)$|(usr/)?lib/(lsb|init)/)`)
	// propertyOption matches a -D option. The submatch is the property.
	propertyOption = regexp.MustCompile(`-D([\w.]+)=`)
	// sourceCommand matches text that may source a file.
	sourceCommand = regexp.MustCompile(`(?m)(^|[\s;&|])(\.|source)\s`)
)

// readScripts evaluates the files next to the configuration file that ZooKeeper's start scripts source.
func (l *loader) readScripts() startScripts {
	dir := filepath.Dir(l.in.path)
	if l.in.path == "" {
		dir = configDirs(l.env)[0]
	}
	env := l.scriptEnvironment(dir)
	options := shellenv.Options{ReadFile: l.in.readFile, Args: []string{env["ZOOBINDIR"] + "/zkServer.sh", "start"},
		Lookup: func(name string) (string, bool) { value, ok := env[name]; return value, ok }}
	scripts := startScripts{apache: shellenv.New(options)}
	options.UnitSyntax = true
	scripts.debian = shellenv.New(options)
	if l.in.path == "" && len(l.in.env) == 0 {
		return scripts
	}
	if env["ZOOCFGDIR"] != "/etc" { // /etc/environment belongs to the operating system.
		l.source(scripts.debian, filepath.Join(dir, "environment"))
	}
	for _, named := range []string{env["ZOOCFGDIR"], scripts.debian.Variables()["ZOOCFGDIR"].Value} {
		if m := debianDir.FindStringSubmatch(filepath.Clean(named)); m != nil {
			l.source(scripts.debian, m[1]+"/default/zookeeper")
			break
		}
	}
	l.source(scripts.apache, filepath.Join(dir, "zookeeper-env.sh"))
	l.source(scripts.apache, filepath.Join(dir, "java.env"))
	// Debian's stock file sets the variables for logging, which would override the logging keys of the configuration file.
	l.adoptVariables(scripts.debian, []string{"ZOO_DATADIR_AUTOCREATE_DISABLE"})
	l.adoptVariables(scripts.apache, scriptVariables)
	l.reportSkipped(scripts.debian)
	l.reportSkipped(scripts.apache)
	return scripts
}

// scriptEnvironment returns the environment together with the variables that the shell and the start scripts set before they source a
// file in dir.
func (l *loader) scriptEnvironment(dir string) map[string]string {
	if full, err := filepath.Abs(dir); err == nil {
		dir = full
	}
	env := map[string]string{"NAME": "zookeeper", "OSTYPE": "linux-gnu"}
	if bin := cmp.Or(l.env["ZOOBINDIR"], l.scriptDir(dir)); bin != "" {
		env["ZOOBIN"], env["ZOOBINDIR"], env["ZOOKEEPER_PREFIX"] = bin, bin, filepath.Join(bin, "..")
	}
	if host, err := os.Hostname(); err == nil {
		env["HOSTNAME"] = host
	}
	maps.Copy(env, l.env)
	env["ZOOCFGDIR"], env["ZOOCFG"] = dir, filepath.Join(dir, filepath.Base(l.in.path))
	if workDir, err := os.Getwd(); err == nil {
		env["PWD"] = workDir
	}
	return env
}

// scriptDir returns the directory of the start scripts that belongs to a configuration directory, or "" if the layout is unknown.
func (l *loader) scriptDir(dir string) string {
	bin := filepath.Join(dir, "..", "bin")
	switch {
	case strings.HasPrefix(dir, "/etc/") && debianDir.MatchString(dir):
		return "/usr/share/zookeeper/bin"
	case filepath.Base(dir) == "conf" || l.readable(filepath.Join(bin, "zkServer.sh")):
		return bin
	}
	return ""
}

// source evaluates a file if it exists.
func (l *loader) source(shell *shellenv.Shell, path string) {
	text, err := l.in.readText(path)
	switch {
	case err == nil:
		shell.Source(path, text)
		l.scriptFiles = append(l.scriptFiles, scriptFile{path, string(text)})
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.EISDIR), errors.Is(err, syscall.ENOTDIR):
	case l.in.path == "": // The directory is only a guess.
		l.warnings = append(l.warnings, Warning{Source: path, Text: "ignored: cannot read the file: " + err.Error()})
	default:
		l.doubts = append(l.doubts, doubt{source: path, reason: "the file cannot be read (" + err.Error() + ")"})
	}
}

// adoptVariables copies the named variables into the environment if the files have set them to a known value.
func (l *loader) adoptVariables(shell *shellenv.Shell, names []string) {
	for _, name := range names {
		v, ok := shell.Variables()[name]
		if gap, at := shell.Find(v.Value, shellenv.Unknown); at >= 0 {
			l.warnings = append(l.warnings, Warning{Source: gapSource(gap), Key: name, Text: "ignored: " + gap.Reason})
		} else if ok {
			l.env[name], l.scripts[name] = shell.Without(v.Value, shellenv.Unset), v.File
		}
	}
}

// reportSkipped raises a doubt for each skipped statement that might set a security option, and warns about the others.
func (l *loader) reportSkipped(shell *shellenv.Shell) {
	commands := map[string][]int{}
	for _, gap := range shell.Skipped() {
		switch {
		case systemScript.MatchString(gap.File):
		case gap.Kind == shellenv.Command:
			commands[gap.File] = append(commands[gap.File], gap.Line)
		case gap.Kind == shellenv.Opaque, securityWords.MatchString(gap.Text), sourceCommand.MatchString(gap.Text):
			l.doubts = append(l.doubts, doubt{source: gapSource(gap), reason: gap.Reason})
		default:
			l.warnings = append(l.warnings, Warning{Source: gapSource(gap), Text: "ignored: " + gap.Reason})
		}
	}
	for _, file := range slices.Sorted(maps.Keys(commands)) {
		slices.Sort(commands[file])
		l.warnings = append(l.warnings, Warning{Source: file + ":" + lineList(slices.Compact(commands[file])),
			Text: "ignored: Troupe reads the variables of this file but does not run its commands"})
	}
}

// warnInactive warns about each protection that a file mentions but that does not reach the server. A condition may have had another
// result for ZooKeeper, for example because it tests for Java or for a variable of ZooKeeper's service.
func (l *loader) warnInactive() {
	if len(l.doubts) > 0 {
		return // They are the more precise explanation.
	}
	for _, file := range l.scriptFiles {
		for i, line := range splitLines(file.text) {
			line, _, _ = strings.Cut(line, "#")
			for _, m := range propertyOption.FindAllStringSubmatch(line, -1) {
				key, name := lookupKey(m[1])
				if _, applied := l.cfg.properties[m[1]]; applied || key == nil || !key.guard && name != loginFileKey ||
					strings.Contains(line, "CLIENT_") {
					continue
				}
				l.warnings = append(l.warnings, Warning{Source: file.path + ":" + strconv.Itoa(i+1), Key: m[1], Text: "this security option has " +
					"no effect, because a condition skips the line or no variable passes it to the server; to use it, set the key in zoo.cfg"})
			}
		}
	}
}

func gapSource(gap shellenv.Gap) string {
	if gap.Line == 0 {
		return gap.File
	}
	return gap.File + ":" + strconv.Itoa(gap.Line)
}

// lineList formats the first line numbers of a list.
func lineList(lines []int) string {
	const maxLines = 10
	var numbers []string
	for _, line := range lines[:min(len(lines), maxLines)] {
		numbers = append(numbers, strconv.Itoa(line))
	}
	if len(lines) > maxLines {
		numbers = append(numbers, "…")
	}
	return strings.Join(numbers, ",")
}
