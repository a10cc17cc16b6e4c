package sim

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// openAt returns a connection to each server, once all servers have the sessions.
func (e *scene) openAt(servers ...*server) (conns []*sceneConn) {
	e.t.Helper()
	for _, s := range servers {
		conns = append(conns, e.open(s))
	}
	e.pass(10 * time.Millisecond)
	return conns
}

// expectOnce waits for a write to the root node, which must be the only one that has been executed.
func (e *scene) expectOnce(write *sceneCall) {
	e.t.Helper()
	if n := write.succeeds().conn.read("/").Stat.Version; n != 1 {
		e.t.Errorf("the write was executed %d times", n)
	}
}

// A write is in the log of a quorum when the leader fails, but its member does not know that it is committed.
func TestGuardWriteInFlight(t *testing.T) {
	for name, member := range map[string]int{"at a follower": 0, "at the next leader": 1, "at the old leader": 2, "at an observer": 3} {
		t.Run(name, func(t *testing.T) {
			e := newScene(t, 3, func(p *plan) { p.observers = 1 })
			s := e.begin()
			c := e.openAt(s[member])[0]
			acks := lose[*messages.Ack](e)
			write := c.set("/", "")
			e.pass(10 * time.Millisecond)
			e.isolate(s[2])
			acks.end()
			e.awaitLeader(s[1], s[0])
			e.rejoin(s[2])
			e.expectOnce(write)
		})
	}
}

// The leader has received a write when only the member's link breaks. The write is not committed yet, and must not be sent again.
func TestGuardWriteInFlightToTheSameLeader(t *testing.T) {
	e := newScene(t, 3)
	s := e.begin()
	conns := e.openAt(s[0], s[0])
	acks := lose[*messages.Ack](e)
	write := conns[0].set("/", "")
	e.pass(10 * time.Millisecond)
	e.resetLinks(s[0], s[2])
	e.awaitLooking(s[0])
	e.awaitLeader(s[2], s[0])
	acks.end()
	conns[1].create("/n").succeeds()
	write.wait()
	if n := conns[1].read("/").Stat.Version; n != 1 {
		t.Errorf("the write was executed %d times", n)
	}
}

// The leader changes again at every point of a member's failover. The member's client notices neither change, except that a role that
// ends just before it serves counts as lagging.
func TestGuardSecondChangeOfLeader(t *testing.T) {
	slowtest.Mark(t)
	for name, change := range map[string]func(e *scene, leader *server){
		"a crash":    func(e *scene, leader *server) { e.kill(leader) },
		"a transfer": func(e *scene, leader *server) { leader.transferLeadership(e.servers[2].id) },
	} {
		t.Run(name, func(t *testing.T) {
			lags := 0
			atEachMessage(t, func(t *testing.T, n int) bool {
				e := newScene(t, 5)
				s := e.begin()
				c := e.openAt(s[0])[0]
				acks := lose[*messages.Ack](e)
				write := c.set("/", "")
				e.pass(10 * time.Millisecond)
				peer := e.slowDown(s[0])
				e.kill(s[4])
				acks.end()
				e.awaitLeader(s[3], s[1], s[2])
				more := peer.advance(n)
				change(e, s[3])
				lagged := false
				for peer.next() {
					lagged = lagged || s[0].life.board.Status().Lagging
				}
				peer.finish()
				switch {
				case !e.within(zab.TransferLimit/2, write.ended):
					t.Error("the write waits for a timeout")
				case lagged:
					lags++
				default:
					e.expectOnce(write)
				}
				return more
			})
			if lags > 1 {
				t.Errorf("the member lags at %d points of its failover", lags)
			}
		})
	}
}

// The time limit of an earlier failover passes during a later one, while the member looks for a leader or synchronizes with it.
func TestGuardTimeLimitOfAnEarlierFailover(t *testing.T) {
	for name, synchronizing := range map[string]bool{"looking": false, "synchronizing": true} {
		t.Run(name, func(t *testing.T) {
			e := newScene(t, 5)
			s := e.begin()
			c := e.openAt(s[0])[0]
			e.kill(s[4])
			e.pass(sceneHold - sceneTick)
			if synchronizing {
				arrival[*messages.UpToDate](e, s[0], true)
			} else {
				e.isolate(s[0])
			}
			s[4].start()
			e.resetLinks(s[0], s[3])
			e.pass(2 * sceneTick)
			e.resetLinks(s[0], s[3])
			e.rejoin(s[0])
			e.expectOnce(c.set("/", ""))
		})
	}
}

// Without failovers, a transfer disconnects the clients when its own time limit has passed, and not that of an earlier transfer.
func TestGuardTimeLimitOfATransfer(t *testing.T) {
	for name, synchronizing := range map[string]bool{"looking": false, "synchronizing": true} {
		t.Run(name, func(t *testing.T) {
			e := newScene(t, 3, func(p *plan) { p.holdClients = noHold })
			s := e.begin()
			c := e.openAt(s[0])[0]
			s[2].transferLeadership(s[1].id)
			e.pass(zab.TransferLimit - sceneTick)
			told := arrival[*messages.TransferLeadership](e, s[0], false)
			s[1].transferLeadership(s[2].id)
			e.until("the member knows the successor", told)
			if synchronizing {
				arrival[*messages.UpToDate](e, s[0], true)
			} else {
				e.isolate(s[0])
			}
			if e.within(zab.TransferLimit-10*time.Millisecond, c.isClosed) {
				t.Error("the client is disconnected before the time limit")
			}
			if !e.within(20*time.Millisecond, c.isClosed) {
				t.Error("the client is still connected after the time limit")
			}
		})
	}
}

// A member that needs a snapshot disconnects its clients, which then continue their sessions on the new data.
func TestGuardMemberThatNeedsASnapshot(t *testing.T) {
	e := newScene(t, 3, func(p *plan) { p.commitLogCount, p.snapCount, p.snapshotFactor = 1, 4, -1 })
	s := e.begin()
	conns := e.openAt(s[0], s[2])
	e.isolate(s[0])
	for range 20 {
		conns[1].set("/", "").succeeds()
	}
	e.rejoin(s[0])
	e.awaitLeader(s[2], s[0])
	if n := conns[0].moveTo(s[0]).read("/").Stat.Version; n != 20 || !conns[0].closed {
		t.Errorf("the member has %d of 20 writes; the old connection is closed: %v", n, conns[0].closed)
	}
}

// With leaderServes=no, the successor disconnects its clients, and the old leader starts to accept clients.
func TestGuardLeaderThatServesNoClients(t *testing.T) {
	e := newScene(t, 3, func(p *plan) { p.leaderRefuses = true })
	s := e.begin()
	conns := e.openAt(s[0], s[1])
	s[2].transferLeadership(s[1].id)
	e.awaitLeader(s[1], s...)
	e.expectOnce(conns[0].set("/", ""))
	e.open(s[2])
	late := e.dial(s[1], sceneTimeout, nil)
	e.pass(sceneTick)
	if !conns[1].closed || late.Answered() {
		t.Error("the new leader has a client")
	}
}

// Read-only mode ends the wait for a leader, because clients must reconnect to use it.
func TestGuardReadOnlyModeEndsAFailover(t *testing.T) {
	e := newScene(t, 3, func(p *plan) { p.readOnly, p.holdClients = true, time.Minute })
	member := e.begin()[0]
	c := e.open(member)
	e.isolate(member)
	if !e.within(sceneTimeout/4, c.isClosed) {
		t.Fatal("the client still waits for a leader")
	}
}

// A member gives up its clients after ten elections whose winner it could not follow.
func TestGuardRepeatedlyFailingRole(t *testing.T) {
	e := newScene(t, 3, func(p *plan) { p.holdClients = time.Minute })
	s := e.begin()
	c, attempts := e.open(s[0]), 0
	for ; !c.closed; attempts++ {
		synchronized := arrival[*messages.UpToDate](e, s[0], true)
		e.resetLinks(s[0], s[2])
		e.until("the member has synchronized", synchronized)
	}
	if attempts != 11 {
		t.Errorf("the client was disconnected in attempt %d", attempts)
	}
}

// A stray promise makes the next epoch skip as many numbers as a roll call does. The new leader's history is its own, so it keeps its
// clients. Its followers cannot know that, and disconnect theirs.
func TestGuardEpochThatSkipsManyNumbers(t *testing.T) {
	e := newScene(t, 3)
	s := e.begin()
	conns := e.openAt(s[1], s[2])
	if err := s[0].life.store.SetEpoch(persistence.AcceptedEpochFile, 200); err != nil {
		t.Fatal(err)
	}
	e.restart(s[0])
	e.awaitLooking(s[2])
	e.expectOnce(conns[1].set("/", ""))
	if epoch := epochOf(s[2]); epoch <= 200 || !conns[0].closed {
		t.Errorf("the epoch is %d; the follower has disconnected its client: %v", epoch, conns[0].closed)
	}
}

// A transfer that cannot finish continues as a failover, in which any leader will do.
func TestGuardTransferThatTakesTooLong(t *testing.T) {
	for name, hangs := range map[string]bool{"the successor hangs": true, "the synchronization hangs": false} {
		t.Run(name, func(t *testing.T) {
			e := newScene(t, 3)
			s := e.begin()
			c := e.openAt(s[0])[0]
			stuck := arrival[*messages.UpToDate](e, s[0], !hangs)
			if hangs {
				stuck = arrival[*messages.TransferLeadership](e, s[0], false)
				e.slowDown(s[1])
			}
			s[2].transferLeadership(s[1].id)
			e.until("the transfer is stuck", stuck)
			write := c.set("/", "")
			e.pass(zab.TransferLimit + sceneTick)
			if !hangs {
				e.resetLinks(s[0], s[1])
			}
			e.expectOnce(write)
		})
	}
}

// The new leader falls silent while a member synchronizes. That member would wait for initLimit, but follows the others to the next one.
func TestGuardLeaderThatIsReplacedDuringASynchronization(t *testing.T) {
	e := newScene(t, 7)
	s := e.begin()
	c := e.openAt(s[0])[0]
	stuck := arrival[*messages.UpToDate](e, s[0], true)
	e.kill(s[6])
	e.until("the member has the new leader's history", stuck)
	e.awaitLeader(s[5], s[1:5]...)
	s[5].life.process.paused = true
	e.expectOnce(c.set("/", ""))
}

// A stage fails while its member waits for a leader. The member disconnects its clients immediately, and serves again later.
func TestGuardStageThatFailsDuringAFailover(t *testing.T) {
	e := newScene(t, 3)
	s := e.begin()
	c := e.openAt(s[0])[0]
	e.isolate(s[0])
	e.pass(sceneTick)
	e.panics, s[0].life.armed = true, &armedPanic{kind: stage.NameCommit}
	s[0].life.rt.System.Root.Send(s[0].life.newest[stage.NameCommit], &messages.Completions{})
	if !e.within(sceneTick, c.isClosed) {
		t.Error("the client waits for a pipeline that has failed")
	}
	e.rejoin(s[0])
	e.awaitLeader(s[2], s[0])
	e.expectOnce(c.moveTo(s[0]).set("/", ""))
}

// busyStage counts the intervals in which it runs.
type busyStage struct {
	env       *custom.Env
	intervals *int
}

func (s busyStage) Handle(batch []custom.Item) []custom.Item { return batch }

func (s busyStage) work() []custom.Item {
	*s.intervals++
	s.env.After(sceneTick/10, s.work)
	return nil
}

// A leader that has lost its quorum keeps its clients, but stops the stages that must run on only one server.
func TestGuardDeposedLeaderStopsItsStages(t *testing.T) {
	intervals := 0
	busy, err := custom.Spec{
		ID: "busy", Place: custom.AfterCommit, Roles: []stage.Role{stage.RoleLeader},
		New: func(env *custom.Env) (custom.Stage, error) {
			s := busyStage{env, &intervals}
			s.work()
			return s, nil
		},
	}.Configure(nil)
	if err != nil {
		t.Fatal(err)
	}
	e := newScene(t, 3)
	e.stages = []stage.Custom{busy}
	s := e.begin()
	c := e.openAt(s[2])[0]
	e.kill(s[0], s[1])
	e.awaitLooking(s[2])
	e.pass(sceneTick)
	before := intervals
	e.pass(sceneTick)
	if before == 0 || intervals != before || c.closed {
		t.Errorf("the stage has worked %d times, and %d times without a quorum; client disconnected: %v", before, intervals-before, c.closed)
	}
}
