package config

import (
	"errors"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/server/config/shellenv"
)

// launcher is the program that puts a variable's options on the command line of ZooKeeper's JVM.
type launcher int

const (
	byJVM launcher = iota
	byKafka
	byInitScript
	byDebianZkServer // Debian's zkServer.sh, which sources the file environment instead of java.env
	byZkServer
)

// javaVariables lists the variables that hold Java options, from the lowest precedence to the highest. The variables of one launcher
// are in the order of its command line, on which the last option wins.
var javaVariables = []struct {
	name string
	by   launcher
}{
	{"JAVA_TOOL_OPTIONS", byJVM}, {"JDK_JAVA_OPTIONS", byJVM},
	{"KAFKA_HEAP_OPTS", byKafka}, {"KAFKA_JVM_PERFORMANCE_OPTS", byKafka}, {"KAFKA_GC_LOG_OPTS", byKafka}, {"KAFKA_JMX_OPTS", byKafka},
	{"KAFKA_LOG4J_OPTS", byKafka}, {"KAFKA_OPTS", byKafka}, {"EXTRA_ARGS", byKafka},
	{"JAVA_OPTS", byInitScript}, {"ZOOMAIN", byInitScript},
	{"SERVER_JVMFLAGS", byZkServer}, {"JVMFLAGS", byZkServer},
	{"_JAVA_OPTIONS", byJVM},
}

// javaValue is the value that the environment or one set of files gives to a variable.
type javaValue struct {
	origin sourcePlace
	by     launcher
	shared bool     // the value may be meant for another Java program
	words  []string // the options whose text is known
}

var (
	// heapCommand matches a command that computes a heap size.
	heapCommand = regexp.MustCompile(`(?i)-Xm[xsn]|/proc/meminfo|heap`)
	// takesArgument lists the options of java whose argument is a separate word.
	takesArgument = wordSet("-cp -classpath --class-path -p --module-path --add-opens --add-exports --add-modules -name")
)

// javaValues returns the values of all variables in the order of their precedence.
func (l *loader) javaValues(scripts startScripts) []javaValue {
	var values []javaValue
	for _, variable := range javaVariables {
		name := variable.name
		inherited := javaValue{origin: sourcePlace{kind: originJVM, name: name}, by: variable.by, shared: variable.by != byZkServer}
		// Debian's service does not inherit the environment, so an assignment in its files is not meant to discard inherited options.
		if assigned, replaced := scripts.apache.Variables()[name]; replaced {
			l.warnReplaced(name, assigned, scripts.apache.Without(assigned.Value, shellenv.Unset))
		} else {
			values = append(values, l.withWords(inherited, scripts.apache, l.env[name]))
		}
		for _, shell := range []*shellenv.Shell{scripts.debian, scripts.apache} {
			if assigned, ok := shell.Variables()[name]; ok {
				value := inherited
				value.origin.by = assigned.File
				if shell == scripts.debian && value.by == byZkServer {
					value.by = byDebianZkServer
				}
				extends := l.env[name] != "" && strings.Contains(assigned.Value, l.env[name])
				value.shared = value.shared && extends
				values = append(values, l.withWords(value, shell, assigned.Value))
			}
		}
	}
	return values
}

// warnReplaced warns about the security settings in the environment that a file discards by assigning the variable.
func (l *loader) warnReplaced(name string, assigned shellenv.Variable, value string) {
	for _, word := range strings.Fields(l.env[name]) {
		if property, key := optionKey(word); key != nil && key.affectsSecurity() && !strings.Contains(value, "-D"+property+"=") {
			l.warn(sourcePlace{kind: originJVM, name: name}, property, "ignored, as in ZooKeeper: "+assigned.File+" replaces the variable; "+
				"add $"+name+" to the value in that file to keep the option")
		}
	}
}

// optionKey returns the property that a -D option sets, and its key. The key is nil for unknown properties and other options.
func optionKey(word string) (property string, key *keyRow) {
	if option, ok := strings.CutPrefix(word, "-D"); ok {
		property, _, _ = strings.Cut(option, "=")
		key, _ = lookupKey(property)
	}
	return property, key
}

// withWords returns v with the options in text, including those of the argument files that text names.
func (l *loader) withWords(v javaValue, shell *shellenv.Shell, text string) javaValue {
	words := splitOptions(text, v.by == byJVM)
	for i, word := range words {
		if i > 0 && takesArgument[words[i-1]] {
			continue
		}
		if gap, at := shell.Find(word, shellenv.Unknown); at >= 0 {
			if start := shell.Without(word[:at], shellenv.Unset); !strings.Contains(start, "=") || !l.refuseOption(v, start) {
				l.reportUnknown(start, gap)
			}
			continue
		}
		known := shell.Without(word, shellenv.Unset)
		if gap, at := shell.Find(word, shellenv.Unset); at >= 0 && !l.acceptUnset(known, gap) {
			continue
		}
		v.words = append(v.words, l.expandOptionFile(v, known, true)...)
	}
	return v
}

// reportUnknown handles an option of which only the start is known.
func (l *loader) reportUnknown(start string, gap shellenv.Gap) {
	property, key := optionKey(start)
	_, name := lookupKey(property)
	named := strings.Contains(start, "=")
	switch {
	case named && key != nil && key.affectsSecurity():
		l.doubts = append(l.doubts, doubt{source: gapSource(gap), reason: gap.Reason, key: name})
	case named && javaTLSProperty.MatchString(property):
		l.doubts = append(l.doubts, doubt{source: gapSource(gap), reason: gap.Reason})
	case named && key != nil && key.unused == "":
		l.warnings = append(l.warnings, Warning{Source: gapSource(gap), Key: property, Text: "ignored: " + gap.Reason})
	case start == "" && heapCommand.MatchString(gap.Text) && !securityWords.MatchString(gap.Text) && !strings.Contains(gap.Text, "-D"):
	case start == "", start == "-", !named && strings.HasPrefix(start, "-D") && mayNameKey(property),
		strings.HasPrefix(start, "@"), strings.HasPrefix(start, vmOptionsFile):
		l.doubts = append(l.doubts, doubt{source: gapSource(gap), reason: gap.Reason})
	}
}

// mayNameKey reports whether a property whose name starts with start could be a security setting.
func mayNameKey(start string) bool {
	return slices.ContainsFunc([]string{zookeeperPrefix, "java.security."}, func(prefix string) bool {
		return strings.HasPrefix(start, prefix) || strings.HasPrefix(prefix, start)
	})
}

// acceptUnset reports whether an option can be used although it refers to an unset variable, for which a shell inserts nothing. The
// variable may have been set in ZooKeeper's service definition, so a security setting must make sense without it.
func (l *loader) acceptUnset(word string, gap shellenv.Gap) bool {
	property, key := optionKey(word)
	_, name := lookupKey(property)
	_, value, _ := strings.Cut(word, "=")
	switch {
	case word == "" && isJavaVariable(gap.Text):
	case word == "" && securityWords.MatchString(gap.Text) && !strings.Contains(gap.Text, "JMX"):
		l.doubts = append(l.doubts, doubt{source: gapSource(gap), reason: gap.Reason})
	case word == "":
		l.warnings = append(l.warnings, Warning{Source: gapSource(gap), Text: gap.Reason + ", so it adds no Java options"})
	case key == nil || !key.affectsSecurity() || key.guard && value == "true" || key.path && l.readable(value):
		return true
	case key.secret && value != "": // The name may be a part of a password that contains a dollar sign.
		l.doubts = append(l.doubts, doubt{source: gapSource(gap), reason: "the value refers to a variable that is not set", key: name})
	default:
		l.doubts = append(l.doubts, doubt{source: gapSource(gap), reason: gap.Reason, key: name})
	}
	return false
}

func isJavaVariable(name string) bool {
	for _, variable := range javaVariables {
		if variable.name == name {
			return true
		}
	}
	return false
}

func (l *loader) readable(path string) bool {
	_, err := l.in.readFile(shellenv.Resolve(path))
	return err == nil
}

const vmOptionsFile = "-XX:VMOptionsFile="

// expandOptionFile returns the options in the file that word names as @path or -XX:VMOptionsFile=path, or else word itself. Only the
// java command expands @path, so it has no effect in the two variables that the JVM reads later, nor inside a file.
func (l *loader) expandOptionFile(v javaValue, word string, outermost bool) []string {
	path, isArgFile := strings.CutPrefix(word, "@")
	isArgFile = isArgFile && outermost && !strings.HasPrefix(path, "@") && (v.by != byJVM || v.origin.name == "JDK_JAVA_OPTIONS")
	if !isArgFile {
		var found bool
		if path, found = strings.CutPrefix(word, vmOptionsFile); !found {
			return []string{word}
		}
	}
	s, err := l.in.readText(shellenv.Resolve(path))
	if err != nil {
		reason := "the option file cannot be read (" + err.Error() + ")"
		if v.shared && errors.Is(err, fs.ErrNotExist) && !securityWords.MatchString(path) {
			l.warn(v.origin, "", "ignored: "+reason)
		} else {
			l.doubts = append(l.doubts, doubt{source: v.origin.String(), reason: reason})
		}
		return nil
	}
	if !isArgFile {
		return splitOptions(string(s), true)
	}
	var words []string
	for _, inner := range splitArgFile(string(s)) {
		words = append(words, l.expandOptionFile(v, inner, false)...)
	}
	return words
}
