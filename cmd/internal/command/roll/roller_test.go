package roll

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/feature/probes"
	"github.com/troupekeeper/troupe/server/feature/status"
)

// fakeMembers is an ensemble whose members restart immediately. It records the operations performed on it.
type fakeMembers struct {
	refusedMoves int // number of leadership transfers that fail
	now          probes.Plan
	did          []string
	during       func()  // called during each restart
	beforePlan   func()  // called before each plan is returned
	refusals     []error // the results of the next requests to restart
}

func newFake(n int) *fakeMembers {
	f := &fakeMembers{now: probes.Plan{Leader: 1}}
	for id := n; id > 0; id-- { // the leader is last
		f.now.Members = append(f.now.Members, probes.Planned{
			Member: probes.Member{ID: messages.ServerID(id), InStep: true, SafeToStop: n > 2, Reason: "needed"}, Ready: true, StartedMs: 1,
			Host: fmt.Sprint("zk", id),
		})
	}
	return f
}

func (f *fakeMembers) plan(context.Context) (*probes.Plan, error) {
	if f.beforePlan != nil {
		f.beforePlan()
	}
	p := f.now
	p.Members = slices.Clone(p.Members)
	return &p, nil
}

func (f *fakeMembers) restart(_ context.Context, id messages.ServerID, force bool) error {
	if len(f.refusals) > 0 {
		err := f.refusals[0]
		f.refusals = f.refusals[1:]
		return err
	}
	f.did = append(f.did, fmt.Sprintf("restart %d %v", id, force))
	if f.during != nil {
		f.during()
	}
	f.began(id)
	return nil
}

func (f *fakeMembers) began(id messages.ServerID) {
	for i := range f.now.Members {
		if f.now.Members[i].ID == id {
			f.now.Members[i].StartedMs++
		}
	}
}

func (f *fakeMembers) moveLeader(_ context.Context, to messages.ServerID) error {
	f.did = append(f.did, "move")
	if f.refusedMoves > 0 {
		f.refusedMoves--
		return errors.New("leadership transfer failed")
	}
	f.now.Leader = cmp.Or(to, 2)
	return nil
}

func (f *fakeMembers) stages(context.Context, messages.ServerID) []status.Stage {
	return []status.Stage{{ID: "rule", LastError: "no such file"}}
}

func (f *fakeMembers) roll(ctx context.Context, change func(r *roller)) (string, error) {
	var out bytes.Buffer
	r := &roller{ensemble: f, wait: time.Hour, now: time.Now, out: &out, waits: &out}
	if change != nil {
		change(r)
	}
	plan, _ := f.plan(ctx)
	_, err := r.roll(ctx, plan)
	return out.String(), err
}

func TestRollOrder(t *testing.T) {
	f := newFake(3)
	const want = "restart 3 false, restart 2 false, move, restart 1 false"
	if out, err := f.roll(t.Context(), nil); err != nil || strings.Join(f.did, ", ") != want {
		t.Errorf("%v, %q, %v", f.did, out, err)
	}
}

func TestRollRepeatsOnlyARestartThatWasNotSafe(t *testing.T) {
	unsafe := errcode.NotSafeToStop.Mark(errors.New("server 1 is lagging"))
	for name, c := range map[string]struct {
		refusals []error
		restarts bool
	}{
		"briefly unsafe":        {[]error{unsafe, unsafe}, true},
		"permanently unsafe":    {[]error{unsafe, unsafe, unsafe}, false},
		"invalid configuration": {[]error{errors.New("invalid zoo.cfg")}, false},
	} {
		f := newFake(3)
		f.refusals = c.refusals
		if _, err := f.roll(t.Context(), nil); (err == nil) != c.restarts || (len(f.did) > 0) != c.restarts {
			t.Errorf("%s: %v, %v", name, f.did, err)
		}
	}
}

// TestRollSmallEnsembles checks that --force is required if stopping any member would lose the quorum, but not for a standalone server.
func TestRollSmallEnsembles(t *testing.T) {
	f := newFake(2)
	if out, err := f.roll(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "--force") || len(f.did) > 0 {
		t.Errorf("two servers: %v, %q, %v", f.did, out, err)
	}
	if out, err := f.roll(t.Context(), func(r *roller) { r.force = true }); err != nil || len(f.did) != 3 {
		t.Errorf("two servers with --force: %v, %q, %v", f.did, out, err)
	}
	f = newFake(1)
	if out, err := f.roll(t.Context(), nil); err != nil || strings.Join(f.did, ", ") != "restart 1 true" {
		t.Errorf("one server: %v, %q, %v", f.did, out, err)
	}
}

// TestRollInterrupted checks that after an interrupt the current member comes back and no other member restarts.
func TestRollInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	f := newFake(3)
	f.during = cancel
	out, err := f.roll(ctx, nil)
	if !errors.Is(err, operate.Interrupted) || len(f.did) != 1 || !strings.Contains(out, "server 3 is back in sync") ||
		!strings.HasSuffix(out, "interrupted: 1 of 3 servers were restarted\n") {
		t.Errorf("%v, %q, %v", f.did, out, err)
	}
}

func TestRollInterruptedAfterTheTransferKeepsTheOldLeaderRunning(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	f := newFake(3)
	f.beforePlan = func() {
		if f.now.Leader != 1 {
			cancel()
		}
	}
	if _, err := f.roll(ctx, nil); !errors.Is(err, operate.Interrupted) || f.did[len(f.did)-1] != "move" {
		t.Errorf("%v, %v", f.did, err)
	}
}

// TestRollMissing checks that a member that is down cannot restart itself, but that a hook can start it.
func TestRollMissing(t *testing.T) {
	f := newFake(3)
	lost := &f.now.Members[0]
	lost.Ready, lost.InStep, lost.StartedMs, lost.NotReady = false, false, 0, "connection refused"
	const want = "(connection refused): start it manually"
	if out, err := f.roll(t.Context(), nil); err == nil || !strings.Contains(err.Error(), want) || len(f.did) > 0 {
		t.Errorf("%v, %q, %v", f.did, out, err)
	}
	file := filepath.Join(t.TempDir(), "ran")
	f.beforePlan = func() {
		if _, err := os.Stat(file); err == nil {
			lost.Ready, lost.InStep, lost.StartedMs = true, true, 5
		}
	}
	out, err := f.roll(t.Context(), func(r *roller) {
		r.hook = fmt.Sprintf(`echo "$MEMBER_ID $MEMBER_HOST" >>%s; test "$MEMBER_ID" = 3`, file)
	})
	ran, _ := os.ReadFile(file)
	if err == nil || !strings.Contains(err.Error(), "--hook failed for server 2: exit status 1") || string(ran) != "3 zk3\n2 zk2\n" {
		t.Errorf("%q, %q, %v", ran, out, err)
	}
}

// TestRollVerifies checks that a rolling restart succeeds only if every member has restarted and is still present.
func TestRollVerifies(t *testing.T) {
	for name, c := range map[string]struct {
		hook, want string
		after      int // number of restarts before the change
		change     func(f *fakeMembers)
	}{
		"a hook that does nothing": {hook: "true", want: "it has not restarted", change: func(*fakeMembers) {}},
		"removed while it restarts": {want: "no longer lists it", after: 1, change: func(f *fakeMembers) {
			f.now.Members = slices.DeleteFunc(f.now.Members, func(m probes.Planned) bool { return m.ID == 3 })
		}},
		"lost after its restart": {want: "server 3 was restarted, but is now unreachable", after: 3, change: func(f *fakeMembers) {
			f.now.Members[0].StartedMs = 0
		}},
	} {
		t.Run(name, func(t *testing.T) {
			f, restarts, now := newFake(3), 0, time.Time{}
			f.during = func() { restarts++ }
			f.beforePlan = func() {
				if now = now.Add(time.Minute); restarts >= c.after {
					c.change(f)
				}
			}
			out, err := f.roll(t.Context(), func(r *roller) { r.hook, r.now = c.hook, func() time.Time { return now } })
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%q, %v", out, err)
			}
			if _, reason, _ := strings.Cut(out, "still waiting: "); !strings.Contains(reason, c.want) {
				t.Errorf("the reason was not reported during the wait: %q", out)
			}
		})
	}
}

func TestRestoreLeader(t *testing.T) {
	for id, want := range map[messages.ServerID]string{0: "", 1: "", 3: "move"} {
		f := newFake(3)
		r := &roller{ensemble: f, wait: time.Hour, now: time.Now, out: &bytes.Buffer{}}
		if err := r.restoreLeader(t.Context(), id); err != nil || strings.Join(f.did, ", ") != want || f.now.Leader != cmp.Or(id, 1) {
			t.Errorf("server %d: %v, the leader is %d, %v", id, f.did, f.now.Leader, err)
		}
	}
}

// leader.prefer is suspended only while the plan is being requested, so a slow hook must not interrupt the requests.
func TestRollRequestsThePlanWhileTheHookRuns(t *testing.T) {
	f := newFake(3)
	file := filepath.Join(t.TempDir(), "requested")
	f.beforePlan = func() { _ = os.WriteFile(file, nil, 0o600) }
	hook := fmt.Sprintf("for i in $(seq 3000); do test -e '%s' && exit; sleep 0.01; done; exit 1", file)
	r := &roller{ensemble: f, hook: hook, hookInterval: time.Millisecond, out: &bytes.Buffer{}}
	if err := r.startRestart(t.Context(), f.now.Members[0]); err != nil {
		t.Error(err)
	}
}
