package recovery

import (
	"context"
	"errors"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/recovery/recoverystep"
	"github.com/troupekeeper/troupe/server/members"
)

// In an interrupted survey no member responds, which is just what an order needs in order to be executed.
func TestInterruptedSurveyConfirmsNoRecovery(t *testing.T) {
	ensemble, err := messages.ParseMembership("server.1=127.0.0.1:1:2\nserver.2=127.0.0.1:3:4\nserver.3=127.0.0.1:5:6")
	if err != nil {
		t.Fatal(err)
	}
	board := &cluster.StatusBoard{}
	board.PutPeer(cluster.PeerStatus{ID: 1, State: messages.Looking, Members: ensemble, Candidacy: &cluster.Candidacy{Last: 7}})
	s := newService(Options{
		Members: members.New(members.Options{Self: 1}), Board: board,
		TxnTime: func(messages.Zxid) int64 { return 1 }, Now: func() int64 { return 2 },
	})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	report, order := Decide(s.survey(ctx, s.addresses(nil)), 2)
	if !report.Possible {
		t.Fatalf("the survey alone prevents the recovery: %s", report.Obstacle)
	}
	for name, c := range map[string]struct {
		request recoverystep.Request
		want    recoverystep.Step
	}{
		"an operator's request": {recoverystep.Request{Agreed: report.Fingerprint()}, recoverystep.Failed},
		"a forwarded order":     {recoverystep.Request{Order: order}, recoverystep.Failed},
		"a stored order":        {recoverystep.Request{Order: order, Stored: true}, recoverystep.Delayed},
	} {
		m := &recoverystep.Machine{Request: c.request, Step: recoverystep.Survey}
		s.check(ctx, m)
		if m.Step != c.want || !errors.Is(m.Err, context.Canceled) {
			t.Errorf("%s: step %v with the error %v, want step %v", name, m.Step, m.Err, c.want)
		}
	}
}
