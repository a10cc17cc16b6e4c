package status

import (
	"testing"

	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

func TestTrail(t *testing.T) {
	const second = int64(1e6)
	at := func(counter uint32) messages.Zxid { return messages.MakeZxid(5, counter) }
	learner := func(id messages.ServerID, acked messages.Zxid) zab.LearnerStatus {
		return zab.LearnerStatus{ID: id, Synced: true, Acked: acked}
	}
	var w trail
	w.sample(0, 0, at(10), []zab.LearnerStatus{learner(2, at(10)), learner(3, at(10))})
	w.sample(100*second, 0, at(10), []zab.LearnerStatus{learner(2, at(10)), learner(3, at(10))})
	for s := range int64(20) { // server 2 keeps up, and server 3 is unreachable
		w.sample((101+s)*second, 0, at(uint32(20+s)), []zab.LearnerStatus{learner(2, at(uint32(19+s)))})
	}
	now, last, connected := 120*second, at(39), []zab.LearnerStatus{learner(2, at(38))}
	want := []Learner{
		{ID: 2, Connected: true, Synced: true, Zxid: at(38).String(), LagZxids: 1},
		{ID: 3, Zxid: at(10).String(), LagZxids: 29, LagSeconds: 19, AwaySeconds: 20},
	}
	got := w.all(now, last, connected)
	if len(got) != 2 || got[0] != want[0] || got[1] != want[1] {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	w.sample(now+second, now, messages.MakeZxid(6, 3), []zab.LearnerStatus{learner(2, at(39))}) // a new term of the same server
	got = w.all(now+second, messages.MakeZxid(6, 3), []zab.LearnerStatus{learner(2, at(39))})
	if len(got) != 1 || got[0].LagZxids != 3 {
		t.Errorf("in a new term: %+v", got)
	}
}
