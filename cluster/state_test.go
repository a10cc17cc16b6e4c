package cluster

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A leadership transfer request gets a response in every state. Here it is an error, because this server is not the leader.
func TestEachStateAnswersATransferOfLeadership(t *testing.T) {
	a := &peerActor{m: &member{}}
	a.status.State = messages.Following
	under := &transfer{}
	for _, s := range []state{
		&halted{a}, &looking{peerActor: a}, &pausing{peerActor: a}, &readOnly{peerActor: a}, &endingReads{peerActor: a},
		&joining{role: role{peerActor: a}}, &serving{role: role{peerActor: a}}, &leaving{peerActor: a},
		&transferDraining{peerActor: a, transfer: under}, &transferLooking{a, under}, &transferJoining{role: role{peerActor: a}, transfer: under},
	} {
		answers := 0
		s.receive(nil, zab.TransferLeadership{Done: func(err error) {
			if answers++; err == nil {
				t.Errorf("%T takes it", s)
			}
		}})
		if answers != 1 {
			t.Errorf("%T answers %d times", s, answers)
		}
	}
}

// The successor must check its quorum when its own transfer times out, even if the timer of an earlier transfer fires first.
func TestTimerOfAnEarlierTransferIsIgnored(t *testing.T) {
	latest := &transfer{}
	s := &serving{role: role{peerActor: &peerActor{}}, startedBy: latest}
	s.receive(nil, transferTimeout{&transfer{}})
	if s.startedBy != latest {
		t.Error("the latest transfer is forgotten before its timeout")
	}
}

// A tree may be reused only if it matches the log.
func TestTreeOfAnEndedService(t *testing.T) {
	kept := &tree.Shared{}
	for _, c := range []struct{ noLog, failed, want bool }{{want: true}, {noLog: true}, {failed: true}} {
		s := &service{}
		s.base.Tree, s.base.NoLog = kept, c.noLog
		if got := s.tree(c.failed); (got == kept) != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestBackoffGrowsToALimit(t *testing.T) {
	pause, total := time.Duration(0), time.Duration(0)
	for range 8 {
		next := nextBackoff(pause)
		if next <= pause && next != maxRoleBackoff {
			t.Errorf("%v follows %v", next, pause)
		}
		pause, total = next, total+next
	}
	if pause != maxRoleBackoff {
		t.Errorf("after eight failures and %v it is %v", total, pause)
	}
}

func TestFailuresOfAMinute(t *testing.T) {
	var f failures
	for i, want := range []int{1, 2, 3, 3, 3} {
		if got := f.add(int64(i) * 25_000); got != want {
			t.Errorf("at %d s: %d, not %d", i*25, got, want)
		}
	}
}
