package status

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/status"
)

// runStatus runs troupe status and returns its exit code and output.
func runStatus(t *testing.T, args ...string) (code int, out, errOut string) {
	t.Helper()
	cmd := New()
	var stdout, stderr bytes.Buffer
	cmd.SetOut(&stdout)
	cmd.SetErr(&stderr)
	cmd.SetArgs(args)
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	if err := cmd.ExecuteContext(t.Context()); err != nil {
		var exit operate.ExitCode
		if !errors.As(err, &exit) {
			t.Fatal(err)
		}
		code = int(exit)
	}
	return code, stdout.String(), stderr.String()
}

// embed starts servers and waits until their status is ok. The wait is needed because a leader publishes its phase only periodically,
// so its status can lag behind its actual state.
func embed(t *testing.T, servers int) *server.Embedded {
	t.Helper()
	e, err := server.Embed(t.Context(), server.EmbedOptions{Servers: servers})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	for deadline := time.Now().Add(time.Minute); ; {
		code, out, errOut := runStatus(t, "--admin", e.Server(1).AdminAddress())
		if code == 0 {
			return e
		}
		if time.Now().After(deadline) {
			t.Fatalf("exit code %d, %s%s", code, out, errOut)
		}
	}
}

func TestStandaloneServer(t *testing.T) {
	admin := embed(t, 1).Server(1).AdminAddress()
	code, out, _ := runStatus(t, "--admin", admin)
	if code != 0 || !strings.HasPrefix(out, "ok: standalone server, serving clients\n") {
		t.Errorf("exit code %d, %s", code, out)
	}
	code, out, _ = runStatus(t, "--admin", admin, "--json")
	var r status.Report
	if err := json.Unmarshal([]byte(out), &r); err != nil || code != 0 || r.Verdict != status.OK {
		t.Errorf("exit code %d, %v, %s", code, err, out)
	}
}

// TestWatchInAPipe stops a member while the output goes to a pipe, and expects one line per change.
func TestWatchInAPipe(t *testing.T) {
	e := embed(t, 3)
	gone := e.Leader()%3 + 1
	admin := e.Server(e.Leader()).AdminAddress()
	reader, writer := io.Pipe()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	cmd := New()
	cmd.SetOut(writer)
	cmd.SetArgs([]string{"--admin", admin, "--watch", "--every", "10ms"})
	ended := make(chan error, 1)
	go func() {
		ended <- cmd.ExecuteContext(ctx)
		writer.Close()
	}()
	lines := bufio.NewScanner(reader)
	await := func(what string) {
		t.Helper()
		for lines.Scan() {
			if strings.Contains(lines.Text(), what) {
				return
			}
		}
		t.Fatalf("no line has %q", what)
	}
	await(" ok: ")
	e.StopServer(gone)
	await("2 of 3 voters in sync; one_more_loss")
	if code, out, _ := runStatus(t, "--admin", admin); code != 1 || !strings.HasPrefix(out, "degraded: one more failure would stop writes") ||
		!strings.Contains(out, "--admin "+admin) {
		t.Errorf("exit code %d, %s", code, out)
	}
	stop()
	go func() { _, _ = io.Copy(io.Discard, reader) }()
	if err := <-ended; err != nil {
		t.Errorf("the watch ends with %v", err)
	}
}

// TestNoMemberResponds queries an address where nothing is listening.
func TestNoMemberResponds(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	free := l.Addr().String()
	l.Close()
	code, out, errOut := runStatus(t, "--admin", free)
	if code != 2 || out != "" || !strings.Contains(errOut, free) || !strings.Contains(errOut, "next: ") {
		t.Errorf("exit code %d, %s%s", code, out, errOut)
	}
}
