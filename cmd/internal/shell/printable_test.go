//go:build full

package shell

import (
	"context"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
)

// TestUntrustedTextOnTerminal checks that node contents are escaped on a terminal but unchanged in a pipe, and that a path is never
// split across lines. The script starts with a byte order mark, as files from Windows editors do.
func TestUntrustedTextOnTerminal(t *testing.T) {
	addr := cmdtest.StartServer(t)
	script := "\ufeffcreate /a\u202e\u2028b 'user\x1b[2K\u009b1Aok\r\x07'\n" + "get /a\u202e\u2028b\n" + "ls -R /a\u202e\u2028b\n" +
		"ls -w /\n" + "get /nothing\u202e\n" + "delete /a\u202e\u2028b\n"
	for _, c := range []struct {
		terminal bool
		want     []string
	}{
		{true, []string{
			`Created /a\u202e\u2028b`, `user\x1b[2K\u009b1Aok\r\x07`, `/a\u202e\u2028b`, `[a\u202e\u2028b, zookeeper]`,
			`stdin:5: Node does not exist: /nothing\u202e`,
		}},
		{false, []string{
			"Created /a\u202e\\u2028b", "user\x1b[2K\u009b1Aok\r\x07", "/a\u202e\\u2028b", "[a\u202e\\u2028b, zookeeper]",
			"stdin:5: Node does not exist: /nothing\u202e",
		}},
	} {
		out := &cmdtest.Output{}
		s := New(Options{Servers: addr, Out: out, Err: out, Terminal: c.terminal, OutTerminal: c.terminal})
		s.Script(context.Background(), strings.NewReader(script))
		if got := out.Take(); !strings.HasPrefix(got, strings.Join(c.want, "\n")+"\n") {
			t.Errorf("terminal %v:\n%q\nwant\n%q", c.terminal, got, strings.Join(c.want, "\n"))
		}
	}
}

// TestLostOutputIsAnError checks that a command fails if its output cannot be written, for example to a full disk.
func TestLostOutputIsAnError(t *testing.T) {
	var complaints strings.Builder
	s := New(Options{Servers: cmdtest.StartServer(t), Out: fullDisk{}, Err: &complaints})
	if code := s.OneShot(context.Background(), []string{"ls", "/"}); code != 1 || !strings.Contains(complaints.String(), "no space") {
		t.Errorf("exit code %d: %s", code, complaints.String())
	}
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }
