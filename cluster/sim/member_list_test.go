package sim

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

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

// New servers found no ensemble of their own if they inherit the bootstrapExpect of the smaller one.
func TestGrowthWithFormerBootstrapExpect(t *testing.T) {
	expectIntended(t, origin{size: 1}, func(q *sequence) {
		q.plan.bootstrapExpect = 1
		q.growCutOff()
		q.restart(slices.Clone(q.servers[:1]), true, func(s *server) { q.write(s, q.list(q.intended)) })
		q.settleAndWrite()
	})
}
