package main

import "slices"

// Policy is the architecture as data: which folders there are, who may import whom, which packages are plumbing, what is
// banned where.
type Policy struct {
	TopFolders []string // the only folders at the top
	TopFiles   []string // the only files at the top
	Designed   []string // folders that must have a DESIGN.md

	// MayImport maps a folder to the folders of ours that it may import; the longest matching key rules.
	// TestsMayImport adds to it for test files, which have to start what they test.
	MayImport      map[string][]string
	TestsMayImport map[string][]string
	// MustNotImport maps a directory to a prefix of our import paths that its files must not import, except for tests.
	MustNotImport map[string]string

	// Inward are the folders whose own files use their subfolders. A package below never imports one that it lies in.
	Inward []string
	// Contracts are packages that their subpackages implement or build on, and therefore import.
	Contracts []string
	// Outward are subpackages that build on their parent, which does not import them.
	Outward []string

	// Cores are folders whose packages decide: no actor library, no I/O, no clock. Their actors are in the files Mailboxes
	// alone. Plumbing, Edges and Kits are the packages in them for which more is allowed.
	Cores     []string
	Mailboxes []string // globs of the files that hold an actor
	Plumbing  []string // what actors are built from and linked by: may use the actor library, locks and the log everywhere
	Edges     []string // where the real world comes in: clock, disk, sockets and their goroutines
	Kits      []string // public test kits: they may wait with a deadline, as tests do
	Impure    []string // import paths that a core must not use

	Bans []Ban

	LineRunes int // longest line of Go source
	FileLines int // longest Go file

	Exceptions []Exception
}

// Exception excuses one file, or a package by its folder, from one rule, and says why.
type Exception struct {
	Rule   string
	Path   string
	Reason string
}

// Ban forbids names of a package, methods of a name, or go statements in some folders.
type Ban struct {
	Name    string   // name of the rule
	Package string   // import path; empty: methods of any type
	Names   []string // banned names; empty with a Package: all but Allowed
	Allowed []string
	Go      bool // ban the go statement instead
	Where   []string
	Except  []string
	Tests   bool   // look at test files; otherwise at all others
	Instead string // what to do instead, as a sentence
}

// testInput imports only the standard library, so the tests of any directory may use it.
const testInput = "actors/actortest/testinput"

var (
	// deterministic is the code that must do the same from the same messages: the seeded simulation stands on it.
	deterministic = []string{"actors", "cluster", "messages", "persistence"}
	plumbing      = filesOf("actors", "actors/engine", "actors/engine/metric", "actors/engine/timeline", "actors/stage", "actors/custom",
		"actors/internal/family")
	edges = filesOf("actors/engine", "cluster/link", "persistence/disk", "persistence/limited", "persistence/internal/readahead",
		"persistence/backup/archive", "persistence/backup/encryption", "persistence/backup/lineage", "persistence/bucket",
		"persistence/headroom", "persistence/history",
		"actors/security/tlsconfig",
		"actors/security/tlsconfig/revocation", "actors/security/sasl/*", "actors/security/login", "actors/internal/relay",
		"actors/security/dns", "actors/security/users")
	testKits = filesOf("actors/actortest", "actors/stagetest", "cluster/clustertest", "cluster/link/linktest", "cluster/sim",
		"cluster/guarantees", "persistence/disktest", "persistence/zookeeper/fixturetest", "actors/security/tlsconfig/certtest",
		"server/client/clienttest", "server/servertest", "persistence/bucket/buckettest", "server/tests/modeltest", "cmd/internal/cmdtest",
		"messages/jute/jutetest", testInput)
)

// filesOf returns globs of the Go files that lie in the packages themselves, not in packages below them.
func filesOf(packages ...string) []string {
	globs := make([]string, len(packages))
	for i, folder := range packages {
		globs[i] = folder + "/*.go"
	}
	return globs
}

// DefaultPolicy returns the rules of this repository.
func DefaultPolicy() *Policy {
	return &Policy{
		TopFolders: []string{".ci", ".github", "actors", "bench", "cluster", "cmd", "messages", "persistence", "server"},
		TopFiles: []string{".dockerignore", ".gitattributes", ".gitignore", ".golangci.yml", ".python-version", "CHANGELOG.md",
			"CONTRIBUTING.md", "Dockerfile", "LICENSE", "Makefile", "README.md", "SECURITY.md", "doc.go", "go.mod", "go.sum"},
		Designed: []string{"actors", "bench", "cluster", "cmd", "messages", "persistence", "server"},

		MayImport: map[string][]string{
			"messages":    {"messages"},
			"persistence": {"persistence", "messages"},
			"actors":      {"actors", "persistence", "messages"},
			// Both sides of a connection use it, so it knows no actors.
			"actors/security": {"actors/security", "persistence/limited", "messages"},
			// The test kit runs custom stages in a real ensemble, and no server imports it.
			"actors/stagetest": {"cluster", "actors", "persistence", "messages"},
			"cluster":          {"cluster", "actors", "persistence", "messages"},
			"cluster/sim":      {"cluster", "actors", "persistence", "messages"},
			"server":           {"server", "cluster", "actors", "persistence", "messages"},
			"server/client":    {"server/client", "actors/security", "messages"},
			"bench":            {"bench", "messages", "actors/security", "server/client", "server/tool"},
			"cmd":              {"cmd", "bench", "server", "cluster", "actors", "persistence", "messages"},
			// The client's test kit starts servers.
			"server/client/clienttest": {"server", "cluster", "actors", "messages"},
		},
		TestsMayImport: map[string][]string{
			"persistence":   {testInput, "actors/security/tlsconfig/certtest"},
			"server/client": {"server", testInput},
			"bench":         {"server", "actors/custom", testInput}, // its tests plant slow and rejecting stages
			"cluster/sim":   {"server"},
		},
		// Only package server connects the admin server and the features.
		MustNotImport: map[string]string{"server/admin": "server/feature/", "server/feature": "server/admin"},
		Inward:        []string{"persistence", "actors", "cluster", "server"},
		Contracts:     []string{"actors/security/sasl", "persistence/backup", "server/client", "server/feature"},
		Outward:       []string{"persistence/backup/archive", "persistence/backup/lineage", "persistence/history"},

		Cores:     deterministic,
		Mailboxes: []string{"actors/*/actor*.go", "cluster/actor*.go", "cluster/*/actor*.go"},
		Plumbing:  plumbing,
		Edges:     edges,
		Kits:      testKits,
		Impure: []string{"net", "net/http", "os", "os/exec", "os/signal", "syscall", "log", "log/slog", "crypto/rand",
			"github.com/rs/zerolog", "golang.org/x/sys/unix"},

		Bans: defaultBans(),

		LineRunes: 140, FileLines: 800,

		Exceptions: []Exception{
			{"protoactor", "actors/tests/actor_api_test.go", "it tests that stages can use the library's routers"},
			{"protoactor", "actors/tests/actor_library_scenarios_test.go", "it tests the whole library in a stage"},
			{"protoactor", "actors/internal/family/memory_test.go", "it tests that a stopped router releases its routees"},
			{"future", "actors/internal/family/router.go", "only tests wait there, for an actor that the library runs on its own goroutine"},
			{"mutex", "actors/final/lists.go", "direct reads use the cache on connection loops, and cannot wait for a message"},
			{"mutex", "actors/connection/ledger.go", "connections on several loops share one budget and the buffers that it counts"},
			{"core-purity", "cluster/names.go", "it uses package net only to parse addresses"},
			{"core-purity", "cluster/internal/peer/addresses.go", "it uses package net only to format addresses"},
			{"core-purity", "messages/text/names.go", "it uses package net only to parse addresses"},
			{"core-purity", "messages/errcode/code.go", "it uses package net/http only to set a header"},
			{"clock", "persistence/tree/borrow.go", "the writer waits only for another goroutine, which a simulation does not have"},
			{"clock", "persistence/tree/apply_steps_readers.go", "a reader waits only for another goroutine, which a simulation does not have"},
			{"line-length", "actors/engine/metrics.go", "a struct tag cannot be wrapped"},
			{"test-command", ".ci/selftest/cache.sh", "its commands run in a module of their own"},
			{"wording", "cmd/tools/tidy/wording.go", "it lists the terms"},
			{"wording", "server/config/types_join.go", "the header of the file joined is stored on disk"},
		},
	}
}

func defaultBans() []Ban {
	return []Ban{
		{
			Name: "clock", Package: "time",
			Names: []string{"Now", "Since", "Until", "After", "AfterFunc", "Sleep", "Tick", "NewTicker", "NewTimer"},
			Where: deterministic, Except: slices.Concat(edges, testKits),
			Instead: "Time arrives as a message: get the time or a tick from the injected clock (actors/engine).",
		},
		{
			Name: "clock", Package: "context", Names: []string{"WithTimeout", "WithDeadline", "WithTimeoutCause", "WithDeadlineCause"},
			Where: deterministic, Except: slices.Concat(edges, testKits),
			Instead: "A context deadline reads the wall clock: use a timer of the injected clock (actors/engine).",
		},
		{
			Name: "global-random", Package: "math/rand", Allowed: randTypes, Where: deterministic,
			Instead: "Draw from the seeded source in Options, so that a run can be replayed from its seed.",
		},
		{
			Name: "global-random", Package: "math/rand/v2", Allowed: randTypes, Where: deterministic,
			Instead: "Draw from the seeded source in Options, so that a run can be replayed from its seed.",
		},
		{
			Name: "future", Names: []string{"RequestFuture"},
			Where: append([]string{"bench", "cmd"}, deterministic...), Except: testKits,
			Instead: "Send the request, record it by key, and handle the reply as a message; futures are only for HTTP handlers in server and for " +
				"tests.",
		},
		{
			Name: "stash", Names: []string{"Stash", "UnstashAll"}, Where: []string{"actors", "cluster", "server", "cmd"},
			Instead: "The library's stash is a stack and is replayed only on restart: keep your own FIFO queue.",
		},
		{
			Name: "bounded-mailbox", Package: protoactorPath, Names: []string{"Bounded", "BoundedDropping"},
			Where:   []string{"actors", "cluster", "server", "cmd"},
			Instead: "A full bounded mailbox blocks its sender, which deadlocks a cycle of actors: limit the work at the entry point, with credits.",
		},
		{
			Name: "mutex", Package: "sync", Names: []string{"Mutex", "RWMutex", "Cond"},
			Where: []string{"actors", "cluster"}, Except: slices.Concat(plumbing, edges, testKits),
			Instead: "State belongs to one actor: send it a message, or publish an immutable view.",
		},
		{
			Name: "go-statement", Go: true, Where: deterministic,
			Except: slices.Concat(edges, testKits),
			Instead: "An ordinary actor needs no goroutine: send a message, or spawn an actor on the pinned dispatcher; " +
				"goroutines live in the dispatcher, the mailbox and the sockets (actors/engine, cluster/link).",
		},
		{
			Name: "unlimited-read", Package: "os", Names: []string{"ReadFile"}, Except: testKits,
			Where: []string{
				"actors", "bench/cli", "cmd/internal/command/*.go", "cmd/internal/command/backup", "cmd/internal/command/cli",
				"cmd/internal/command/dump", "cmd/internal/command/migrate", "cmd/internal/help",
				"cmd/internal/command/provision", "cmd/internal/command/takeover", "cmd/internal/command/user", "cmd/internal/shell/commands",
				"persistence/bucket", "server/config", "server/stages", "server/tool/adminport", "server/tool/connect",
			},
			Instead: "A file that a user names may have any size: use persistence/limited or server/tool/userfile.",
		},
		{
			Name: "unguarded-decoder", Package: "github.com/vmihailenco/msgpack/v5", Allowed: []string{"Marshal", "NewEncoder", "Encoder"},
			Where: []string{"*"}, Except: []string{"messages/msgpack/decode.go", "messages/msgpack/stream.go"},
			Instead: "The library allocates whatever length its input claims: use Decode or Stream of messages/msgpack, and add a fuzz target.",
		},
		{
			Name: "sleep-in-test", Package: "time", Names: []string{"Sleep"}, Tests: true, Where: []string{"*"},
			Instead: "Wait on the event itself: a channel, a probe, a poll with a deadline, or a testing/synctest bubble.",
		},
	}
}

// randTypes are the names of math/rand that need a source or only name a type; all others draw from the global source.
var randTypes = []string{"New", "NewSource", "NewPCG", "NewChaCha8", "NewZipf", "Rand", "Source", "Source64", "PCG", "ChaCha8", "Zipf"}
