package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/troupekeeper/troupe/messages/text"
)

// This file finds the name that an unknown one was meant to be. If that name is a protection, the server does not start: ignoring the
// setting would leave a port open or data in the clear, and a server that appears to work gives no reason to read its warnings.

// spelling is a valid name of a setting.
type spelling struct {
	name       string
	letters    []rune  // the result of comparableName
	key        *keyRow // nil for a variable of an image
	protection bool
}

// keySpellings holds the names of all keys, and variableSpellings also those of the images' variables. Protections come first, so
// that they win a tie.
var keySpellings, variableSpellings []spelling

// indexSpellings must run after keyTable is complete.
func indexSpellings() {
	var protections, others []spelling
	add := func(name string, key *keyRow, protection bool) {
		s := spelling{name: name, letters: comparableName(name), key: key, protection: protection}
		if protection {
			protections = append(protections, s)
		} else {
			others = append(others, s)
		}
	}
	for _, key := range keyTable {
		if key.family {
			continue
		}
		for _, name := range append([]string{key.name}, key.aliases...) {
			add(name, key, key.protection)
		}
	}
	keySpellings = slices.Concat(protections, others)

	protects := map[string]bool{}
	for name, v := range imageVariables {
		if slices.ContainsFunc(v.keys, func(key string) bool { return keysByName[key] != nil && keysByName[key].protection }) {
			protects[name] = true
			protects[v.with] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(imageVariables)) {
		add("ZOO_"+name, nil, protects[name])
	}
	variableSpellings = slices.Concat(protections, others)
}

// nameWords splits a name at its separators, after removing case and invisible characters.
func nameWords(name string) []string {
	return strings.FieldsFunc(strings.ToLower(appearance(name)), func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) })
}

// isProductWord reports whether a word addresses a setting to this server, even if the word is misspelled or lacks its separator.
func isProductWord(word string) bool {
	within := func(edits int, of string) bool {
		return strings.HasPrefix(word, of) || text.EditDistance([]rune(word), []rune(of)) <= edits
	}
	return word == "zoo" || within(1, "troupe") || within(2, "zookeeper")
}

// comparableName returns the letters and digits of a name, without the prefixes that some sources of settings require.
func comparableName(name string) []rune {
	words := nameWords(name)
	for len(words) > 0 && (isProductWord(words[0]) || slices.Contains([]string{"zk", "cfg", "export"}, words[0])) {
		const maxExtra = 2 // a longer rest is the start of the key
		if rest := strings.TrimPrefix(strings.TrimPrefix(words[0], "zookeeper"), "troupe"); rest != words[0] && len(rest) > maxExtra {
			words[0] = rest
		} else {
			words = words[1:]
		}
	}
	return []rune(strings.Join(words, ""))
}

// nearest returns the spelling with the smallest edit distance from a name, or the zero value if none is near enough to be meant. With
// onlyProtection, it also returns the zero value if the nearest spelling is not a protection.
func nearest(list []spelling, name string, onlyProtection bool) spelling {
	letters := comparableName(name)
	// A few edits turn a short name into any other, and five turn keyStore into trustStore.
	limit := min(len(letters)/4, 2+len(letters)/10, 4)
	var best spelling
	for _, s := range list {
		if onlyProtection && !s.protection && best.name == "" {
			break
		}
		if max(len(letters)-len(s.letters), len(s.letters)-len(letters)) > limit {
			continue
		}
		if d := text.EditDistance(letters, s.letters); d <= limit {
			best = s
			limit = d - 1
		}
	}
	if best.name == "" {
		bare := withoutEnabled(letters)
		if i := slices.IndexFunc(list, func(s spelling) bool { return withoutEnabled(s.letters) == bare }); i >= 0 {
			best = list[i]
		}
	}
	if onlyProtection && !best.protection {
		return spelling{}
	}
	return best
}

// withoutEnabled removes the last word that only some switches have, and that is easily added or omitted.
func withoutEnabled(letters []rune) string {
	return strings.TrimSuffix(strings.TrimSuffix(string(letters), "enabled"), "enable")
}

// nearestKey returns the key that an unknown one was probably meant to be, or "".
func nearestKey(written string) string { return nearest(keySpellings, written, false).name }

// unknownKeyText returns the warning for a key that is not in the table.
func unknownKeyText(written string) string {
	if near := nearestKey(written); near != "" {
		return fmt.Sprintf("unknown key, ignored; did you mean %s?", near)
	}
	return "unknown key, ignored"
}

// isKnownKey is stricter than lookupKey: an ignored family such as ssl.<name> also matches every misspelling of its real keys.
func isKnownKey(written string) bool {
	key, _ := lookupKey(written)
	return key != nil && (!key.family || key.unused == "")
}

// refuseName prevents the start if meant is a protection, and reports whether it is. The error omits the value, which may be a secret.
func (l *loader) refuseName(origin sourcePlace, written string, meant spelling) bool {
	if !meant.protection {
		return false
	}
	advice := meant.name
	switch {
	case meant.key == nil || origin.kind == originFile || origin.kind == originFlag:
	case origin.kind != originJVM || meant.key.own:
		advice += " (TROUPE_" + envName(meant.name) + ")"
	case meant.name == loginFileKey:
		advice = "-D" + advice
	default:
		advice = "-D" + zookeeperPrefix + advice
	}
	l.misspelled = true
	l.problems = append(l.problems, Problem{Source: origin.String(), Text: fmt.Sprintf(
		"unknown key %+.100q might be a misspelled protection; did you mean %s? Correct or remove it", written, advice)})
	return true
}

// refuseKey prevents the start if an entry's key is a misspelled protection, and reports whether it is.
func (l *loader) refuseKey(e sourceEntry) bool {
	if isKnownKey(e.key) {
		return false
	}
	written := e.key
	meant := nearest(keySpellings, written, true)
	// In a file, a space or a colon within a key ends it.
	if rest, _, found := strings.Cut(e.value, "="); found && e.origin.kind == originFile && !meant.protection {
		written += " " + rest
		meant = nearest(keySpellings, written, true)
	}
	return l.refuseName(e.origin, written, meant)
}

// refuseOption is like refuseKey for a Java option. Except in the variables of zkServer.sh, a property without ZooKeeper's prefix belongs
// to another program.
func (l *loader) refuseOption(v javaValue, option string) bool {
	written, _, _ := strings.Cut(option, "=")
	written, isProperty := strings.CutPrefix(written, "-D")
	if isProperty && isKnownKey(written) {
		return false
	}
	meant := nearest(keySpellings, written, true)
	ours := v.by == byZkServer || meant.name == loginFileKey || slices.ContainsFunc(nameWords(written), isProductWord)
	return ours && l.refuseName(v.origin, written, meant)
}

// refuseVariables prevents the start for each environment variable that sets no key and is a misspelled protection. It skips the
// variables that would have no effect even if they were spelled correctly.
func (l *loader) refuseVariables() {
	for _, name := range slices.Sorted(maps.Keys(l.env)) {
		value := strings.TrimSpace(l.env[name])
		words := nameWords(name)
		if value == "" || isServiceAddress(value) || isQuietVariable(name) || len(words) == 0 || !isProductWord(words[0]) {
			continue
		}
		meant := nearest(variableSpellings, name, true)
		if base, isFile := strings.CutSuffix(name, "_FILE"); isFile && !meant.protection {
			meant = nearest(variableSpellings, base, true)
		}
		var skip bool
		switch prefix, rest, _ := strings.Cut(name, "_"); prefix {
		case "TROUPE":
			skip = variableKey(rest) != ""
		case "ZOO":
			skip = l.in.image || isImageName(rest) || isImageName(strings.TrimSuffix(rest, "_FILE")) || bitnamiKey(rest) != ""
		case "ZOOKEEPER": // Applications use this prefix too, so only ZooKeeper's own keys count.
			skip = cmp.Or(l.in.path, l.env["ZOO_SERVERS"]) != "" || variableKey(rest) != "" || meant.key == nil || meant.key.own
		}
		if !skip {
			l.refuseName(sourcePlace{kind: originTroupe, name: name, by: l.scripts[name]}, name, meant)
		}
	}
}
