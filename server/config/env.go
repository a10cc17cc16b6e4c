package config

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages/textfile"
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
// blanks (both exist with TROUPE_ too), TROUPE_DEFAULTS such pairs that count where nothing else sets a key. The variables that
// hold -Dkey=value options are in java_options.go.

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

var separatorRemover = strings.NewReplacer(".", "", "_", "", "-", "")

// bareName is what is compared: the letters and digits alone.
func bareName(name string) string {
	return strings.ToLower(separatorRemover.Replace(name))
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
		"TROUPE_TIMEOUT": true, "TROUPE_FENCING_TOKEN": true, "TROUPE_AGE_KEY_FILE": true, "TROUPE_EXIT_TO_RESTART": true,
		"TROUPE_BENCH_FROM_ENV": true, // has no effect, but the admin/env of release 0.7 exports it
	}
	// quietPrefixes begin more of the latter.
	quietPrefixes = regexp.MustCompile(`^TROUPE_(TLS|SASL_USER|SASL_PASSWORD|JAAS|KERBEROS)(_|$)`)
)

func isQuietVariable(name string) bool {
	return quietVariables[name] || quietPrefixes.MatchString(name)
}

// isServiceAddress reports whether a variable's value is the address of a Kubernetes service or a Docker link.
func isServiceAddress(value string) bool {
	return strings.HasPrefix(value, "tcp://") || strings.HasPrefix(value, "udp://")
}

// envEntries finds the variables that begin with prefix, in the order of their names.
func (l *loader) envEntries(prefix string) []sourceEntry {
	kind := originZoo
	if prefix == "TROUPE_" {
		kind = originTroupe
	}
	var entries []sourceEntry
	for _, name := range slices.Sorted(maps.Keys(l.env)) {
		value := strings.TrimSpace(textfile.TrimSecret(l.env[name]))
		rest, ours := strings.CutPrefix(name, prefix)
		if !ours || value == "" || isQuietVariable(name) {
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
		key = cmp.Or(key, bitnamiKey(rest))
		if base, isFile := strings.CutSuffix(rest, "_FILE"); isFile && key == "" && isImageName(base) && !isImageName(rest) {
			text, ok := l.fromFile("ZOO_"+base, value, origin)
			if !ok || text == "" {
				return nil
			}
			rest, value, key = base, text, variableKey(base)
		}
		if v, known := imageVariables[rest]; known && !isServiceAddress(value) {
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
	case isServiceAddress(value):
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

// flagEntries takes the command line. A name is a key, which may be in lower case with dashes, or a flag with its two leading dashes.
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
