package stagetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// closeDelay is how long after its first opportunity a member may take to close its stages' sessions. A shutdown waits only two seconds.
const closeDelay = 100 * time.Millisecond

// startOwners starts an ensemble in which the stage "owner" has an ephemeral node on each member, and all writes pass the stage "gate".
func startOwners(t *testing.T) *Ensemble {
	pass := custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch })
	gate := custom.Spec{ID: "gate", Place: custom.BeforeProposal, New: func(*custom.Env) (custom.Stage, error) { return pass, nil }}
	owner := custom.Spec{ID: "owner", Place: custom.Service, New: func(env *custom.Env) (custom.Stage, error) {
		env.Create(ownedPath(env.Server), nil, stage.FlagEphemeral, func(custom.Answer) []custom.Item { return nil })
		return pass, nil
	}}
	e := NewEnsemble(t, Options{}, gate, owner)
	for _, s := range e.Members() {
		e.Await("the stage has created its node", func() bool { return ownsNode(e, s) })
	}
	return e
}

func ownedPath(id messages.ServerID) string { return fmt.Sprintf("/owner-%d", id) }

func ownsNode(e *Ensemble, s *Server) bool {
	_, code := e.Leader().Connect().Get(ownedPath(s.ID()))
	return code == messages.ErrOK
}

// closeSessions starts the part of a shutdown that closes the stages' sessions. The result reports whether that part has finished.
func closeSessions(s *Server) (closed func() bool) {
	pending := custom.CloseSessions(s.rt)
	return func() bool {
		for _, c := range pending {
			select {
			case <-c:
			default:
				return false
			}
		}
		return true
	}
}

func requireClosedSoon(t *testing.T, e *Ensemble, s *Server, closed func() bool) {
	t.Helper()
	e.Pass(closeDelay)
	if !closed() {
		t.Errorf("the shutdown is still waiting for the sessions after %v", closeDelay)
	}
	if ownsNode(e, s) {
		t.Error("the ephemeral node still exists")
	}
}

// A leader that shuts down stops waiting for a slow transfer, and then sends its request to a prep stage that will never handle it.
func TestShutdownClosesSessionsDuringATransfer(t *testing.T) {
	t.Parallel()
	e := startOwners(t)
	old := e.Leader()
	successor := e.Followers()[0]
	resume := old.PauseStage("gate")
	closeSessions(e.Followers()[1]) // the transfer must wait for this write
	e.Settle()
	old.rt.System.Root.Send(old.role, zab.TransferLeadership{To: successor.ID()})
	e.Settle()
	closed := closeSessions(old)
	e.Settle()
	resume()
	e.Await("the successor leads", func() bool { return e.stable() && e.Leader() == successor })
	requireClosedSoon(t, e, old, closed)
}

func TestShutdownClosesSessionsDuringAFailover(t *testing.T) {
	t.Parallel()
	e := startOwners(t)
	follower := e.Followers()[0]
	e.kill(e.Leader())
	closed := closeSessions(follower)
	e.stabilize()
	requireClosedSoon(t, e, follower, closed)
}

func TestShutdownNoticesASlowCloseOfSessions(t *testing.T) {
	t.Parallel()
	e := startOwners(t)
	follower := e.Followers()[0]
	resume := e.Leader().PauseStage("gate")
	closed := closeSessions(follower)
	e.Pass(1100 * time.Millisecond)
	if closed() {
		t.Fatal("the shutdown has not waited for the commit")
	}
	resume()
	requireClosedSoon(t, e, follower, closed)
}
