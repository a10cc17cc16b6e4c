package config

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// keyRow is one row of the table of keys. The table drives parsing, range checks, defaults and the help, so that what
// is documented is what happens.
type keyRow struct {
	name    string // as in zoo.cfg, without the zookeeper. prefix
	aliases []string
	envs    []string // names of variables that do not follow from name, without ZOO_ or TROUPE_
	group   *keyGroup
	family  bool   // name ends in "." and stands for all keys that begin so
	param   string // what follows the name of a family, for the help
	own     bool   // ours: zookeeper.<name> is not accepted for it

	kind     valueKind
	unit     valueUnit
	min, max int64    // range of whole numbers, in unit
	suffixed bool     // a duration that may also be written with a unit, such as 30m
	words    []string // allowed words of kindWord
	unlisted string   // one of the words that the help omits, because using it causes an error later

	word     switchWord // kindBool: what ZooKeeper looks for, unless it is true
	opposite bool       // kindBool: the field says what is off
	guard    bool       // kindBool: a protection, which words that say so turn on although ZooKeeper doesn't know them
	low      *lowRule   // numbers below min that ZooKeeper takes
	most     float64    // kindFloat: a larger one counts as none; 0: any is taken
	orZero   bool       // kindWhole: 0 is allowed although it is below min
	anyWord  bool       // kindWord: an unknown word counts as none

	fallback     string // default, in the form of the file
	fallbackFile string // default when a configuration file is given, if different
	differs      bool   // fallbackFile counts
	derived      string // what the default means, when a number alone doesn't tell

	effect string   // one line
	unused string   // why the key has no effect; "": it has
	idle   []string // with unused: values that ask for nothing, "*" for any; none: the default
	secret bool
	path   bool // of a file or folder

	protection bool // requires logins, TLS or encryption, so a misspelling of the name prevents the start

	bind func(*Config) any // pointer to the field; nil for families and for keys without effect
}

// keyGroup is a heading of the help.
type keyGroup struct {
	title string
	intro string
	keys  []*keyRow
}

// zookeeperPrefix may stand before each key of ZooKeeper, in files and as -D option.
const zookeeperPrefix = "zookeeper."

var (
	keyGroups      []*keyGroup        // in the order of the help
	keyTable       []*keyRow          // all keys in the order of the help
	keysByName     map[string]*keyRow // by name and alias, families excluded
	keysByVariable map[string]*keyRow // by bare name, families excluded
)

func init() {
	keysByName, keysByVariable = map[string]*keyRow{}, map[string]*keyRow{}
	keyGroups = []*keyGroup{
		dataGroup, clientGroup, clientTLSGroup, sessionGroup, limitsGroup, nodesGroup, accessGroup, saslGroup, kerberosGroup,
		adminGroup, adminTLSGroup, consoleGroup, backupGroup, loggingGroup, ensembleGroup, joinGroup, followGroup, ensembleTimingGroup,
		quorumTLSGroup, quorumSASLGroup, stagesGroup, actorsGroup, laterGroup, noUseGroup,
	}
	for _, group := range keyGroups {
		for _, key := range group.keys {
			key.group = group
			keyTable = append(keyTable, key)
			if key.family {
				continue
			}
			for _, name := range append([]string{key.name}, key.aliases...) {
				indexKey(keysByName, name, key)
				indexKey(keysByVariable, bareName(name), key)
			}
			for _, name := range key.envs {
				indexKey(keysByVariable, bareName(name), key)
			}
		}
	}
	indexSpellings()
}

// indexKey refuses two keys that claim one name: a mistake in the table must not wait for a user to find it.
func indexKey(index map[string]*keyRow, name string, key *keyRow) {
	if other, taken := index[name]; taken && other != key {
		panic(fmt.Sprintf("configuration table: name %q is used by both %s and %s", name, other.name, key.name))
	}
	index[name] = key
}

// lookupKey finds the row of a key as written in a file, and its canonical name: for a family that includes the parameter.
func lookupKey(written string) (*keyRow, string) {
	short, prefixed := strings.CutPrefix(written, zookeeperPrefix)
	if key := keysByName[short]; key != nil && !(prefixed && key.own) {
		return key, key.name
	}
	// log.file as a -D option of ZooKeeper's scripts names another file than our log.file.
	if key := keysByName[written]; key != nil {
		return key, key.name
	}
	for _, key := range keyTable {
		if key.family && len(short) > len(key.name) && strings.HasPrefix(short, key.name) {
			return key, short
		}
	}
	return nil, ""
}

// tableDefaults fills a Config with the defaults of the table: those of a server with a configuration file, or without.
// Derived values are not resolved yet.
func tableDefaults(withFile bool) *Config {
	c := &Config{}
	for _, key := range keyTable {
		if key.bind == nil {
			continue
		}
		if err := key.set(c, key.defaultText(withFile)); err != nil {
			panic(fmt.Sprintf("configuration table: invalid default for %s: %v", key.name, err))
		}
	}
	return c
}

func (k *keyRow) defaultText(withFile bool) string {
	if withFile && k.differs {
		return k.fallbackFile
	}
	return k.fallback
}

// asks tells whether a value of a key without an effect asks for something that is missing then.
func (k *keyRow) asks(written string) bool {
	idle := k.idle
	if len(idle) == 0 {
		idle = []string{k.fallback}
	}
	value, _ := k.normalize(written, originFile, true)
	return written != "" && !slices.ContainsFunc(idle, func(s string) bool { return s == "*" || strings.EqualFold(s, value) })
}

// The functions below make rows; each is a line in the tables. bind may be nil for keys that only need checking.

func keyText(name, fallback string, bind func(*Config) any, effect string) *keyRow {
	return &keyRow{name: name, kind: kindText, fallback: fallback, bind: bind, effect: effect}
}

func keyList(name, fallback string, bind func(*Config) any, effect string) *keyRow {
	return &keyRow{name: name, kind: kindList, fallback: fallback, bind: bind, effect: effect}
}

func keyBool(name, fallback string, bind func(*Config) any, effect string) *keyRow {
	return &keyRow{name: name, kind: kindBool, fallback: fallback, bind: bind, effect: effect}
}

func keyFloat(name, fallback string, bind func(*Config) any, effect string) *keyRow {
	return &keyRow{name: name, kind: kindFloat, fallback: fallback, bind: bind, effect: effect}
}

func keyCount(name, fallback string, least int64, bind func(*Config) any, effect string) *keyRow {
	return &keyRow{name: name, kind: kindWhole, fallback: fallback, min: least, max: math.MaxInt32, bind: bind, effect: effect}
}

// keyPort makes a row for a TCP port. least 0 lets 0 mean "none" or "any free one".
func keyPort(name, fallback string, least int64, bind func(*Config) any, effect string) *keyRow {
	k := keyCount(name, fallback, least, bind, effect)
	k.unit, k.max = unitPort, 65535
	return k
}

func keyMeasure(name, fallback string, unit valueUnit, least int64, bind func(*Config) any, effect string) *keyRow {
	k := keyCount(name, fallback, least, bind, effect)
	k.unit = unit
	return k
}

func keyWord(name, fallback string, words []string, bind func(*Config) any, effect string) *keyRow {
	return &keyRow{name: name, kind: kindWord, words: words, fallback: fallback, bind: bind, effect: effect}
}

func keyFamily(prefix, param, effect string) *keyRow {
	return &keyRow{name: prefix, family: true, param: param, kind: kindText, effect: effect}
}

// The methods below add the rarer columns.

func (k *keyRow) also(aliases ...string) *keyRow { k.aliases = aliases; return k }
func (k *keyRow) env(names ...string) *keyRow    { k.envs = names; return k }
func (k *keyRow) means(text string) *keyRow      { k.derived = text; return k }
func (k *keyRow) ours() *keyRow                  { k.own = true; return k }
func (k *keyRow) ofFile() *keyRow                { k.path = true; return k }
func (k *keyRow) hidden() *keyRow                { k.secret = true; return k }
func (k *keyRow) upTo(most int64) *keyRow        { k.max = most; return k }
func (k *keyRow) without(why string) *keyRow     { k.unused = why; return k }
func (k *keyRow) idleAt(v ...string) *keyRow     { k.idle = v; return k }
func (k *keyRow) turnedBy(w switchWord) *keyRow  { k.word = w; return k }
func (k *keyRow) protects() *keyRow              { k.guard = true; return k.secures() }
func (k *keyRow) secures() *keyRow               { k.protection = true; return k }
func (k *keyRow) withUnits() *keyRow             { k.suffixed = true; return k }
func (k *keyRow) negated() *keyRow               { k.opposite = true; return k }
func (k *keyRow) orOff() *keyRow                 { k.orZero = true; return k }
func (k *keyRow) orAny() *keyRow                 { k.anyWord = true; return k }
func (k *keyRow) noMoreThan(f float64) *keyRow   { k.most = f; return k }

// below lets numbers under a limit stand for another value without a remark; raise does so with one.
func (k *keyRow) below(limit int64, as string) *keyRow {
	k.low = &lowRule{limit: limit, as: as, quiet: true}
	return k
}
func (k *keyRow) raise(limit int64, as string) *keyRow {
	k.low = &lowRule{limit: limit, as: as}
	return k
}
func (k *keyRow) inFile(fallback string) *keyRow {
	k.fallbackFile, k.differs = fallback, true
	return k
}
