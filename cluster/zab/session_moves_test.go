package zab

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// listOf returns a list of epoch 3 in which the sessions 1 to n have moved, alternately to the servers 1 and 2.
func listOf(n int) *MoveList {
	start := messages.MakeZxid(3, 0)
	l := &MoveList{floor: start, last: start}
	for i := 1; i <= n; i++ {
		move := messages.SessionMove{Position: l.last + 1, Session: messages.SessionID(i), Server: messages.ServerID(2 - i%2)}
		l.merge(&messages.SessionMoves{After: l.last, Last: move.Position, Items: []messages.SessionMove{move}}, 0)
	}
	return l
}

func TestServerLearnsOfTheMovesThatItMissed(t *testing.T) {
	own := listOf(1)
	if moved := own.merge(listOf(5).since(own.last), 1); moved.All || !slices.Equal(moved.Sessions, []messages.SessionID{2, 4}) {
		t.Errorf("server 1 must detach %+v", moved)
	}
	if moved := own.merge(listOf(3).report(), 1); moved.All || len(moved.Sessions) > 0 || own.last.Counter() != 5 {
		t.Errorf("a shorter list has the effect %+v", moved)
	}
}

func TestGapInTheMovesAffectsEverySession(t *testing.T) {
	for name, m := range map[string]*messages.SessionMoves{
		"the leader's list was trimmed": listOf(keptMoves + 2).since(listOf(1).last),
		"the report is limited":         listOf(reportedMoves + 2).report(),
		"the leader has no older list":  {After: messages.MakeZxid(4, 0), Last: messages.MakeZxid(4, 0)},
	} {
		own := listOf(1)
		if !own.merge(m, 1).All || own.floor != m.After || own.last != m.Last {
			t.Errorf("%s: the list covers %v to %v without a gap", name, own.floor, own.last)
		}
	}
	if own := listOf(2); own.merge(listOf(reportedMoves+2).report(), 1).All {
		t.Error("a report that connects has a gap")
	}
}
