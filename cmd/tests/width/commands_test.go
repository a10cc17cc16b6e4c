//go:build full && unix

package width

import (
	"encoding/json"
	"os"
	"strings"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/command"
)

var (
	exported = tree.then(cli("export /t $dir/export"))
	copied   = tree.then(cli("copy /t /copy"))
	saved    = tree.then(operate("backup save $dir/backup"))
	snapshot = treeOnDisk.then(takeSnapshot)
	removed  = tree.then(deleteTree)
)

var shellRows = []row{
	{"cli/ls", nodes, flat, cli("ls /t"), namesAll},
	{"cli/ls-l", nodes, flat, cli("ls -l /t"), namesAll},
	{"cli/ls-l-json", nodes, flat, cli("ls -l /t -o json"), namesAll},
	{"cli/ls-l-yaml", nodes, flat, cli("ls -l /t -o yaml"), namesAll},
	{"cli/ls-R", nodes, tree, cli("ls -R /t"), namesAll},
	{"cli/tree", nodes, tree, cli("tree /t -n $n"), namesAll},
	{"cli/find", nodes, tree, cli("find /t -value host"), namesAll},
	{"cli/find-table", nodes, tree, cli("find /t -o table"), namesAll},
	{"cli/du", nodes, tree, cli("du /t -o json"), matches(`\b$all\b`)},
	{"cli/export", nodes, tree, cli("export /t"), namesAll},
	{"cli/import", nodes, exported, cli("import -f $dir/export /copy"), storedAt("/copy")},
	{"cli/copy", nodes, tree, cli("copy -f /t /copy"), storedAt("/copy")},
	{"cli/move", nodes, tree, cli("move -f /t /copy"), storedAt("/copy")},
	{"cli/diff", nodes, documents, troupe(1, "cli --server $server diff /a /b"), matches(`\+"item-[a-z]+-0":1`)},
	{"cli/diff-j", nodes, documents, troupe(1, "cli --server $server diff -j /a /b"), matches(`\+  "item-[a-z]+-0": 1`)},
	{"cli/diff-r", nodes, copied, cli("diff -r /t /copy"), matches(`^\z`)},
	{"cli/diff-r-j", nodes, copied, cli("diff -r -j /t /copy"), matches(`^\z`)},
	{"cli/setAcl-R", nodes, tree, cli("setAcl -R -f /t world:anyone:ra -o json"), matches(`"changed":$all\b`)},
	{"cli/deleteall", nodes, tree, cli("deleteall -f /t"), deleted},
	{"cli/multi", requests, empty.then(writeCreates), cli("multi -f @$dir/creates"), storedAt("/t")},
}

var commandRows = []row{
	{"troupe/status", sessions, watching, operate("status"), matches("standalone")},
	{"troupe/top", sessions, watching, operate("top -n $n"), repeats("0x")},
	{"troupe/who", sessions, watching, operate("who /t"), matches(`\b$n\b`)},
	{"troupe/user-add-subtree", nodes, tree, addUser, matches(`now private: $all\b`)},
	{"troupe/history", requests, tree, operate("history /t --all --limit $n"), namesAll},
	{"troupe/undelete", nodes, removed, operate("undelete /t --yes"), storedAt("/t")},
	{"troupe/backup-save", nodes, tree, operate("backup save $dir/backup"), hasFile("backup")},
	{"troupe/backup-inspect", nodes, saved, inspectBackup, hasAllNodes},
	{"troupe/backup-restore", nodes, saved.then(deleteTree), operate("backup restore $dir/backup --yes"), isRestored},
	{"troupe/backup-restore-path", nodes, saved.then(deleteTree), operate("backup restore $dir/backup --path /t --yes"), storedAt("/t")},
	{"troupe/compare", nodes, copied, troupe(0, "compare $server/t $server/copy --only data,acl --rate 0"), matches(`\b$all\b`)},
	{"troupe/export", nodes, tree, operate("export --zookeeper $dir/zookeeper"), hasFile("zookeeper/version-2")},
	{"troupe/log-dump", nodes, treeOnDisk, troupe(0, "log dump --data $data"), namesAll},
	{"troupe/snapshot-dump", nodes, snapshot, troupe(0, "snapshot dump --data $data"), namesAll},
}

// troupe returns a step that runs a command line, which must end with the given exit code.
func troupe(code int, line string) func(*fixture) string {
	return func(f *fixture) string {
		args := strings.Fields(line)
		for i := range args {
			args[i] = f.expand(strings.ReplaceAll(args[i], "$server", f.server.Address()))
		}
		root := command.Program{Manual: os.DirFS("../../troupe/manual")}.NewRoot()
		root.SetIn(strings.NewReader("a-long-password\n"))
		r := cmdtest.RunWith(f, root, command.Execute, args...)
		if r.Code != code {
			f.Fatalf("troupe %s: %v", line, r)
		}
		return r.Stdout
	}
}

func cli(line string) func(*fixture) string { return troupe(0, "cli --server $server "+line) }

func operate(line string) func(*fixture) string { return troupe(0, line+" --server $server") }

var (
	addUser       = operate("user add app --subtree /t --password-stdin --yes")
	inspectBackup = troupe(0, "backup inspect $dir/backup --json")
)

// hasAllNodes is the check of inspectBackup. A backup also has system nodes.
func hasAllNodes(f *fixture, output string) bool {
	var backup struct{ Nodes int }
	return json.Unmarshal([]byte(output), &backup) == nil && backup.Nodes > f.n
}

func hasFile(name string) func(*fixture, string) bool {
	return func(f *fixture, _ string) bool { return errorOf(os.Stat(f.file(name))) == nil }
}

// isRestored needs a new session, because a restore ends all others.
func isRestored(f *fixture, _ string) bool { return namesAll(f, cli("ls -R /t")(f)) }
