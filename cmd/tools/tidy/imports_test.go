package main

// imports returns a Go file that imports the given paths, one a line from line 4 on.
func imports(name string, targets ...string) string {
	lines := []string{"package " + name, "", "import ("}
	for _, target := range targets {
		lines = append(lines, "\t_ \""+target+"\"")
	}
	return src(append(lines, ")")...)
}

var importCases = []ruleCase{
	{"import-direction", "upwards", map[string]string{
		"messages/a.go":             imports("messages", "fmt", "example.com/m/persistence"),
		"persistence/tree/a.go":     imports("tree", "example.com/m/messages", "example.com/m/actors"),
		"actors/a_test.go":          imports("actors", "example.com/m/server/client"),
		"cluster/a.go":              imports("cluster", "example.com/m/server"),
		"server/a.go":               imports("server", "example.com/m/cmd/troupe", "example.com/m/bench"),
		"server/client/a.go":        imports("client", "example.com/m/actors"),
		"bench/a.go":                imports("bench", "example.com/m/messages/jute", "example.com/m/server/client", "example.com/m/server"),
		"persistence/persistent.go": imports("persistence", "example.com/m/messagesx"),
	}, []string{"actors/a_test.go:4", "bench/a.go:6", "cluster/a.go:4", "messages/a.go:5", "persistence/persistent.go:4",
		"persistence/tree/a.go:5", "server/a.go:4", "server/a.go:5", "server/client/a.go:4"}},
	{"import-direction", "only the client's test kit may reach the server", map[string]string{
		"server/client/clienttest/a.go":   imports("clienttest", "example.com/m/server"),
		"server/client/recipes/a.go":      imports("recipes", "example.com/m/server", "example.com/m/server/client/clienttest"),
		"server/client/recipes/a_test.go": imports("recipes_test", "example.com/m/server/client/clienttest"),
	}, []string{"server/client/recipes/a.go:4", "server/client/recipes/a.go:5"}},
	{"import-direction", "the admin server and the features do not know each other", map[string]string{
		"server/admin/words/a.go": imports("words", "example.com/m/server/feature", "example.com/m/server/feature/backup"),
		"server/admin/a_test.go":  imports("admin_test", "example.com/m/server/feature/backup"),
		"server/feature/x/a.go":   imports("x", "example.com/m/server/admin/words"),
	}, []string{"server/admin/words/a.go:5", "server/feature/x/a.go:4"}},
	{"import-direction", "downwards, within, and a test that starts its server", map[string]string{
		"actors/a.go":             imports("actors", "example.com/m/persistence/tree", "example.com/m/actors/auth", "example.com/other/cmd"),
		"cmd/troupe/main.go":      imports("main", "example.com/m/server", "example.com/m/bench"),
		"server/client/a_test.go": imports("client_test", "example.com/m/server"),
		"bench/a_test.go":         imports("bench_test", "example.com/m/server"),
	}, nil},

	{"import-inward", "a part of a folder that knows the whole", map[string]string{
		"actors/engine/a.go":  imports("engine", "example.com/m/actors"),
		"server/admin/x/a.go": imports("x", "example.com/m/server/admin", "example.com/m/server/config", "example.com/m/server"),
	}, []string{"actors/engine/a.go:4", "server/admin/x/a.go:4", "server/admin/x/a.go:6"}},
	{"import-inward", "beside, below, kits, tests, contracts, and the folders that are built on their own files", map[string]string{
		"actors/prep/a.go":            imports("prep", "example.com/m/actors/stage", "example.com/m/actorsx"),
		"actors/pipeline.go":          imports("actors", "example.com/m/actors/prep"),
		"actors/stagetest/a.go":       imports("stagetest", "example.com/m/actors"),
		"cluster/zab/a_test.go":       imports("zab_test", "example.com/m/cluster"),
		"messages/jute/a.go":          imports("jute", "example.com/m/messages"),
		"bench/cli/a.go":              imports("cli", "example.com/m/bench"),
		"cmd/internal/shell/sh.go":    imports("shell", "example.com/m/cmd/troupe"),
		"actors/security/sasl/x/a.go": imports("x", "example.com/m/actors/security/sasl"),
	}, nil},

	{"protoactor", "core, lower folders, other packages of the library, actor's file without one", map[string]string{
		"actors/prep/prep.go":      imports("prep", protoactorPath),
		"actors/prep/prepactor.go": imports("prep", protoactorPath),
		"actors/auth/digest.go":    imports("auth", protoactorPath),
		"messages/a.go":            imports("messages", protoactorPath),
		"persistence/a_test.go":    imports("persistence", protoactorPath),
		"server/a.go":              imports("server", protoactorModule+"/remote"),
		"cluster/zab/actor.go":     imports("zab", "fmt"),
		"cluster/vote.go":          imports("cluster", "fmt", protoactorPath),
		"cluster/link/tcp.go":      imports("link", protoactorPath),
	}, []string{"actors/auth/digest.go:4", "actors/prep/prep.go:4", "actors/prep/prepactor.go:4", "cluster/link/tcp.go:4",
		"cluster/vote.go:5", "cluster/zab/actor.go:1", "messages/a.go:4", "persistence/a_test.go:4", "server/a.go:4"}},
	{"protoactor", "actors' files, plumbing, kits, tests, server", map[string]string{
		"actors/prep/actor.go":        imports("prep", protoactorPath),
		"actors/commit/actor_tail.go": imports("commit", protoactorPath),
		"actors/engine/mailbox.go":    imports("engine", protoactorPath),
		"actors/engine/actors.go":     imports("engine", "fmt"),
		"actors/pipeline.go":          imports("actors", protoactorPath),
		"actors/prep/prep_test.go":    imports("prep", protoactorPath),
		"actors/actortest/probe.go":   imports("actortest", protoactorPath),
		"cluster/actor_role.go":       imports("cluster", protoactorPath),
		"server/lifecycle.go":         imports("server", protoactorPath),
		"cmd/examples/audit/audit.go": imports("audit", protoactorPath),
	}, nil},

	{"core-purity", "I/O in cores", map[string]string{
		"actors/prep/prep.go":        imports("prep", "os", "fmt"),
		"actors/auth/digest.go":      imports("auth", "crypto/rand"),
		"messages/a.go":              imports("messages", "net"),
		"persistence/tree/node.go":   imports("tree", "log/slog"),
		"persistence/txnlog/scan.go": imports("txnlog", "os"),
	}, []string{"actors/auth/digest.go:4", "actors/prep/prep.go:4", "messages/a.go:4", "persistence/tree/node.go:4",
		"persistence/txnlog/scan.go:4"}},
	{"core-purity", "actors' files, plumbing, edges, kits and tests", map[string]string{
		"actors/connection/actor.go": imports("connection", "net", protoactorPath),
		"actors/engine/tcp.go":       imports("engine", "net"),
		"cluster/link/tls.go":        imports("link", "os"),
		"actors/stagetest/a.go":      imports("stagetest", "os"),
		"messages/a_test.go":         imports("messages", "os"),
		"persistence/disk/real.go":   imports("disk", "os"),
		"persistence/tree/apply.go":  imports("tree", "strings", "net/netip"),
	}, nil},
}
