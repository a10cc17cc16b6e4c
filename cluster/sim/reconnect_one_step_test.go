package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// A leader of 0.7 does not know Reconnect.
func TestReconnectTakesTwoStepsUnlessTheLeaderOffersOne(t *testing.T) {
	playFar(t, func(e *farScene) {
		e.hooks = append(e.hooks, func(a *recorder, ctx actor.Context) bool {
			if m, ok := ctx.Message().(*messages.MemberFeatures); ok && a.kind == "learner" {
				m.Own &^= messages.FeatureReconnects
			}
			return false
		})
		sent := lose[*messages.Reconnect](e.scene)
		e.leader.transferLeadership(e.third.id)
		e.awaitLeader(e.third, e.servers...)
		e.pass(2 * roundTrip)
		e.takes("the session is continued", 2, e.connect(e.follower, e.residents[e.leader], nil).usable)
		if sent.count > 0 {
			e.problemf("a member has sent Reconnect")
		}
	})
}

// The follower's client knows of its write before any other member has applied it.
func TestReconnectDirectlyAfterAWriteNeedsNoRetry(t *testing.T) {
	for _, to := range []role{theLeader, theThird, theObserver} {
		for _, firstOfEpoch := range []bool{false, true} {
			t.Run(fmt.Sprint(to, "/first of its epoch=", firstOfEpoch), func(t *testing.T) {
				playFar(t, func(e *farScene) {
					if firstOfEpoch {
						epoch := epochOf(e.leader)
						e.leader.transferLeadership(e.leader.id)
						e.expect("a new epoch begins", sceneSync, func() bool { return e.led(e.servers...) && epochOf(e.leader) > epoch })
						e.pass(2 * roundTrip)
					}
					e.third.setDiskFault(diskFault{hung: true}) // it would commit as early as the follower
					old := e.residents[e.follower]
					e.expect("the write succeeds", sceneSync, old.set("/n", "new").succeeded)
					if e.member(to).applied >= old.Zxid {
						e.problemf("the member is not behind the client")
					}
					e.expect("the session is continued", 4*roundTrip, e.connect(e.member(to), old, nil).usable)
				})
			})
		}
	}
}

// A member that cannot catch up sends the client on, and never answers it, whether or not its session is alive.
func TestMemberThatStaysBehindRefusesAReconnect(t *testing.T) {
	for name, prepare := range map[string]func(e *farScene, old *sceneConn){
		"its link hangs": func(e *farScene, old *sceneConn) {
			e.hold(e.third, "Propose")
			e.expect("the write succeeds", sceneSync, old.set("/n", "").succeeded)
		},
		"the zxid is of another ensemble": func(_ *farScene, old *sceneConn) { old.seen = old.Zxid + 1000 },
		"so is the session": func(e *farScene, old *sceneConn) {
			e.expect("the session ends", sceneSync, old.send(messages.OpCloseSession, nil).succeeded)
			old.seen = old.Zxid + 1000
		},
	} {
		t.Run(name, func(t *testing.T) {
			playFar(t, func(e *farScene) {
				old := e.residents[e.follower]
				prepare(e, old)
				asked := lose[*messages.Reconnect](e.scene)
				c := e.connect(e.third, old, nil)
				e.expect("the connection is closed", time.Second+oneWay, c.isClosed)
				if c.Answered() || asked.count > 0 {
					e.problemf("a member has answered a client that has seen a later state, or has asked the leader for its session")
				}
			})
		})
	}
}

// The leader's session tracker loses the questions in its mailbox if it panics.
func TestLostReconnectDoesNotBlockTheNextOne(t *testing.T) {
	playFar(t, func(e *farScene) {
		lost := lose[*messages.Revalidate](e.scene)
		e.connect(e.follower, e.residents[e.third], nil)
		e.expect("the question is lost", sceneSync, func() bool { return lost.count > 0 })
		lost.end()
		e.takes("the next attempt succeeds", 1, e.connect(e.follower, e.residents[e.third], nil).usable)
	})
}

// The member does not know the session yet, so only the leader can check the password. A change of leader must not skip that check.
func TestReconnectWithAWrongPasswordIsRefused(t *testing.T) {
	for name, meanwhile := range map[string]func(e *farScene){
		"nothing":  func(*farScene) {},
		"transfer": func(e *farScene) { e.leader.transferLeadership(e.third.id) },
		"failover": func(e *farScene) { e.powerOff(e.leader) },
		"new link": func(e *farScene) { e.breakLink(e.follower) },
	} {
		t.Run(name, func(t *testing.T) {
			playFar(t, func(e *farScene) {
				proposal := e.hold(e.follower, "Propose")
				owner := e.connect(e.third, nil, nil)
				e.expect("the session is granted", sceneSync, owner.usable)
				question := e.hold(e.follower, "Reconnect")
				owner.Password[0]++
				owner.seen = 0
				intruder := e.dial(e.follower, sceneTimeout, owner)
				e.expect("the question is held", sceneSync, func() bool { return question.caught() && proposal.caught() })
				meanwhile(e)
				e.pass(time.Millisecond)
				e.release(false)
				e.expect("the connection is closed", recoveryBound, intruder.isClosed)
				if intruder.ID != 0 {
					e.problemf("a client with a wrong password has the session")
				}
				if !e.within(recoveryBound, owner.set("/n", "").succeeded) {
					e.problemf("the owner has lost its connection")
				}
			})
		})
	}
}
