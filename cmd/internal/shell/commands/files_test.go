//go:build full

package commands

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestImportFromPipe checks that import -delete uses the whole contents of a pipe, and changes nothing if they are incomplete.
func TestImportFromPipe(t *testing.T) {
	h, fifo := newCLIHarness(t), filepath.Join(t.TempDir(), "fifo")
	h.expect("create /a", "")
	h.expect("create /a/b", "")
	h.expect("export /a /dev/stdout", `{"nodes":2}`)
	plain := []byte(h.out.String())
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	_, err := w.Write(plain)
	if err := errors.Join(err, w.Close(), syscall.Mkfifo(fifo, 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		input []byte
		want  string
	}{{plain, "nothing to do"}, {zipped.Bytes(), "nothing to do"}, {nil, "is empty"}, {zipped.Bytes()[:zipped.Len()-1], "is truncated"}} {
		written := make(chan error)
		go func() { written <- os.WriteFile(fifo, c.input, 0o600) }()
		h.expect("import -overwrite -delete "+fifo+" /a", c.want)
		h.expect("ls /a", "[b]")
		if err := <-written; err != nil {
			t.Fatal(err)
		}
	}
	h.expect("delete -r -export "+fifo+" /a", "not a pipe")
}

func TestOnlyCopyIsNotReplaced(t *testing.T) {
	h, dir := newCLIHarness(t), t.TempDir()
	nightly, undo := filepath.Join(dir, "nightly"), filepath.Join(dir, "undo")
	for _, command := range []string{"create /a", "create /a/b", "create /other", "export /a " + nightly} {
		h.expect(command, "")
	}
	h.expect("export /a "+nightly, "replaced the existing file")
	h.expect("export /other "+nightly, "is an export of /a;")
	h.expect("create /a/secret x world:anyone:cdwa", "")
	h.expect("export /a "+nightly, "the new export is incomplete")
	h.expect("delete /a/secret", "")

	h.expect("delete -r -export "+undo+" /a", "2 nodes deleted")
	h.expect("create /a", "")
	h.expect("delete -r -export "+undo+" /a", "may be the only copy")
	h.expect("export /a "+undo, "is write-protected")
	h.expect("export /a "+nightly, "has since been deleted")
	h.expect("import -dry-run "+nightly+" /a", "/a/b")
	h.expect("import "+undo+" /a", "1 added")
	h.expect("export -overwrite /other "+nightly, "replaced the existing file")
}

func TestIncompleteExports(t *testing.T) {
	h := newCLIHarness(t)
	dir := t.TempDir()
	h.expect("create /a", "")
	h.expect("export /a "+dir+"/a.age", "ends in .age")
	h.expect("delete -r -export "+dir+"/a.age /a", "ends in .age")

	h.expect("create /a/secret x world:anyone:cdwa", "")
	h.expect("export /a "+dir+"/part", "error: 1 node could not be read")
	h.expect("import "+dir+"/part /b", "error: Nothing was changed")
	h.expect("import -f "+dir+"/part /b", "1 added")

	h.expect("create /masked x world:anyone:r,digest:ann:hash:cdrwa", "")
	h.expect("export /masked "+dir+"/masked", "error: 1 node is exported without password hashes")
	h.expect("delete -r -export "+dir+"/undo /masked", "error: Nothing was deleted")
	h.expect("delete -r -f -export "+dir+"/undo /masked", "1 node deleted")
}

func TestImportRefusesAWrongNodeCount(t *testing.T) {
	h := newCLIHarness(t)
	expect := func(command, want string) {
		t.Helper()
		h.env.In = strings.NewReader(`{"format":"troupe-export/1"}` + "\n" + `{"path":"."}` + "\n" + `{"nodes":2}`)
		h.expect(command, want)
	}
	h.env.Confirm = nil
	expect("import - /a", "Pass -f")
	expect("import -f - /a", "1 added")
	h.env.Confirm = func(string) bool { return false }
	expect("import - /b", "error: ")
	h.env.Confirm = func(string) bool { return true }
	expect("import -dry-run - /b", "Pass -f")
	expect("import -f -delete - /b", "error: ")
	expect("import - /b", "1 added")
}

func TestTTLAcceptsAUnit(t *testing.T) {
	a, err := createCommand().Parse([]Word{{Text: "-t"}, {Text: "7d"}, {Text: "/a"}})
	if err != nil {
		t.Fatal(err)
	}
	if o, err := createOptions(a); err != nil || o.TTL != 7*24*time.Hour {
		t.Errorf("got %v, %v", o.TTL, err)
	}
}

func TestImportFindsAValueAboveTheLimit(t *testing.T) {
	for _, limit := range []int{5000, 1048575, 2 << 20} {
		h := &cliHarness{t: t}
		c, err := client.Connect(t.Context(), client.Options{
			Servers: []string{servertest.Standalone(t, fmt.Sprint("jute.maxbuffer=", limit)).Address()},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		h.env = &Env{Client: c, Out: &h.out}
		expect := func(options string, size int, want string) {
			t.Helper()
			h.env.In = strings.NewReader(fmt.Sprintf("{\"format\":\"troupe-export/1\"}\n{\"path\":\".\"}\n{\"path\":\"big\",\"data\":%q}\n"+
				`{"nodes":2}`, strings.Repeat("x", size)))
			h.expect("import "+options+" - /a", want)
		}
		const refused = "error: Nothing was changed: /a/big needs a request of"
		expect("-dry-run", limit-20, refused)
		expect("", limit+1, refused)
		expect("-dry-run", limit-200, "2 added")
		expect("", limit-200, "2 added")
		expect("-dry-run", limit+1, refused)
		expect("-skip", limit+1, "nothing to do")
		expect("-overwrite", limit+1, refused)
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestQuotaCommandsFinishInterruptedWork(t *testing.T) {
	h := newCLIHarness(t)
	h.expect("create /a", "")
	h.expect("setquota -N 5 /a", "")
	for _, node := range []string{statsNode("/a"), limitsNode("/a")} {
		h.expect("delete "+node, "")
		h.expect("setquota -N 5 /a", "")
		h.expect("listquota /a", "Output stat for /a count=1,")
	}
}
