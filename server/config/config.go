package config

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/keeperfiles"
	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/config/properties"
)

// Config is the whole configuration of one server, read from zoo.cfg, the environment and the command line.
//
// It is made by Default or Load and read-only afterwards. Every field is typed and already resolved: a
// derived default such as "two ticks" holds its number, times are time.Duration, sizes are bytes. Only this package
// knows the names that the values have in zoo.cfg; every other layer gets its own options from these fields.
type Config struct {
	// File is the configuration file that was read, "" when the server started without one.
	File string
	// Text is the text of that file as it was read, with the values of secret keys replaced by asterisks.
	Text string

	Data       Data
	Log        LogFile
	Purge      Purge
	Client     Client
	ClientTLS  TLS
	Session    Session
	Limits     Limits
	Throttle   ConnectionThrottle
	Nodes      Nodes
	Access     Access
	SASL       SASL
	Admin      Admin
	Metrics    Metrics
	Console    Console
	Backup     Backup
	Logging    Logging
	Ensemble   Ensemble
	Join       Join
	Follow     Follow
	QuorumTLS  QuorumTLS
	QuorumSASL QuorumSASL
	Kerberos   Kerberos
	Stages     Stages
	Actors     Actors

	ClientCerts ClientCerts
	AdminAccess AdminAccess
	AdminTLS    AdminTLS
	MetricsTLS  TLS // at AdminTLS.MetricsPort

	// origins tells for each key that was set where its value came from. Keys at their default are absent.
	origins map[string]sourcePlace
	// from is what Load has read this configuration from, or nil.
	from *sources
	// properties are all -D options for the JVM.
	properties map[string]string
	// strictScripts is the value of startScripts.strict.
	strictScripts bool
	// pathBase is the value of paths.relativeTo.
	pathBase string
	// writtenBackupDir is the value of backup.dir in the file, if resolvePaths has replaced it.
	writtenBackupDir string
	// loose are variables of stages that nobody has told the loader of; see lateSettings.
	loose []sourceEntry
	// listedStages are the IDs of the stages that were passed to Load and that the stages key also lists. They are in Stages.Active.
	listedStages []string
}

// Warning is a remark about the configuration that does not keep the server from starting: an unknown key, a key that
// this version does not use, a value that was replaced by a similar one.
type Warning struct {
	Source string // "zoo.cfg:12", "environment ZOO_TICK_TIME", "flag --data-dir", "command line"; "" when the whole is meant
	Key    string // the key as written, "" when the whole is meant
	Text   string // what is remarkable and what to do about it
}

// String renders the warning as one line: where, key, text.
func (w Warning) String() string { return joinRemark(w.Source, w.Key, w.Text) }

// Default is the configuration of a server that is started without a file: plaintext clients on 127.0.0.1:2181,
// data in ./troupe-data, purging on, the admin server on 127.0.0.1:8080, extended node types on.
func Default() *Config {
	c := tableDefaults(false)
	c.resolve()
	return c
}

// Load reads the configuration file at path, then lets the environment and the flags override it. Without a path it reads zoo.cfg where
// ZooKeeper's scripts and images have it, if it is there: in the folder of ZOOCFGDIR or ZOO_CONF_DIR, then in /conf. Without an
// environment it reads no file that isn't named.
//
// The order, weakest first: built-in defaults, TROUPE_DEFAULTS, -D options in JVMFLAGS and similar variables (a file beats them in
// ZooKeeper too), the file, ZOO_* variables, TROUPE_* variables, flags. Beside the file of an image, which is one in such a folder, ZOO_*
// variables don't count, as in ZooKeeper's images. env has the form of os.Environ; flags maps a key, spelled as in the file or as a
// command line flag (clientPort, client-port), to its value.
//
// Unknown keys and the like are returned as warnings, also next to an error. The error is an Error that lists every invalid value and
// every misspelled protection together with its place, or reports why a file cannot be read.
//
// stages are those that the program runs without a name in the key stages; they are given here so that their keys are known.
// The key may still list them, which sets their order.
func Load(path string, env []string, flags map[string]string, stages ...custom.Spec) (*Config, []Warning, error) {
	in := sources{path: path, env: env, flags: flags, readFile: readFile, volumes: osDisk{}, stages: stages}
	err := in.read()
	if keeper := cmp.Or(keeperfiles.Check(disk.OSFS{}, in.path), keeperfiles.CheckFile(in.path, in.text)); keeper != nil {
		return nil, nil, fmt.Errorf("configuration: %w", keeper)
	}
	if err != nil {
		return nil, nil, fileError(in.path, "configuration file", err)
	}
	c, warnings, err := load(in)
	if err == nil {
		c.from = &in
	}
	return c, warnings, err
}

// sources is all that the configuration is made of. Reading files is a function so that tests and the fuzzer need
// no disk.
type sources struct {
	path     string
	text     []byte
	image    bool // the file is where an image has it, and the image's rules hold
	env      []string
	flags    map[string]string
	readFile func(path string) ([]byte, error)
	volumes  volumeDisk    // nil: the volumes of a container are not inspected
	stages   []custom.Spec // that the program adds without a name in the key stages
}

// read reads the file that was named, or the one that is where ZooKeeper's images have it.
func (in *sources) read() (err error) {
	if in.path == "" {
		return in.findFile()
	}
	in.image = in.isImageFile()
	in.text, err = in.readFile(in.path)
	return err
}

// loader gathers entries of all sources, then fills the Config from the winning ones.
type loader struct {
	in       sources
	cfg      *Config
	entries  map[string]sourceEntry // winning entry by canonical key, for example "tickTime" or "server.3"
	keys     map[string]*keyRow     // the table row of each entry
	warnings []Warning
	problems []Problem
	// transient is a failure that may be the cause of the problems, or nil; see Transient.
	transient error
	idProblem *Problem // why the myid file, which exists, gives no id

	env       map[string]string // the environment, after the files that ZooKeeper's scripts include
	scripts   map[string]string // variable → the file of these that set it
	doubts    []doubt           // lines of these files that could not be evaluated
	idle      []idleSetting
	overruled []sourceEntry // lines of the file that a variable ZOO_* replaced

	scriptFiles  []scriptFile
	javaTLS      map[string]sourceEntry // -D options for Java's own TLS implementation
	javaSecurity map[string]sourceEntry // security properties from the file that one of these options names

	imageDataDir string // dataDir of TROUPE_DEFAULTS
	confluent    bool   // the variables of Confluent's image apply
	utf16        bool   // the file is saved so
	misspelled   bool   // one of the problems is a misspelled protection
}

func load(in sources) (*Config, []Warning, error) {
	l := &loader{
		in:      in,
		cfg:     tableDefaults(in.path != ""),
		entries: map[string]sourceEntry{},
		keys:    map[string]*keyRow{},
		env:     variableMap(in.env),
		scripts: map[string]string{},

		javaTLS: map[string]sourceEntry{}, javaSecurity: map[string]sourceEntry{},
	}
	l.in.readFile = func(path string) ([]byte, error) {
		text, err := in.readFile(path)
		if Transient(err) {
			l.transient = err
		}
		return text, err
	}
	l.cfg.File, l.cfg.properties = in.path, map[string]string{}
	l.gather()
	l.resolvePaths()
	l.checkOtherReadings()
	l.apply()
	l.reportDoubts()
	l.applyServers()
	l.applyJoin()
	l.applyFollow()
	l.applyStages()
	l.applyAdminAccess()
	if len(l.problems) == 0 {
		// Derived values of half-read settings would only produce follow-up errors, so the checks across keys wait
		// until each value by itself is right.
		l.cfg.resolve()
		l.validate()
	}
	if p, variable := l.dispensableProblem(); variable != "" && !l.misspelled {
		in.env = slices.Concat(in.env, []string{variable + "="})
		c, warnings, err := load(in)
		return c, append(warnings, Warning{Source: p.Source, Key: p.Key, Text: "ignored, as in ZooKeeper's image: " + p.Text}), err
	}
	if len(l.problems) > 0 {
		l.explainLeftovers()
		return nil, l.warnings, &Error{Problems: l.problems, cause: l.transient}
	}
	return l.cfg, l.warnings, nil
}

// gather reads all sources from the weakest to the strongest; a later entry replaces an earlier one of the same key.
func (l *loader) gather() {
	l.readJVMFlagsFile()
	scripts := l.readScripts()
	l.add(l.defaultEntries())
	l.add(l.jvmEntries(scripts))
	if l.in.path != "" {
		if l.utf16 = textfile.IsUTF16(l.in.text); l.utf16 {
			l.warnings = append(l.warnings, Warning{Source: l.in.path,
				Text: "the file is encoded as UTF-16 (called Unicode by some editors), which ZooKeeper cannot read; save it as UTF-8"})
		}
		var err error
		if l.in.text, err = textfile.Decode(l.in.text); err != nil {
			l.problems = append(l.problems, Problem{Source: l.in.path, Text: err.Error()})
		}
		entries, problems := parseProperties(l.in.path, l.in.text)
		l.problems = append(l.problems, problems...)
		l.cfg.Text = redactText(l.in.text, entries)
		l.add(entries)
	}
	l.addConfluent()
	l.addZoo()
	l.add(l.envEntries("TROUPE_"))
	l.refuseVariables()
	l.add(l.flagEntries())
	l.addImageDefaults()
	l.addJavaTLS()
	l.remarkOverruled()
}

// parseProperties reads the entries of a file.
func parseProperties(file string, text []byte) ([]sourceEntry, []Problem) {
	var entries []sourceEntry
	var problems []Problem
	found, wrong := properties.Parse(text)
	for _, e := range found {
		origin := sourcePlace{kind: originFile, name: file, line: e.First}
		entries = append(entries, sourceEntry{key: e.Key, value: e.Value, origin: origin, endLine: e.Last})
	}
	for _, w := range wrong {
		problems = append(problems, Problem{Source: sourcePlace{kind: originFile, name: file, line: w.Line}.String(), Text: w.Text})
	}
	return entries, problems
}

func splitLines(text string) []string { return properties.Lines(text) }

func (l *loader) add(entries []sourceEntry) {
	for _, e := range entries {
		if l.refuseKey(e) {
			continue
		}
		key, name := lookupKey(e.key)
		if key == nil {
			if len(l.warnings) < warningsMax { // The search for a similar key is not free.
				l.warn(e.origin, e.key, unknownKeyText(e.key))
			}
			continue
		}
		if old, ok := l.entries[name]; ok && old.origin.sameFile(e.origin) {
			l.warn(e.origin, e.key, "duplicate key; this line overrides line "+strconv.Itoa(old.origin.line))
		}
		l.entries[name], l.keys[name] = e, key
	}
}

// apply writes each winning value into its field, in a fixed order so that messages come in a fixed order.
func (l *loader) apply() {
	l.cfg.origins = make(map[string]sourcePlace, len(l.entries))
	for _, name := range l.sortedNames() {
		entry, key := l.entries[name], l.keys[name]
		l.cfg.origins[name] = entry.origin
		if key.unused != "" && key.asks(entry.value) {
			l.idle = append(l.idle, idleSetting{key: entry.key, origin: entry.origin, why: key.unused})
		}
		if key == stageFamily && strings.HasSuffix(name, ".file") && !entry.resolved {
			if text := pathRemark(entry.value, entry.origin.kind); text != "" {
				l.warn(entry.origin, entry.key, text)
			}
		}
		if char := invisible.FindString(decoded(entry.value)); char != "" && l.isPath(name) {
			l.warn(entry.origin, entry.key, fmt.Sprintf("the invisible character %+q is a part of the path; remove it", char)+moveFirst)
		}
		if groupedByPoint.MatchString(shownValue(entry.key, entry.value)) && !l.isPath(name) {
			l.warn(entry.origin, entry.key, "the point is a decimal point; if it is meant to separate thousands, remove it")
		}
		if key.family {
			continue // Lines such as server.N are read as a whole afterwards.
		}
		value, remark := key.normalize(entry.value, entry.origin.kind, l.in.path != "")
		if key.path && !entry.resolved && !expandsProperties(name, value) {
			remark = pathRemark(value, entry.origin.kind)
		}
		if err := key.set(l.cfg, value); err != nil {
			l.problem(entry, err.Error())
		} else if hint := entry.commentHint(); remark+hint != "" && key.unused == "" {
			l.warn(entry.origin, entry.key, strings.TrimPrefix(remark+hint, "; "))
		}
	}
	l.remarkIdle()
}

// sortedNames orders entries by source and line, as a reader of the file expects the messages.
func (l *loader) sortedNames() []string {
	return slices.SortedFunc(maps.Keys(l.entries), func(x, y string) int {
		a, b := l.entries[x].origin, l.entries[y].origin
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.line, b.line), cmp.Compare(x, y))
	})
}

// warningsMax bounds the warnings: a file that is no configuration at all would make one for each line.
const warningsMax = 200

func (l *loader) warn(origin sourcePlace, key, text string) {
	l.warnings = append(l.warnings, Warning{Source: origin.String(), Key: key, Text: text})
}

func (l *loader) problem(entry sourceEntry, text string) {
	l.problems = append(l.problems, Problem{
		Source: entry.origin.String(), Key: entry.key, Value: shownValue(entry.key, entry.value), Text: text + entry.commentHint(),
	})
}

// IsSet tells whether a key, given by its canonical name, was set by any source. The defaults of an image don't count.
func (c *Config) IsSet(name string) bool {
	origin, ok := c.origins[name]
	return ok && origin.kind != originDefault
}

// Setting is one key with the value in effect, for the admin server and for `troupe serve --print-config`.
type Setting struct {
	Key    string // canonical name
	Value  string // in the key's own unit; secrets are asterisks
	Source string // where it was set, "default" otherwise
}

// Settings lists every key that has an effect, in the order of the help, with the value in effect.
func (c *Config) Settings() []Setting {
	var list []Setting
	for _, key := range keyTable {
		if key.bind == nil || key.family {
			continue
		}
		s := Setting{Key: key.name, Value: shownValue(key.name, key.format(c)), Source: "default"}
		if origin, ok := c.origins[key.name]; ok {
			s.Source = origin.String()
		}
		list = append(list, s)
	}
	return list
}

// ClientListen is the address to listen on for plaintext clients in the form that net.Listen takes, "" for none.
// An empty host means all interfaces.
func (c *Config) ClientListen() string {
	if c.Client.Port == noPort {
		return ""
	}
	return net.JoinHostPort(c.Client.Address, strconv.Itoa(c.Client.Port))
}

// fileMax bounds what is read of any configuration file. Real ones have a few kilobytes; a larger one is a mistake.
const fileMax = 1 << 20

func readFile(path string) ([]byte, error) { return limited.ReadFile(path, fileMax) }

// readText reads and decodes a text file.
func (in *sources) readText(path string) ([]byte, error) {
	data, err := in.readFile(path)
	if err != nil {
		return nil, err
	}
	return textfile.Decode(data)
}
