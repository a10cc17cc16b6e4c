package e2e_test

import (
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
)

// mixedEnsemble has three members. Each test chooses which of them have followZookeeper set.
type mixedEnsemble struct {
	*troupe
	predecessor *predecessor
	boards      [3]*cluster.StatusBoard
}

func newMixedEnsemble(t *testing.T) *mixedEnsemble {
	t.Helper()
	p := startPredecessor(t)
	e := &mixedEnsemble{troupe: newFollowers(t, p, 3), predecessor: p}
	e.options = func(i int, o *server.Options) {
		o.Log = zerolog.Nop() // the conflict is logged as an error
		o.Tune = func(c *cluster.Options) {
			e.boards[i] = c.Board
			p.lead(messages.ServerID(i + 1))(c)
		}
	}
	return e
}

// replace starts a member with an empty disk, with or without followZookeeper.
func (e *mixedEnsemble) replace(i int, follows bool) {
	e.t.Helper()
	e.stop(i)
	e.disks[i], e.configs[i].Follow.Servers = disk.NewMemFS(), nil
	if follows {
		e.configs[i].Follow.Servers = []string{e.predecessor.quorum}
	}
	e.start(i)
}

func (e *mixedEnsemble) awaitPhase(i int, phase zookeeper.Phase) *zookeeper.Status {
	e.t.Helper()
	var s cluster.Status
	eventually(e.t, "the member is in phase "+string(phase), func() bool {
		s = e.boards[i].Status()
		return s.Following != nil && s.Following.Phase == phase
	})
	return s.Following
}

// awaitStopped waits until the first two members serve no clients because of the third.
func (e *mixedEnsemble) awaitStopped() {
	e.t.Helper()
	for i := range 2 {
		if reason := e.awaitPhase(i, zookeeper.PhaseStopped).Reason; !strings.Contains(reason, "set on server 3 but not on this") {
			e.t.Errorf("server %d gives the reason %q", i+1, reason)
		}
		eventually(e.t, "the member stops serving", func() bool { _, serves := e.servers[i].Serving(); return !serves })
	}
}

// Two members without followZookeeper already have a leader and data when the third member starts. They stop serving, and stay stopped
// after a restart during which the third is down. They serve their data again once the third is configured like them.
func TestMembersWithoutFollowZookeeperStopServing(t *testing.T) {
	e, ctx := newMixedEnsemble(t), serveContext(t)
	e.replace(0, false)
	e.replace(1, false)
	e.awaitServing()
	if _, err := e.connect(ctx, 0).Create(ctx, "/own", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	e.replace(2, true)
	e.awaitStopped()

	for i := range 3 {
		e.stop(i)
	}
	e.start(0)
	e.start(1)
	e.awaitStopped()
	for i := range 2 {
		if n := e.boards[i].Status().Elections.Count; n != 0 {
			t.Errorf("server %d has completed %d elections while it is stopped", i+1, n)
		}
	}

	e.replace(2, false) // the members resume at different moments, so they may need more than one election
	e.awaitServing()
	if _, err := e.connect(ctx, 2).Set(ctx, "/own", nil, 0); err != nil {
		t.Error(err)
	}
	for i := range 2 {
		if s := e.boards[i].Status(); s.Following != nil {
			t.Errorf("server %d still reports %+v", i+1, s.Following)
		}
	}
}

// The usual remedy is to set followZookeeper everywhere.
func TestStoppedMembersFollowOnceConfigured(t *testing.T) {
	e, ctx := newMixedEnsemble(t), serveContext(t)
	if _, err := dialClient(t, e.predecessor.clients).Create(ctx, "/theirs", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	e.replace(2, true)
	e.replace(0, false)
	e.awaitPhase(0, zookeeper.PhaseStopped)
	e.stop(0)
	e.configs[0].Follow.Servers = e.configs[2].Follow.Servers
	e.start(0)
	e.awaitServing()
	if _, err := e.connect(ctx, 0).Set(ctx, "/theirs", nil, 0); err != nil {
		t.Error(err)
	}
}

// A machine that is replaced after the takeover has no followZookeeper. A member that still has the key must not stop it.
func TestLaterMemberInheritsTheTakeOver(t *testing.T) {
	e, ctx := newMixedEnsemble(t), serveContext(t)
	e.startAll()
	if _, err := e.connect(ctx, 0).Create(ctx, "/a", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	e.takeOver(1, e.predecessor.end(t, e.servers...))
	e.replace(0, false)
	e.awaitPhase(0, zookeeper.PhaseTakenOver)
	elections := e.boards[0].Status().Elections.Count
	e.replace(2, true)
	e.awaitServing()
	if _, err := e.connect(ctx, 2).Set(ctx, "/a", nil, 0); err != nil {
		t.Error(err)
	}
	if now := e.boards[0].Status().Elections.Count; now != elections {
		t.Errorf("the later member has left its role %d times", now-elections)
	}
}
