//go:build full

package status

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

// awaitStatus repeats the command until it exits with the given code, and returns its output.
func awaitStatus(t *testing.T, want int, args ...string) string {
	t.Helper()
	var r cmdtest.Result
	servertest.Await(t, fmt.Sprintf("status %v exits with %d", args, want), func() error {
		if r = cmdtest.Run(t, New(), args...); r.Code != want || r.Err != nil && !errors.As(r.Err, new(operate.ExitCode)) {
			return errors.New(r.String())
		}
		return nil
	})
	return r.Output
}

// startHealthy starts servers and waits until their status is ok. The wait is needed because a leader publishes its phase only
// periodically, so its status can lag behind its actual state.
func startHealthy(t *testing.T, servers int) *servertest.Ensemble {
	t.Helper()
	e := servertest.Start(t, servertest.Options{Voters: servers})
	awaitStatus(t, 0, "--admin", e.Members[0].AdminAddress())
	return e
}

func TestStandaloneServer(t *testing.T) {
	t.Parallel()
	admin := startHealthy(t, 1).Members[0].AdminAddress()
	r := cmdtest.Run(t, New(), "--admin", admin)
	if r.Code != 0 || !strings.HasPrefix(r.Stdout, "ok: standalone server, serving clients\n") {
		t.Error(r)
	}
	r = cmdtest.Run(t, New(), "--admin", admin, "--json")
	var report status.Report
	if err := json.Unmarshal([]byte(r.Stdout), &report); err != nil || r.Code != 0 || report.Verdict != status.OK {
		t.Error(err, r)
	}
}

// TestWatchInAPipe stops a member while the output goes to a pipe, and expects one line per change.
func TestWatchInAPipe(t *testing.T) {
	t.Parallel()
	e := startHealthy(t, 3)
	admin := e.Leader().AdminAddress()
	watch, stop := cmdtest.Go(t, New(), "--admin", admin, "--watch", "--every", "10ms")
	watch.AwaitMatch(t, " ok: .*\n")
	e.Follower().Stop()
	watch.AwaitMatch(t, "2 of 3 voters in sync; one_more_loss.*\n")
	r := cmdtest.Run(t, New(), "--admin", admin)
	if r.Code != 1 || !strings.HasPrefix(r.Stdout, "degraded: one more failure would stop writes") ||
		!strings.Contains(r.Stdout, "--admin "+admin) {
		t.Error(r)
	}
	if r := stop(); r.Err != nil {
		t.Errorf("the watch ends with %v", r)
	}
}

// TestNoMemberResponds queries an address where nothing is listening.
func TestNoMemberResponds(t *testing.T) {
	t.Parallel()
	free := servertest.New(t, servertest.Options{}).Members[0].AdminAddress()
	r := cmdtest.Run(t, New(), "--admin", free)
	if r.Code != 2 || r.Stdout != "" || !strings.Contains(r.Stderr, free) || !strings.Contains(r.Stderr, "next: ") ||
		strings.Contains(r.Stderr, "troupe serve") { // a new server would take the port of a member that is down
		t.Error(r)
	}
}
