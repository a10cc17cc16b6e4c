package recovery

import (
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
)

// TestSecondLeaderAlarm checks that an abandoned server that serves the old history raises the alarm once, and that one that has
// rejoined raises none.
func TestSecondLeaderAlarm(t *testing.T) {
	states := of(3, 7, 7, 7)
	_, order := Decide(states[:1], 3)
	own := cluster.Status{PeerStatus: cluster.PeerStatus{Members: order.Members, Recovery: &order.Mark}}
	rival, rejoined := serving(2, leader), states[2]
	rejoined.Leader, rejoined.Mark = 1, &order.Mark
	rival.at.Former, rejoined.at.Former = true, true
	var log strings.Builder
	s := &Service{o: Options{Now: func() int64 { return 5 }, Log: zerolog.New(&log)}}
	for now := range int64(2) {
		s.raiseAlarm(secondLeaders(own, []State{rival, rejoined}, now+1))
	}
	want := SecondLeader{Server: messages.ServerID(2), Address: "h:2181", SinceMs: 1}
	if got := s.SecondLeaders(); len(got) != 1 || got[0] != want || strings.Count(log.String(), "split brain") != 1 {
		t.Errorf("the alarm is %+v, and the log\n%s", got, &log)
	}
	if s.raiseAlarm(secondLeaders(own, []State{rejoined}, 3)); len(s.SecondLeaders()) != 0 {
		t.Errorf("the alarm stays: %+v", s.SecondLeaders())
	}
}
