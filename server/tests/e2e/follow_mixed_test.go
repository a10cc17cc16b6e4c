package e2e_test

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// mixedEnsemble has three members. Each test chooses which of them have followZookeeper set.
type mixedEnsemble struct {
	*servertest.Ensemble
	t           *testing.T
	predecessor *predecessor
	boards      [3]*cluster.StatusBoard
}

func newMixedEnsemble(t *testing.T) *mixedEnsemble {
	t.Helper()
	p := startPredecessor(t)
	e := &mixedEnsemble{t: t, predecessor: p}
	e.Ensemble = servertest.New(t, servertest.Options{
		Voters: 3, Keys: servertest.Keys(p.key(), majorityFounds),
		Change: func(m *servertest.Member, o *server.Options) {
			o.Tune = func(c *cluster.Options) {
				e.boards[m.ID-1] = c.Board
				p.lead(messages.ServerID(m.ID))(c)
			}
		},
	})
	return e
}

// replace starts a member with an empty disk, with or without followZookeeper.
func (e *mixedEnsemble) replace(i int, follows bool) {
	e.t.Helper()
	m := e.Members[i]
	m.Stop()
	m.FS = disk.NewMemFS()
	m.Set("followZookeeper=")
	if follows {
		m.Set(e.predecessor.key())
	}
	m.Start()
}

func (e *mixedEnsemble) awaitPhase(i int, phase zookeeper.Phase) *zookeeper.Status {
	e.t.Helper()
	var s cluster.Status
	servertest.Eventually(e.t, "the member is in phase "+string(phase), func() bool {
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
		e.Members[i].AwaitMode("")
	}
}

// Two members without followZookeeper already have a leader and data when the third member starts. They stop serving, and stay stopped
// after a restart during which the third is down. They serve their data again once the third is configured like them.
func TestMembersWithoutFollowZookeeperStopServing(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e, ctx := newMixedEnsemble(t), servertest.Context(t)
	e.replace(0, false)
	e.replace(1, false)
	e.AwaitServing()
	if _, err := e.Members[0].Connect().Create(ctx, "/own", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	e.replace(2, true)
	e.awaitStopped()

	e.StopAll()
	e.Members[0].Start()
	e.Members[1].Start()
	e.awaitStopped()
	for i := range 2 {
		if n := e.boards[i].Status().Elections.Count; n != 0 {
			t.Errorf("server %d has completed %d elections while it is stopped", i+1, n)
		}
	}

	e.replace(2, false) // the members resume at different moments, so they may need more than one election
	e.AwaitServing()
	if _, err := e.Members[2].Connect().Set(ctx, "/own", nil, 0); err != nil {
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
	t.Parallel()
	e, ctx := newMixedEnsemble(t), servertest.Context(t)
	if _, err := e.predecessor.Connect().Create(ctx, "/theirs", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	e.replace(2, true)
	e.replace(0, false)
	e.awaitPhase(0, zookeeper.PhaseStopped)
	e.Members[0].Stop()
	e.Members[0].Set(e.predecessor.key())
	e.Members[0].Restart()
	e.Members[2].AwaitServing()
	if _, err := e.Members[0].Connect().Set(ctx, "/theirs", nil, 0); err != nil {
		t.Error(err)
	}
}

// A machine that is replaced after the takeover has no followZookeeper. A member that still has the key must not stop it.
func TestLaterMemberInheritsTheTakeOver(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e, ctx := newMixedEnsemble(t), servertest.Context(t)
	startFollowing(e.Members...)
	if _, err := e.Members[0].Connect().Create(ctx, "/a", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	takeOver(t, 2, e.predecessor.end(t, e.Members...), e.Members...)
	e.replace(0, false)
	e.awaitPhase(0, zookeeper.PhaseTakenOver)
	elections := e.boards[0].Status().Elections.Count
	e.replace(2, true)
	e.AwaitServing()
	if _, err := e.Members[2].Connect().Set(servertest.Context(t), "/a", nil, 0); err != nil {
		t.Error(err)
	}
	if now := e.boards[0].Status().Elections.Count; now != elections {
		t.Errorf("the later member has left its role %d times", now-elections)
	}
}
