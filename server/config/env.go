package config

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config/shellfile"
)

// Names of environment variables. A key becomes a variable by cutting it at dots and before capital letters, joining the
// pieces with _ and writing all in capitals: tickTime → TICK_TIME, 4lw.commands.whitelist → 4LW_COMMANDS_WHITELIST,
// server.1 → SERVER_1; before that stands TROUPE_ or ZOO_. Underscores are not compared, so TROUPE_TICKTIME and
// ZOO_AUTOPURGE_SNAPRETAINCOUNT (as container images of ZooKeeper have it) mean the same keys as the longer forms.
// An empty variable counts as not set.
//
// The settings of stages are found in the same way, see stageKeys.
//
// ZOO_DATADIR_AUTOCREATE_DISABLE means datadir.autocreate=false. What the images of ZooKeeper name otherwise is in image.go.
//
// Some variables are special: ZOO_SERVERS holds server.N lines separated by blanks, ZOO_CFG_EXTRA any key=value pairs separated by
// blanks (both exist with TROUPE_ too), TROUPE_DEFAULTS such pairs that count where nothing else sets a key, and SERVER_JVMFLAGS or
// JVMFLAGS hold -Dkey=value options.

// envName is the name of a key's variable without TROUPE_ or ZOO_.
func envName(key string) string {
	var b strings.Builder
	for i := 0; i < len(key); i++ {
		c := key[i]
		if c == '.' || c == '-' {
			c = '_'
		} else if i > 0 && isUpper(c) && !isUpper(key[i-1]) && key[i-1] != '.' {
			b.WriteByte('_')
		}
		b.WriteByte(c)
	}
	return strings.ToUpper(b.String())
}

func isUpper(c byte) bool { return c >= 'A' && c <= 'Z' }

// bareName is what is compared: the letters and digits alone.
func bareName(name string) string {
	return strings.ToLower(strings.NewReplacer(".", "", "_", "", "-", "").Replace(name))
}

var (
	// familyVariable matches the variables of server.N, group.N and weight.N.
	familyVariable = regexp.MustCompile(`^(SERVER|GROUP|WEIGHT)_(\d+)$`)
	// serviceVariable matches what Kubernetes and Docker links put into the environment for a service named zoo or troupe.
	serviceVariable = regexp.MustCompile(`_SERVICE_(HOST|PORT(_.+)?)$|_PORT(_\d+_(TCP|UDP)(_(PROTO|PORT|ADDR))?)?$`)
	// quietVariables steer start scripts and this program's command line, not the server.
	quietVariables = map[string]bool{
		"ZOO_CONF_DIR": true, "TROUPE_DEFAULTS": true, "TROUPE_CONFIG": true, "TROUPE_SERVER": true, "TROUPE_ADMIN": true,
		"TROUPE_AUTH": true, "TROUPE_AUTH_FILE": true, "TROUPE_CONTEXT": true, "TROUPE_PROFILE": true,
		"TROUPE_TIMEOUT": true,
	}
	// quietPrefixes begin more of the latter.
	quietPrefixes = regexp.MustCompile(`^TROUPE_(TLS|SASL_USER|SASL_PASSWORD|JAAS|KERBEROS)(_|$)`)
)

// envEntries finds the variables that begin with prefix, in the order of their names.
func (l *loader) envEntries(prefix string) []sourceEntry {
	kind := originZoo
	if prefix == "TROUPE_" {
		kind = originTroupe
	}
	var entries []sourceEntry
	for _, name := range slices.Sorted(maps.Keys(l.env)) {
		value := strings.TrimSpace(l.env[name])
		rest, ours := strings.CutPrefix(name, prefix)
		if !ours || value == "" || quietVariables[name] || quietPrefixes.MatchString(name) {
			continue
		}
		entries = append(entries, l.variableEntries(rest, value, sourcePlace{kind: kind, name: name, by: l.scripts[name]})...)
	}
	return entries
}

// variableEntries makes settings of one variable. rest is its name without the prefix.
func (l *loader) variableEntries(rest, value string, origin sourcePlace) []sourceEntry {
	key := variableKey(rest)
	if origin.kind == originZoo {
		if base, isFile := strings.CutSuffix(rest, "_FILE"); isFile && key == "" && isImageName(base) && !isImageName(rest) {
			text, ok := l.fromFile("ZOO_"+base, value, origin)
			if !ok || text == "" {
				return nil
			}
			rest, value, key = base, text, variableKey(base)
		}
		if v, known := imageVariables[rest]; known && !strings.Contains(value, "://") {
			return l.imageEntries(v, value, origin)
		}
		if rest == "SERVERS" {
			return l.serverEntries(value, origin)
		}
	}
	switch {
	case rest == "SERVERS" || rest == "CFG_EXTRA":
		return l.packedEntries(rest, value, origin)
	case origin.kind == originZoo && rest == "DATADIR_AUTOCREATE_DISABLE": // to ZooKeeper's script every value means yes
		return []sourceEntry{{key: "datadir.autocreate", value: "false", origin: origin}}
	case strings.HasPrefix(value, "tcp://") || strings.HasPrefix(value, "udp://"):
		// A service named troupe-client sets TROUPE_CLIENT_PORT to an address: that is discovery, not a setting.
		if key != "" {
			l.warn(origin, "", "ignored: the value is a service discovery address, not a setting")
		}
	case key != "":
		return []sourceEntry{{key: key, value: value, origin: origin}}
	case strings.HasPrefix(rest, stageVariables):
		return l.stageEntry(rest, value, origin)
	case !serviceVariable.MatchString(origin.name):
		l.warn(origin, "", "ignored: the variable matches no configuration key")
	}
	return nil
}

// isImageName tells whether a variable of an image, or a key, has a name.
func isImageName(rest string) bool {
	_, known := imageVariables[rest]
	return known || rest == "SERVERS" || variableKey(rest) != ""
}

// variableKey finds the key of a variable's name without its prefix, "" if there is none.
func variableKey(rest string) string {
	if m := familyVariable.FindStringSubmatch(rest); m != nil {
		return strings.ToLower(m[1]) + "." + m[2]
	}
	if key := keysByVariable[bareName(strings.TrimPrefix(rest, "CFG_"))]; key != nil {
		return key.name
	}
	if name, ok := strings.CutPrefix(rest, "SSL_"); ok {
		return "ssl." + strings.ReplaceAll(strings.ToLower(name), "_", ".")
	}
	if name, ok := strings.CutPrefix(rest, "AUTH_PROVIDER_"); ok {
		return "authProvider." + strings.ToLower(name)
	}
	return ""
}

// packedEntries unpacks a variable that holds many settings.
func (l *loader) packedEntries(rest, value string, origin sourcePlace) []sourceEntry {
	var entries []sourceEntry
	for _, word := range strings.Fields(value) {
		key, setting, ok := strings.Cut(word, "=")
		if !ok || key == "" {
			if n := len(entries); n > 0 && hides(entries[n-1].key) {
				word = hidden // the rest of a password with a blank
			}
			l.problems = append(l.problems, Problem{
				Source: origin.String(), Text: fmt.Sprintf("%q is not of the form key=value", word),
			})
			continue
		}
		if rest == "SERVERS" && !strings.HasPrefix(key, "server.") {
			l.problems = append(l.problems, Problem{
				Source: origin.String(), Text: fmt.Sprintf("%q does not start with server.<id>=", word),
			})
			continue
		}
		entries = append(entries, sourceEntry{key: key, value: setting, origin: origin})
	}
	return entries
}

// flagEntries takes the command line. A flag may be spelled as the key or in lower case with dashes.
func (l *loader) flagEntries() []sourceEntry {
	var entries []sourceEntry
	for _, name := range slices.Sorted(maps.Keys(l.in.flags)) {
		key := name
		if known, _ := lookupKey(name); known == nil {
			if known = keysByVariable[bareName(name)]; known != nil {
				key = known.name
			}
		}
		entries = append(entries, sourceEntry{
			key: key, value: strings.TrimSpace(l.in.flags[name]), origin: sourcePlace{kind: originFlag, name: name},
		})
	}
	return entries
}

// jvmEntries takes -Dkey=value options out of the variables that ZooKeeper's scripts hand to the Java machine. What can't
// mean anything here (heap sizes, agents) is named once.
func (l *loader) jvmEntries() []sourceEntry {
	var entries []sourceEntry
	for _, name := range []string{"SERVER_JVMFLAGS", "JVMFLAGS"} {
		origin := sourcePlace{kind: originJVM, name: name, by: l.scripts[name]}
		var foreign []string
		for _, word := range splitQuoted(l.env[name]) {
			option, isProperty := strings.CutPrefix(word, "-D")
			key, value, _ := strings.Cut(option, "=")
			known, _ := lookupKey(key)
			if isProperty {
				l.cfg.properties[key] = value
			}
			switch {
			case isProperty && (known != nil || strings.HasPrefix(key, zookeeperPrefix)):
				entries = append(entries, sourceEntry{key: key, value: strings.TrimSpace(value), origin: origin})
			case isProperty:
				foreign = append(foreign, "-D"+key) // The value may be a password.
			case !strings.HasPrefix(word, "-"): // So may this, the rest of a value with a blank.
			default:
				foreign = append(foreign, word)
			}
		}
		if len(foreign) > 0 {
			l.warn(origin, "", "ignoring JVM options: "+strings.Join(foreign, " "))
		}
	}
	for name, why := range map[string]string{"ZK_SERVER_HEAP": noHeap, "JMXPORT": noJava} {
		if l.env[name] != "" {
			l.idle = append(l.idle, idleSetting{origin: sourcePlace{kind: originJVM, name: name, by: l.scripts[name]}, why: why})
		}
	}
	return entries
}

// splitQuoted cuts at white space outside of single and double quotes and removes the quotes.
func splitQuoted(s string) []string {
	var words []string
	var word strings.Builder
	var quote rune
	open := false
	for _, c := range s {
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(c)
		case c == '"' || c == '\'':
			quote, open = c, true
		case c == ' ' || c == '\t' || c == '\n' || c == '\r':
			if open {
				words = append(words, word.String())
				word.Reset()
				open = false
			}
		default:
			word.WriteRune(c)
			open = true
		}
	}
	if open {
		words = append(words, word.String())
	}
	return words
}

// scriptFiles lie beside zoo.cfg. ZooKeeper's start scripts include them, in this order.
var scriptFiles = []string{"zookeeper-env.sh", "java.env"}

// scriptVariables are what these scripts then hand to the server.
var scriptVariables = wordSet("SERVER_JVMFLAGS JVMFLAGS ZOO_DATADIR_AUTOCREATE_DISABLE ZOO_LOG_DIR ZOO_LOG4J_PROP ZK_SERVER_HEAP JMXPORT")

// readScripts lets the files that the start scripts include change the variables.
func (l *loader) readScripts() {
	var folders []string
	switch {
	case l.in.path != "":
		folders = []string{filepath.Dir(l.in.path)}
	case len(l.in.env) > 0:
		folders = configDirs(l.env)[:1]
	}
	for _, folder := range folders {
		for _, name := range scriptFiles {
			path := filepath.Join(folder, name)
			text, err := l.in.readFile(path)
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if err != nil {
				l.warnings = append(l.warnings, Warning{Source: path, Text: "ignored: cannot read the file: " + err.Error()})
				continue
			}
			found := shellfile.Read(string(messages.DecodeText(text)), func(name string) string { return l.env[name] })
			for _, name := range slices.Sorted(maps.Keys(found.Variables)) {
				if scriptVariables[name] {
					l.env[name], l.scripts[name] = found.Variables[name], path
				}
			}
			if len(found.Odd) > 0 {
				l.warnings = append(l.warnings, Warning{Source: path + ":" + lineList(found.Odd),
					Text: "ignored: only plain assignments such as SERVER_JVMFLAGS=\"-Dkey=value\" are supported, and commands are not run"})
			}
		}
	}
}

// lineList shows the first lines of a list.
func lineList(lines []int) string {
	const most = 10
	var b strings.Builder
	for i, line := range lines {
		if i == most {
			b.WriteString("…")
			break
		}
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString(strconv.Itoa(line))
	}
	return b.String()
}
