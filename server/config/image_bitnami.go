package config

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages/textfile"
)

// bitnamiVariables are variables that only Bitnami's image reads, in addition to most of imageVariables.
var bitnamiVariables = wordSet(`ALLOW_ANONYMOUS_LOGIN BITNAMI_DEBUG ZOO_SERVER_ID ZOO_PORT_NUMBER ZOO_PEER_TYPE ZOO_FIPS_MODE
	ZOO_SNAPCOUNT`)

// bitnamiVariable returns the name of an environment variable that identifies Bitnami's image, or "" if there is none.
func (l *loader) bitnamiVariable() string {
	if isBitnamiList(l.imageValue("ZOO_SERVERS")) {
		return "ZOO_SERVERS"
	}
	if l.imageValue("ZOO_SERVERS") != "" || l.env["ZOO_MY_ID"] != "" && l.env["ZOO_SERVER_ID"] == "" || l.confluent {
		return ""
	}
	for _, name := range slices.Sorted(maps.Keys(l.env)) {
		base := strings.TrimSuffix(name, "_FILE")
		rest, isZoo := strings.CutPrefix(base, "ZOO_")
		_, known := imageVariables[rest]
		official := rest == "PORT" || rest == "LOG_DIR" || rest == "LOG4J_PROP"
		if l.env[name] != "" && (bitnamiVariables[base] || isZoo && known && !official) {
			return name
		}
	}
	return ""
}

// addBitnamiDefaults applies the defaults that Bitnami's image writes into the configuration file that it generates.
func (l *loader) addBitnamiDefaults() {
	variable := l.bitnamiVariable()
	if variable == "" && l.imageDataDir != "" && l.entries["dataDir"].value == bitnamiLayout.data {
		variable = "TROUPE_DEFAULTS"
	}
	if variable == "" || l.in.path != "" {
		return
	}
	l.setDefault(variable, "4lw.commands.whitelist", "srvr,mntr")
	l.setDefault(variable, "initLimit", "10")
	l.setDefault(variable, "syncLimit", "5")
	l.setDefault(variable, "electionPortBindRetry", "0")
	// A fixed maximum must not contradict a longer minimum, which would prevent the start.
	const maxTimeout = 40000
	tick, _ := strconv.Atoi(l.entries["tickTime"].value)
	minTimeout, _ := strconv.Atoi(l.entries["minSessionTimeout"].value)
	if max(2*tick, minTimeout) <= maxTimeout {
		l.setDefault(variable, "maxSessionTimeout", strconv.Itoa(maxTimeout))
	}
}

// addBitnamiRootUsers restricts the root of a new database to ZOO_SERVER_USERS. Bitnami's image does this even if there is a
// configuration file, provided that SASL works.
func (l *loader) addBitnamiRootUsers() {
	users := l.imageValue("ZOO_SERVER_USERS")
	hasLogin := l.entries["sasl.users"].value != "" || l.entries[loginFileKey].value != ""
	if users != "" && hasLogin && isTruthy(l.imageValue("ZOO_ENABLE_AUTH")) {
		l.setDefault("ZOO_SERVER_USERS", "sasl.rootUsers", users)
	}
}

// remarkBitnami warns about variables whose names suggest a protection that they do not provide.
func (l *loader) remarkBitnami() {
	const enforce = "set TROUPE_SESSION_REQUIRE_CLIENT_SASL_AUTH=true (sessionRequireClientSASLAuth) to reject them"
	if l.cfg.Access.RequireClientSASL || l.cfg.Access.EnforceAuth {
		return
	}
	if isTruthy(l.imageValue("ZOO_ENABLE_AUTH")) {
		origin := sourcePlace{kind: originZoo, name: "ZOO_ENABLE_AUTH"}
		l.warn(origin, "", "clients without a password are accepted, as in Bitnami's image: "+enforce)
	} else if anonymous := l.imageValue("ALLOW_ANONYMOUS_LOGIN"); anonymous != "" && !isTruthy(anonymous) {
		l.warn(sourcePlace{kind: originZoo, name: "ALLOW_ANONYMOUS_LOGIN"}, "",
			"has no effect: clients without a password are accepted. Configure users with ZOO_ENABLE_AUTH, and "+enforce)
	}
}

// bitnamiKey returns the key of a ZOO_CFG_* variable that spells a key with underscores for dots, or "" if there is no such key.
// rest is the variable's name without ZOO_.
func bitnamiKey(rest string) string {
	name, ok := strings.CutPrefix(rest, "CFG_")
	if row, key := lookupKey(strings.ReplaceAll(name, "_", ".")); ok && row != nil {
		return key
	}
	return ""
}

// imageValue returns the value of an environment variable. As in Bitnami's image, a readable file named by NAME_FILE overrides it.
func (l *loader) imageValue(name string) string {
	if path := strings.TrimSpace(l.env[name+"_FILE"]); path != "" {
		if s, err := l.in.readText(path); err == nil {
			return strings.TrimSpace(textfile.TrimSecret(s))
		}
	}
	return strings.TrimSpace(textfile.TrimSecret(l.env[name]))
}

// readJVMFlagsFile sets JVMFLAGS from the file that JVMFLAGS_FILE names.
func (l *loader) readJVMFlagsFile() {
	if path := strings.TrimSpace(l.env["JVMFLAGS_FILE"]); path != "" {
		if flags, ok := l.fromFile("JVMFLAGS", path, sourcePlace{kind: originJVM, name: "JVMFLAGS_FILE"}); ok {
			l.env["JVMFLAGS"] = flags
		}
	}
}

// isTruthy parses a boolean as Bitnami's scripts do.
func isTruthy(value string) bool {
	value = strings.ToLower(strings.TrimSpace(value))
	return value == "1" || value == "yes" || value == "true"
}

// isBitnamiList reports whether servers is in Bitnami's format, host:port:port[::id], rather than server.N lines.
func isBitnamiList(servers string) bool {
	return strings.Contains(servers, ":") && !strings.Contains(servers, "=")
}

// serverEntries parses ZOO_SERVERS: either space-separated server.N lines or Bitnami's list. A Bitnami list with a single server means
// standalone.
func (l *loader) serverEntries(value string, origin sourcePlace) []sourceEntry {
	if !isBitnamiList(value) {
		return l.packedEntries("SERVERS", value, origin)
	}
	words := strings.FieldsFunc(value, func(c rune) bool { return strings.ContainsRune(" \t\r\n,;", c) })
	if len(words) < 2 {
		return nil
	}
	port := l.imageValue("ZOO_PORT_NUMBER")
	if port == "" {
		port = "2181"
	}
	var entries []sourceEntry
	for i, word := range words {
		id := strconv.Itoa(i + 1)
		if at := strings.LastIndex(word, "::"); at > strings.LastIndex(word, "]") && at > 0 {
			word, id = word[:at], word[at+2:]
		}
		entries = append(entries, sourceEntry{key: "server." + id, value: word + ";" + port, origin: origin})
	}
	return entries
}

// essentialVariable matches the variables that define the ensemble or can enable a protection.
var essentialVariable = regexp.MustCompile(`^(JVMFLAGS|ZOO_(SERVERS|SERVER_USERS|ENABLE_(QUORUM_)?AUTH|TLS_[A-Z]+_ENABLE))$`)

// fromFile reads the file named by a variable that ends in _FILE. Bitnami's image passes passwords this way.
func (l *loader) fromFile(name, path string, origin sourcePlace) (value string, ok bool) {
	s, err := l.in.readText(path)
	// Bitnami's image skips a missing file too, but its user may have had a permission that this server lacks.
	if err != nil && essentialVariable.MatchString(name) && (!errors.Is(err, fs.ErrNotExist) || name == "ZOO_SERVERS" && l.env[name] == "") {
		l.problems = append(l.problems, Problem{Source: origin.String(), Text: fmt.Sprintf("cannot read the file (%v), and without %s the "+
			"server might run alone or unprotected; make the file readable, or remove the variable", err, name)})
		return "", false
	}
	if err != nil {
		l.warn(origin, "", fmt.Sprintf("%s is not set because the file cannot be read: %v", name, err))
		return "", false
	}
	return strings.TrimSpace(textfile.TrimSecret(s)), true
}
