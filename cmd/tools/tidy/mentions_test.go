package main

import (
	"maps"
	"strings"
	"testing"
)

// withFiles adds pages to a small repository that they can refer to.
func withFiles(pages map[string]string) map[string]string {
	tree := map[string]string{
		".gitignore": "/bin/\ntarget/\n", ".ci/steps/lint": "", "cluster/actor_state.go": "package p\n", "cluster/zab/doc.go": "package p\n",
		"persistence/FORMAT.md": "", "server/config/keys.go": "package p\n", "server/tests/interop/run": "", "server/tests/interop/lib.sh": "",
	}
	maps.Copy(tree, pages)
	return tree
}

var mentionCases = []ruleCase{
	{"stale-name", "Go comments", withFiles(map[string]string{"cluster/a.go": src(
		"// See gone.go.", "package p", "/* First line,", "then zab/gone.go */", "var a int // GONE.md", "// keys.go is in another package.",
	)}), []string{"cluster/a.go:1", "cluster/a.go:4", "cluster/a.go:5", "cluster/a.go:6"}},
	{"stale-name", "valid Go comments, directives and strings", withFiles(map[string]string{"cluster/a.go": src(
		"// See actor_state.go, zab/doc.go and FORMAT.md.", "package p", "//go:generate tool -o made.go", `var a = "// gone.go"`,
	)}), nil},
	{"stale-name", "a code span over two lines, and a code block", withFiles(map[string]string{"README.md": src(
		"`go test", "server/gone` counts messages/s", "```sh", "go run ./cmd/gone", "cat > stage.go", "```", "gone.go",
	)}), []string{"README.md:2", "README.md:4", "README.md:7"}},
	{"stale-name", "the changelog and testdata", withFiles(map[string]string{
		"CHANGELOG.md": "Removed `server/gone.go`.\n", "server/testdata/a.md": "gone.go\n",
	}), nil},
	{"stale-name", "a page at the root may name any file", withFiles(map[string]string{"README.md": "`actor_state.go`, `install.sh`\n"}), nil},
}

func TestStaleNamesAreFound(t *testing.T) {
	for _, text := range []string{
		"`gone.go`", "in gone.go.", "(GONE.md)", "**gone.go**", "|gone.go|", "`gone.go:12`", "GONE.md#part", "[gone.go](config/keys.go)",
		"`actor_state.go`", "`cluster/zab/gone.go`", "`zab/gone.go`", "`config/gone`", "`../cluster/gone.go`", "`../GONE.md`",
		"`server/gone`", "`server/gone/`", "server/tests/interop/gone", "`.ci/steps/gone`", ".ci/gone", "`.github/workflows/gone.yml`",
		"`go test ./server/gone/...`", "`server/gone.Parse`", "`example.com/m/server/gone`", "`gone.sh`",
	} {
		if got := runRule("stale-name", withFiles(map[string]string{"server/DESIGN.md": text})); len(got) != 1 {
			t.Errorf("%s: found %q, want one finding", text, got)
		}
	}
}

func TestValidAndForeignNamesAreAccepted(t *testing.T) {
	for kind, texts := range map[string][]string{
		"existing": {"`keys.go`", "`config/keys.go:12`", "cluster/zab/doc.go.", "`zab/doc.go`", "`../cluster/zab`", "FORMAT.md#log", "`lib.sh`",
			"`server/tests/interop/run`", "`.ci/steps/lint`", "`go test ./server/...`", "`server/config.Config.Parse`",
			"`example.com/m/cluster/zab`"},
		"the user's": {"`zoo.cfg`", "`myid`", "`conf/zoo.cfg`", "`dataDir/troupe`", "`main.go`", "`./stage.go`", "`../mystage`", "`app.py`"},
		"znode":      {"`/server/a`", "/cluster/a.go", "`prod:/server/a`", "`zk1:2181/server/a`"},
		"URL":        {"https://example.com/server/a.go", "<https://example.com/a.md>", "[`commit.go`](https://example.com/commit.go)"},
		"pattern": {"`*.go`", "`*actor*.go`", "`_test.go`", "`.md`", "`config/keys*.go`", "`actor_<role>.go`", "`server/{a,b}.go`",
			"`.ci/steps/NAME`", "`server/internal/…`", "`$DIR/a.go`"},
		"another project's": {"`zkCli.sh`", "`LearnerHandler.java`", "Pebble's `commit.go`", "etcd's server/etcdserver/raft.go",
			"`raft/log.go`", "`golang.org/x/sys`", "`net/http`"},
		"generated":        {"`../bin/troupe`", "`server/tests/interop/target/a.jar`"},
		"prose":            {"read/write", "server/leader", "9 messages/s", "e.g. 0.1.0", "`.Name`", "./..."},
		"left to the link": {"[keys](config/gone.go)"},
	} {
		for _, text := range texts {
			tree := NewTree(withFiles(map[string]string{"go.mod": modFile, "server/DESIGN.md": text}))
			for _, f := range checkMentions(tree, DefaultPolicy()) {
				name, _, _ := strings.Cut(f.Text, " ")
				t.Errorf("%s (%s): %s is reported", text, kind, name)
			}
		}
	}
}
