package config

import (
	"errors"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/server/config/shellenv"
)

const loginFileKey = "java.security.auth.login.config"

var (
	// serverProperty matches the names under which ZooKeeper reads system properties. Other names, such as server.port or log.level, belong
	// to other programs even if Troupe has such a key.
	serverProperty = regexp.MustCompile(`^(zookeeper|(java|sun)\.security|jute|znode\.container|readonlymode|leader|learner|follower)\.`)
	// loginFilePrefix matches the text that may precede the path of a JAAS file.
	loginFilePrefix = regexp.MustCompile(`^=?(file:(//(localhost)?)?)?`)
	// serverSection matches the start of a JAAS section that a server uses by default.
	serverSection = regexp.MustCompile(`\b(Server|QuorumServer|QuorumLearner)"?\s*[{/]`)
	// sectionKey matches every spelling of the keys that select another JAAS section.
	sectionKey = regexp.MustCompile(`(?i)sasl.?(server.?config|login.?context)`)
	// clientTLSPort matches every spelling of the keys that enable TLS for clients.
	clientTLSPort = regexp.MustCompile(`(?i)secure.?client.?port|port.?unification|TLS_CLIENT_ENABLE`)
	// notableOption matches the options whose loss is reported even in a variable that other programs share: TLS, JMX and agents.
	notableOption = regexp.MustCompile(`^-(Djdk\.tls\.|Dcom\.sun\.management\.|javaagent:|agent(lib|path):)`)
	// fileOnlyKey matches the keys that locate the data and the ensemble, which ZooKeeper never reads from system properties.
	fileOnlyKey = regexp.MustCompile(`^(data(Log)?Dir|dynamicConfigFile|clientPort(Address)?|(server|group|weight)\.)$`)
)

// jvmEntries returns the settings in the -D options that ZooKeeper's JVM would receive. Each key occurs at most once.
func (l *loader) jvmEntries(scripts startScripts) []sourceEntry {
	values := l.javaValues(scripts)
	var entries []sourceEntry
	type winner struct {
		index int // in entries
		by    launcher
	}
	winners := map[string]winner{}
	for _, v := range values {
		for _, entry := range l.optionEntries(v, values) {
			key, name := lookupKey(entry.key)
			old, replaces := winners[name]
			switch {
			case key == nil || !replaces:
				winners[name] = winner{len(entries), v.by}
				entries = append(entries, entry)
			case old.by == v.by || old.by == byJVM || v.by == byJVM || l.prefer(key, entries[old.index], entry):
				winners[name], entries[old.index] = winner{old.index, v.by}, entry
			}
		}
	}
	l.warnInactive()
	for _, idle := range []struct{ name, why string }{
		{"ZK_SERVER_HEAP", noHeap}, {"JMXPORT", noJava}, {"JMX_PORT", noJava}, {"KAFKA_JMX_PORT", noJava}, {"KAFKA_JMX_HOSTNAME", noJava},
	} {
		if l.env[idle.name] != "" {
			l.idle = append(l.idle, idleSetting{origin: sourcePlace{kind: originJVM, name: idle.name, by: l.scripts[idle.name]}, why: idle.why})
		}
	}
	return entries
}

// prefer reports whether later replaces earlier when different launchers pass the two options. ZooKeeper received only one of them, and
// nothing shows which one, so a protection that either option enables remains enabled.
func (l *loader) prefer(key *keyRow, earlier, later sourceEntry) bool {
	if earlier.value == later.value {
		return true
	}
	enables := func(e sourceEntry) bool {
		value, _ := key.normalize(e.value, originJVM, true)
		return key.guard && value == "true" || key.name == "skipACL" && value == "false"
	}
	keep := enables(earlier) && !enables(later)
	if keep {
		earlier, later = later, earlier
	}
	l.warn(earlier.origin, earlier.key, "overridden by a different value in "+later.origin.String()+"; remove one of the two options")
	return !keep
}

// optionEntries returns the settings in one variable, and names the options that have no meaning for Troupe in one warning.
func (l *loader) optionEntries(v javaValue, all []javaValue) []sourceEntry {
	var entries []sourceEntry
	var foreign []string
	for _, word := range v.words {
		property, key := optionKey(word)
		_, value, _ := strings.Cut(word, "=")
		entry := sourceEntry{key: property, value: strings.TrimSpace(value), origin: v.origin}
		if property != "" {
			l.cfg.properties[property] = value
		}
		word, _, _ = strings.Cut(word, "=") // The value, or the arguments of an agent, may contain a password.
		if key != nil && key.path {
			entry.value = shellenv.Resolve(entry.value)
		}
		isSetting := key != nil || strings.HasPrefix(property, zookeeperPrefix)
		if v.by != byZkServer {
			isSetting = isSetting && serverProperty.MatchString(property) && (key == nil || !fileOnlyKey.MatchString(key.name))
		}
		switch {
		case javaTLSProperty.MatchString(property):
			l.noteJavaTLS(entry)
		case l.refuseOption(v, word):
		case isSetting && (!v.shared || l.acceptShared(entry, key, all)):
			entries = append(entries, entry)
		case isSetting, !strings.HasPrefix(word, "-"): // A word without a dash may be the rest of a password that contains a space.
		case !v.shared && v.origin.name != "ZOOMAIN", notableOption.MatchString(word):
			foreign = append(foreign, word)
		}
	}
	if len(foreign) > 0 {
		l.warn(v.origin, "", "ignoring JVM options: "+strings.Join(foreign, " "))
	}
	return entries
}

// acceptShared reports whether to use an option from a variable that may be meant for another program, such as a ZooKeeper client.
func (l *loader) acceptShared(entry sourceEntry, key *keyRow, all []javaValue) bool {
	switch {
	case key == nil:
		return securityWords.MatchString(entry.key) && !strings.HasPrefix(entry.key, "zookeeper.sasl.client")
	case key.unused != "":
		return key.group != noUseGroup
	case key.name == loginFileKey:
		if reason := l.foreignLoginFile(entry.value, all); reason != "" {
			l.warn(entry.origin, entry.key, "ignored, because it appears to be meant for another program: "+reason)
			return false
		}
	case !key.family && (!key.affectsSecurity() || strings.HasPrefix(key.name, "ssl.") && key.group == clientTLSGroup &&
		!clientTLSPort.MatchString(l.allSettings(all))):
		value, _ := key.normalize(entry.value, originJVM, l.in.path != "")
		if err := key.set(&Config{}, value); err != nil {
			l.warn(entry.origin, entry.key, "ignored: "+err.Error())
			return false
		}
	}
	return true
}

// allSettings returns the text of all sources. It shows whether a feature may be in use before the sources have been merged.
func (l *loader) allSettings(all []javaValue) string {
	lines := slices.Concat([]string{string(textfile.ToUTF8(l.in.text))}, l.in.env, slices.Collect(maps.Keys(l.in.flags)))
	for _, v := range all {
		lines = append(lines, v.words...)
	}
	return strings.Join(lines, "\n")
}

// foreignLoginFile returns the reason why a JAAS file is not this server's, or "" if it may be. The file is only searched for the names
// of the server's sections, so that a syntax error in the server's own file is reported when the file is parsed.
func (l *loader) foreignLoginFile(path string, all []javaValue) string {
	s, err := l.in.readText(loginFilePrefix.ReplaceAllString(path, ""))
	settings := l.allSettings(all)
	switch {
	case sectionKey.MatchString(settings):
	case strings.Contains(path, "%") || strings.Contains(path, "${"): // The login package resolves URL escapes and properties.
	case errors.Is(err, fs.ErrNotExist) && !strings.Contains(settings, saslProvider):
		return "the file does not exist"
	case err == nil && !serverSection.Match(s):
		return "the file has no section named Server, QuorumServer or QuorumLearner"
	}
	return ""
}
