//go:build full

package commands

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/client"
)

// cliHarness runs commands and captures their output.
type cliHarness struct {
	t   *testing.T
	env *Env
	out strings.Builder
}

func newCLIHarness(t *testing.T) *cliHarness {
	t.Helper()
	c, err := client.Connect(t.Context(), client.Options{Servers: []string{cmdtest.StartServer(t)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	h := &cliHarness{t: t}
	h.env = &Env{Client: c, Out: &h.out, Warn: func(text string) { fmt.Fprintln(&h.out, text) }}
	return h
}

// expect runs a command and checks that its output or error contains want.
func (h *cliHarness) expect(command, want string) {
	h.t.Helper()
	h.out.Reset()
	err := run(h.t.Context(), h.env, command)
	got := h.out.String()
	if err != nil {
		got += "error: " + Explain(err)
	}
	if !strings.Contains(got, want) || want == "" && err != nil {
		h.t.Fatalf("%s:\n%s\nwant %q", command, got, want)
	}
}

// TestExportAndImport restores deleted nodes from a file and from a pipe, and checks the handling of nodes that differ.
func TestExportAndImport(t *testing.T) {
	h, file := newCLIHarness(t), filepath.Join(t.TempDir(), "a.jsonl")
	for _, command := range []string{"create /a one", "create /a/b two", "create /a/secret three world:anyone:cdwa", "create /ab"} {
		h.expect(command, "Created")
	}
	h.expect("export /a "+file, "error: 1 node could not be read")
	h.expect("delete -r -export "+file+"2 /a", "error: Nothing was deleted: 1 node cannot be read")
	h.expect("setAcl /a/secret world:anyone:cdrwa", "")
	h.expect("import -overwrite -delete "+file+" /a", "some nodes could not be read during the export")
	h.expect("get /a/secret", "three")
	file += "2"
	h.expect("delete -r -export "+file+" /a", "3 nodes deleted")
	h.expect("import "+file+" /a", "3 added")
	h.expect("set /a/b new", "")
	h.expect("import "+file+" /a", "error: Nothing was changed: 1 node is already there and differs from the file, for example /a/b")
	h.expect("import -skip "+file+" /a", "nothing to do")
	h.expect("get /a/b", "new")
	h.expect("create /a/more", "")
	h.expect("import -overwrite -delete "+file+" /a", "1 changed, 1 deleted")
	h.expect("get /a/b", "two")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	h.env.In = strings.NewReader(string(text))
	h.expect("import - /ab/a", "3 added")
	cut := text[:len(text)-len("{\"nodes\":3}\n")]
	h.env.In = strings.NewReader(string(cut))
	h.expect("import - /b", "error: standard input: the file is truncated")
	h.expect("export /ab -", `{"path":"a/secret","data":"three"`)
	h.expect("delete -r -export - /ab", "error: -export requires a file name")
	h.expect("ls /ab", "[a]")
}

// TestMoveOntoExistingNodes checks that move deletes nothing if target nodes differ, and does not suggest deleting nodes that existed
// before.
func TestMoveOntoExistingNodes(t *testing.T) {
	h := newCLIHarness(t)
	for _, command := range []string{"create /a", "create /a/x mine", "create /a/y", "create /b", "create /b/x theirs", "create /b/own"} {
		h.expect(command, "Created")
	}
	h.expect("move -skip /a /b", "error: Nothing was moved: 1 node is already at /b and differs from the source, for example /b/x")
	h.expect("ls -R /b", "/b\n/b/own\n/b/x\n")
	h.expect("set /b/x mine", "")
	h.expect("move -skip /a /b", "3 nodes moved")
	h.expect("ls -R /b", "/b\n/b/own\n/b/x\n/b/y\n")
}

// TestConfirmationPrompts checks that the user is prompted about live ephemeral nodes, however few, and that nothing changes without
// confirmation.
func TestConfirmationPrompts(t *testing.T) {
	h := newCLIHarness(t)
	question, answer := "", false
	h.env.Confirm = func(q string) bool {
		question = q
		return answer
	}
	for _, command := range []string{"create /a", "create /a/b", "create /c"} {
		h.expect(command, "Created")
	}
	h.expect("copy /a /copy", "")
	h.expect("delete -r /copy", "2 nodes deleted")
	if question != "" {
		t.Fatalf("asked about two nodes: %s", question)
	}
	h.expect("create -e /a/lock", "")
	h.expect("delete -r /a", "error: Nothing was changed")
	if want := "Delete 3 nodes with 0 B, including 1 live ephemeral of 1 session (/a/lock) at and below /a? (y/N) "; question != want {
		t.Errorf("%s\nwant %s", question, want)
	}
	h.expect("move /a /moved", "error: Nothing was changed")
	if !strings.HasPrefix(question, "Move 2 nodes from /a to /moved, and delete 1 live ephemeral of 1 session (/a/lock)?") {
		t.Error(question)
	}
	h.expect("setAcl -R /a world:anyone:r", "error: Nothing was changed")
	if !strings.Contains(question, "not be able to change this ACL again") {
		t.Error(question)
	}
	h.expect("ls /", "[a, c, zookeeper]")
	answer = true
	h.expect("move /a /moved", "3 nodes moved")
	h.expect("ls -R /moved", "/moved\n/moved/b\n")
}

// TestWatchesBeforeDeleting checks that a dry run queries the admin server for a node's watches, using the server-side path.
func TestWatchesBeforeDeleting(t *testing.T) {
	h := newCLIHarness(t)
	h.expect("create /a", "Created")
	answer := `{"watchers":[],"total":3,"missing":[]}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/watchers" && r.URL.Query().Get("path") == "/a" {
			fmt.Fprint(w, answer)
		}
	}))
	defer server.Close()
	h.expect("delete -r -dry-run /a", "watches are unknown")
	h.env.Admin = server.Listener.Addr().String()
	h.expect("delete -r -dry-run /a", "3 watches on the node itself")
	answer = `{"watchers":[],"total":3,"missing":[{"member":2}]}`
	h.expect("delete -r -dry-run /a", "watches are unknown")
}

func TestScriptsNeedForceForRiskyRecursiveChanges(t *testing.T) {
	h := newCLIHarness(t)
	h.expect("create /a old", "")
	h.expect("setAcl -R /a digest:typo:x:cdrwa", "error: Nothing was changed: you will not be able")
	h.expect("setAcl -R / world:anyone:cdra", "error: Refusing to change the ACL")
	h.expect("set /a new", "")
	export := "{\"format\":\"troupe-export/1\"}\n{\"path\":\".\"}\n{\"path\":\"a\",\"data\":\"other\"}\n{\"nodes\":2}"
	h.env.In = strings.NewReader(export)
	h.expect("import -overwrite - /", "error: Refusing to")
	h.expect("get /a", "new")
	h.env.In = strings.NewReader(export)
	h.expect("import -overwrite -f - /", "changed")
	h.expect("setAcl -R -f / world:anyone:cdra", "error: 1 node is unchanged") // /zookeeper/config is read-only
	h.expect("setAcl -R -f /a digest:other:x:cdrwa", "")
	h.expect("get /a", "error: Insufficient permission")
}
