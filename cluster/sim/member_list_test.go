package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// expectIntended runs steps from an origin, after which the intended voters must serve without any further advice.
func expectIntended(t *testing.T, g origin, steps func(q *sequence)) {
	t.Helper()
	var log bytes.Buffer
	q := newSequence(g, &log)
	steps(q)
	if q.failed() || !q.asIntended() {
		t.Errorf("the voters are %q, and %d are intended; %s: %s\n%s", q.voters(), q.intended, q.property, q.reason,
			lastLines(log.String(), 20))
	}
}

// With reconfigEnabled, a move of all members is completed although one of them stays behind, as in a copy of a majority.
func TestMoveWithoutOneMember(t *testing.T) {
	for _, listed := range []int{2, 3} {
		t.Run(fmt.Sprint(listed, " listed"), func(t *testing.T) {
			expectIntended(t, origin{size: 3, reconfig: true}, func(q *sequence) {
				q.switchOffFrom(2)
				q.intended = 2
				for _, s := range q.machines {
					s.portOffset = 1
				}
				q.restart(q.servers, true, func(s *server) { q.write(s, q.list(listed)) })
				q.settleAndWrite()
				if listed == 3 {
					q.request(messages.MembershipChange{Leaving: "3"})
					q.settleAndWrite()
				}
			})
		})
	}
}

// The lists that have moved all members do not undo a later command.
func TestCommandAfterMove(t *testing.T) {
	for _, voters := range []int{2, 4} {
		t.Run(fmt.Sprint(voters, " voters"), func(t *testing.T) {
			expectIntended(t, origin{size: 3, reconfig: true, generated: true}, func(q *sequence) {
				q.move(true)
				q.reconfigure(voters)
			})
		})
	}
}

// A member that is down during a move of all members does not delay it, so no list is left to compete with commands.
func TestCommandWhileAMovedMemberIsDown(t *testing.T) {
	expectIntended(t, origin{size: 3, reconfig: true}, func(q *sequence) {
		late := q.switchOffFrom(2)
		for _, s := range q.machines {
			s.portOffset = 1
		}
		q.restart(q.servers, true, func(s *server) { q.write(s, q.list(3)) })
		q.settleAndWrite()
		q.reconfigure(4)
		q.write(late[0], q.list(3))
		late[0].off = false
		q.servers = append(slices.Clone(q.servers), late...)
		q.launch(late)
		q.settleAndWrite()
	})
}

// An empty server whose list moves all members may belong to a copy, so it does not dial the addresses that it learns from the others.
func TestEmptyServerInACopyDialsNoOriginal(t *testing.T) {
	for _, reconfig := range []bool{false, true} {
		for _, copied := range []int{1, 2} {
			t.Run(fmt.Sprint(copied, " copied, reconfigEnabled=", reconfig), func(t *testing.T) {
				var log bytes.Buffer
				q := newSequence(origin{size: 3, reconfig: reconfig}, &log)
				q.switchOffFrom(copied)
				for _, s := range q.machines {
					s.portOffset = 1
				}
				list := q.list(copied).With(q.machines[3].ownLine())
				q.restart(q.servers, true, func(s *server) { q.write(s, list) })
				log.Reset()
				empty := q.machines[3:4]
				q.switchOnEmpty(empty, list)
				q.pass(10 * time.Second)
				q.restart(empty, true, func(*server) {})
				q.pass(10 * time.Second)
				if q.failed() || strings.Contains(log.String(), "connect to s3:") {
					t.Errorf("a server has dialed server 3; %s: %s\n%s", q.property, q.reason, lastLines(log.String(), 20))
				}
			})
		}
	}
}

// New servers found no ensemble of their own if they inherit the bootstrapExpect of the smaller one.
func TestGrowthWithFormerBootstrapExpect(t *testing.T) {
	expectIntended(t, origin{size: 1}, func(q *sequence) {
		q.plan.bootstrapExpect = 1
		q.growCutOff()
		q.restart(slices.Clone(q.servers[:1]), true, func(s *server) { q.write(s, q.list(q.intended)) })
		q.settleAndWrite()
	})
}
