//go:build full

package takeover

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/takeover"
)

const (
	last         = takeover.Zxid(0x500000010)
	pingInterval = time.Second // ping interval of ZooKeeper's leader
	three        = "server.1=t1:2888:3888:participant;2181\nserver.2=t2:2888:3888:participant;2181\nserver.3=t3:2888:3888:participant;2181\n"
)

// world simulates both sides: a three-member ZooKeeper led by zk1, and three Troupe servers that follow it. Each test scripts the
// failures. Everything runs in a synctest bubble with virtual time.
type world struct {
	longestSession int64 // milliseconds

	migration
	text         bytes.Buffer
	now          map[string]Presence // state of each ZooKeeper member
	did          []string            // steps performed so far
	fails        map[string]error    // hook errors by step and member, such as "kill zk2:2181"
	noEffect     map[string]bool     // steps that succeed but have no effect
	behind       map[messages.ServerID]bool
	lost         bool // the Troupe servers have lost ZooKeeper's leader
	aboveQuota   string
	observe      bool // the other members are observers
	mute         bool // the leader has stopped sending pings
	theirs       takeover.Zxid
	begun        time.Time
	ended        takeover.Zxid
	taken        map[messages.ServerID]bool
	operatorZxid takeover.Zxid // ZooKeeper's last zxid as specified by the operator
	refuses      int           // number of takeover requests that fail
	reportError  error         // if not nil, report returns this error
	during       func(step Step, k zkMember)
}

func newWorld() *world {
	w := &world{
		now: map[string]Presence{}, fails: map[string]error{}, noEffect: map[string]bool{}, behind: map[messages.ServerID]bool{},
		taken: map[messages.ServerID]bool{}, theirs: last, begun: time.Now(),
	}
	for i := range 3 {
		k := zkMember{ID: messages.ServerID(i + 1), Client: fmt.Sprintf("zk%d:2181", i+1), Peer: fmt.Sprintf("zk%d:2888", i+1), Votes: true}
		w.members = append(w.members, k)
		w.now[k.Client] = Answers
	}
	w.migration = migration{
		troupe: w, signaler: w, probe: w.probeOne, members: w.members, leader: w.members[0], gone: map[string]bool{}, limit: 8 * time.Second,
		out: &w.text,
	}
	w.conf = func(context.Context, string) map[string]int64 { return nil }
	return w
}

func (w *world) kill(hosts ...string) {
	for _, host := range hosts {
		w.now[host+":2181"] = Gone
	}
}

// probeOne simulates probing one ZooKeeper member.
func (w *world) probeOne(ctx context.Context, address string) Sight {
	s := Sight{Client: address, Presence: w.now[address]}
	switch {
	case s.Presence == Silent:
		<-ctx.Done()
		s.Presence = presence(ctx.Err())
	case s.Presence == Answers && address == "zk1:2181":
		s.Mode, s.Zxid = "leader", w.theirs.String()
	case s.Presence == Answers && w.now["zk1:2181"] == Answers:
		s.Mode = "follower"
		if w.observe {
			s.Mode = "observer"
		}
	}
	return s
}

func (w *world) automatic() bool { return true }

func (w *world) release() {}

func (w *world) do(_ context.Context, step Step, members []zkMember) (err error) {
	for _, k := range members {
		what := string(step) + " " + k.Client
		w.did = append(w.did, what)
		if w.during != nil {
			w.during(step, k)
		}
		if w.fails[what] != nil {
			err = w.fails[what]
			continue
		}
		if !w.noEffect[what] && w.now[k.Client] != Gone {
			w.now[k.Client] = map[Step]Presence{Freeze: Silent, Thaw: Answers, Kill: Gone}[step]
		}
	}
	return err
}

// report returns the states of the three Troupe servers.
func (w *world) report(context.Context) (*takeover.Report, error) {
	if w.reportError != nil {
		return nil, w.reportError
	}
	r := &takeover.Report{Membership: three + "version=0"}
	for id := messages.ServerID(1); id <= 3; id++ {
		f := &takeover.Following{Phase: zookeeper.PhaseFollowing, Leader: "zk1:2888", Epoch: 5, Zxid: last, Proposed: last}
		if !w.mute {
			f.Quiet = 100 + int(time.Since(w.begun)/pingInterval)
		}
		if w.behind[id] {
			f.Zxid, f.Behind, f.Quiet = last-5, 5, 0
		}
		if w.lost || w.now["zk1:2181"] != Answers {
			f.Phase, f.Leader, f.Quiet, f.Reason = zookeeper.PhaseLooking, "", 0, "no leader"
		}
		s := &takeover.State{State: "observer", Following: f, Ended: w.ended, AboveQuota: w.aboveQuota, TickMs: 2000, SyncLimit: 5}
		s.MinSessionMs = 4000
		s.MaxSessionMs = 40000
		s.LongestSessionMs = w.longestSession
		if w.taken[id] {
			f.Phase, s.State, s.Leader = zookeeper.PhaseTakenOver, "follower", 0
			if len(w.taken) > 1 {
				s.Leader = 3
			}
		}
		r.Members = append(r.Members, takeover.Member{ID: id, Votes: true, Client: fmt.Sprintf("t%d:2181", id), State: s})
	}
	return r, nil
}

func (w *world) step(ctx context.Context, step string, at takeover.Zxid) (*takeover.Report, error) {
	w.did = append(w.did, step)
	switch {
	case step == takeover.StepFinish && w.refuses > 0:
		w.refuses--
		return nil, errors.New("ZooKeeper still has a leader")
	case step == takeover.StepFinish:
		for id := messages.ServerID(1); id <= 3; id++ {
			w.taken[id] = true
		}
	default:
		w.ended = at
	}
	return w.report(ctx)
}

// serves reports whether ZooKeeper can commit writes.
func (w *world) serves() bool {
	n := 0
	for _, p := range w.now {
		if p == Answers {
			n++
		}
	}
	return n >= 2
}

// run performs the steps that change state.
func (w *world) run(ctx context.Context) error {
	at, err := w.shutDownZooKeeper(ctx)
	if err == nil {
		_, err = w.finish(ctx, at)
	}
	return err
}

// TestMissingMember checks that a member that is not running is neither frozen nor killed.
func TestMissingMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.now["zk2:2181"] = Gone
		l, err := w.migration.check(t.Context(), all, 0)
		if err == nil {
			err = w.run(t.Context())
		}
		const want = "freeze zk3:2181, ended, kill zk1:2181, kill zk3:2181, finish"
		if got := strings.Join(w.did, ", "); err != nil || got != want || l.Stage != Ready {
			t.Errorf("it did %s: %v", got, err)
		}
	})
}

func TestTakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.refuses = 2 // the Troupe servers need time to detect that the leader is gone
		if err := w.run(t.Context()); err != nil {
			t.Fatal(err)
		}
		const want = "freeze zk2:2181, freeze zk3:2181, ended, kill zk1:2181, kill zk2:2181, kill zk3:2181, finish, finish, finish"
		if got := strings.Join(w.did, ", "); got != want {
			t.Errorf("it did %s\nwant   %s", got, want)
		}
		if waited := w.waited(); waited < quietPings*pingInterval-fastProbeTimeout || waited > 3*time.Second {
			t.Errorf("clients waited %v:\n%s", waited, &w.text)
		}
	})
}

// TestFreezeTakesEffectLate checks that a follower may still respond when the hook has returned, and that only later pings count.
func TestFreezeTakesEffectLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		// The first ping arrives after a probe that timed out, and before one to which the follower responds.
		w.begun = w.begun.Add(fastProbeTimeout - pingInterval)
		began, responded := time.Now(), false
		w.probe = func(ctx context.Context, address string) Sight {
			if since := time.Since(began); address == "zk3:2181" && since > fastProbeTimeout && since < freezeDelay {
				responded = true
				return Sight{Client: address, Presence: Answers}
			}
			return w.probeOne(ctx, address)
		}
		if err := w.run(t.Context()); err != nil || !responded {
			t.Fatalf("got %v, and the follower responded: %v\n%s", err, responded, &w.text)
		}
		if pings := time.Since(w.begun) / pingInterval; pings != 1+quietPings {
			t.Errorf("the takeover finished after %d pings, want %d:\n%s", pings, 1+quietPings, &w.text)
		}
	})
}

// TestUndone checks that after any failure while ZooKeeper has a majority, ZooKeeper resumes, Troupe does not take over, and the error
// gives the cause.
func TestUndone(t *testing.T) {
	for name, c := range map[string]struct {
		script func(w *world)
		says   string
		within time.Duration // limit on how long clients are blocked; 0 for the usual limit
	}{
		"a follower can't be frozen": {func(w *world) { w.fails["freeze zk3:2181"] = errors.New("no route") }, "no route", 0},
		"the hook has no effect":     {func(w *world) { w.noEffect["freeze zk3:2181"] = true }, "zk3:2181 is not frozen", 2 * time.Second},
		"the hook has no effect and Troupe's report fails": {
			func(w *world) { w.noEffect["freeze zk3:2181"], w.reportError = true, errors.New("overloaded") },
			"zk3:2181 is not frozen", 2 * time.Second,
		},
		"the leader is lost before the pings": {
			func(w *world) { w.during = func(Step, zkMember) { w.lost = true } }, "lost ZooKeeper's leader", time.Second,
		},
		"no pings come":           {func(w *world) { w.mute = true }, errTooLong.Error(), 9 * time.Second},
		"too few have everything": {func(w *world) { w.behind[1], w.behind[2] = true, true }, errTooLong.Error(), 9 * time.Second},
		"another ZooKeeper":       {func(w *world) { w.theirs = last + 7 }, "ZooKeeper's leader is at zxid 0x500000017", 9 * time.Second},
		"the leader can't be killed": {
			func(w *world) { w.fails["kill zk1:2181"] = errors.New("not permitted") }, "not permitted", 0,
		},
		"the leader survives": {func(w *world) { w.noEffect["kill zk1:2181"] = true }, "zk1:2181 is still responding", 9 * time.Second},
		"the followers survive their leader": {func(w *world) {
			w.fails["kill zk2:2181"], w.fails["kill zk3:2181"] = errors.New("not permitted"), errors.New("not permitted")
		}, "not permitted", 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld()
				c.script(w)
				err := w.run(t.Context())
				if err == nil || !strings.Contains(err.Error(), c.says) || !strings.Contains(err.Error(), "Nothing has changed") {
					t.Errorf("it says %v", err)
				}
				if !w.serves() || w.ended != 0 || slices.Contains(w.did, takeover.StepFinish) {
					t.Errorf("ZooKeeper is %v after %v", w.now, w.did)
				}
				if waited := w.waited(); c.within != 0 && waited > c.within {
					t.Errorf("clients waited %v:\n%s", waited, &w.text)
				}
			})
		})
	}
}

// TestInterrupted presses Ctrl-C in each step.
func TestInterrupted(t *testing.T) {
	for _, at := range []string{"freeze zk3:2181", "kill zk1:2181"} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld()
			ctx, cancel := context.WithCancel(t.Context())
			w.during = func(step Step, k zkMember) {
				if string(step)+" "+k.Client == at {
					cancel()
				}
			}
			if err := w.run(ctx); !errors.Is(err, errInterrupted) || !w.serves() || slices.Contains(w.did, takeover.StepFinish) {
				t.Errorf("interrupted at %s: %v, ZooKeeper is %v", at, err, w.now)
			}
		})
	}
}

// TestMajorityIsGone checks that once ZooKeeper has lost its majority, Troupe takes over despite failures and interrupts.
func TestMajorityIsGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.fails["kill zk3:2181"] = errors.New("no route")
		ctx, cancel := context.WithCancel(t.Context())
		w.during = func(_ Step, k zkMember) {
			if w.now["zk2:2181"] == Gone {
				cancel()
			}
		}
		if err := w.run(ctx); err != nil || len(w.taken) != 3 || !strings.Contains(w.text.String(), "kill them later") {
			t.Errorf("%v:\n%s", err, &w.text)
		}
	})
}

// TestThawIsTriedAgain checks that thawing is retried, because leaving ZooKeeper frozen is the worst outcome.
func TestThawIsTriedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.mute = true
		w.fails["thaw zk2:2181"] = errors.New("no route")
		w.during = func(Step, zkMember) {
			if time.Since(w.begun) >= 30*time.Second {
				delete(w.fails, "thaw zk2:2181")
			}
		}
		if err := w.run(t.Context()); err == nil || !w.serves() || !strings.Contains(err.Error(), "Nothing has changed") {
			t.Errorf("%v: ZooKeeper is %v", err, w.now)
		}
		w = newWorld()
		w.mute = true
		w.fails["thaw zk2:2181"] = errors.New("no route")
		if err := w.run(t.Context()); err == nil || !strings.Contains(err.Error(), "on zk2: sudo fuser -k -CONT 2181/tcp") {
			t.Errorf("%v", err)
		}
		if thaws := strings.Count(strings.Join(w.did, ","), "thaw zk2"); thaws > 20 {
			t.Errorf("the hook was called %d times to thaw one member", thaws)
		}
	})
}

// TestHookThatNeverWorks checks that no member needs thawing if the hook froze none.
func TestHookThatNeverWorks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		for _, what := range []string{"freeze zk2:2181", "freeze zk3:2181", "thaw zk2:2181", "thaw zk3:2181"} {
			w.fails[what] = errors.New("ssh: not found")
		}
		if err := w.run(t.Context()); err == nil || !strings.Contains(err.Error(), "Nothing has changed") || len(w.did) > 5 {
			t.Errorf("%v, after %v", err, w.did)
		}
	})
}

// TestRestartedZooKeeper checks that a restart of ZooKeeper by a supervisor is reported.
func TestRestartedZooKeeper(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		if err := w.run(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := w.checkStaysDown(t.Context()); err != nil {
			t.Errorf("it stays gone: %v", err)
		}
		restart := time.Now().Add(time.Second)
		w.probe = func(ctx context.Context, address string) Sight {
			if address == "zk2:2181" && !time.Now().Before(restart) {
				return Sight{Client: address, Presence: Answers}
			}
			return w.probeOne(ctx, address)
		}
		if err := w.checkStaysDown(t.Context()); err == nil || !strings.Contains(err.Error(), "zk2:2181 is still responding") {
			t.Errorf("it runs again: %v", err)
		}
	})
}
