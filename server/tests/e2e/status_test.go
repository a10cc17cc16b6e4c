package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

// statusReport fetches a server's report over HTTP.
func statusReport(t *testing.T, m *servertest.Member) *status.Report {
	t.Helper()
	text := m.HTTP(http.MethodGet, "/status", "").Body
	var r status.Report
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return &r
}

// awaitVerdict polls until a report has the given verdict and finding.
func awaitVerdict(t *testing.T, m *servertest.Member, verdict status.Severity, code string) (r *status.Report) {
	t.Helper()
	servertest.Await(t, fmt.Sprintf("%v reports %s with the finding %q", m, verdict, code), func() error {
		r = statusReport(t, m)
		return checkVerdict(r, verdict, code)
	})
	return r
}

// checkVerdict returns an error unless the report has the given verdict and finding.
func checkVerdict(r *status.Report, verdict status.Severity, code string) error {
	has := code == "" || slices.ContainsFunc(r.Findings, func(f status.Finding) bool { return f.Code == code })
	if r.Verdict != verdict || !has {
		return fmt.Errorf("it reports %s: %+v", r.Verdict, r.Findings)
	}
	return nil
}

// TestVerdictOfAnEnsemble stops the voters of a three-voter ensemble one after another.
func TestVerdictOfAnEnsemble(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Observers: 1})
	for _, m := range e.Members {
		r := awaitVerdict(t, m, status.OK, "")
		if int(r.Leader) != e.Leader().ID || r.VotersInStep != 3 || r.OneMoreLoss || !r.Writable || len(r.Members) != 4 {
			t.Errorf("%v reports %+v", m, r)
		}
	}
	leader := e.Leader()
	gone, left := e.Running(leader)[0], e.Running(leader)[1]
	gone.Stop()
	r := awaitVerdict(t, left, status.Degraded, status.MemberAway)
	if m := r.Members[gone.ID-1]; m.Answered || m.InSync || m.State != status.Away || m.Problem == "" || m.LagZxids == nil {
		t.Errorf("the member that is gone: %+v", m)
	}
	if !r.OneMoreLoss || !r.Writable || r.VotersInStep != 2 || !r.Members[left.ID-1].InSync {
		t.Errorf("with a member gone: %+v", r)
	}
	leader.Stop()
	if r := awaitVerdict(t, left, status.Down, status.NoQuorum); r.Writable || r.Findings[0].Next != "troupe status --watch" {
		t.Errorf("with two members gone: %+v", r)
	}
}

// TestFullDisk writes until the log's disk is full.
func TestFullDisk(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Change: func(_ *servertest.Member, o *server.Options) {
		o.FS.(*disk.MemFS).Capacity = 3 << 20
	}})
	ctx, c := servertest.Context(t), e.Connect()
	var r *status.Report
	// A snapshot that fails frees its space, so the disk may have to be filled again.
	servertest.Await(t, "the server reports the full disk", func() error {
		var err error
		for err == nil {
			_, err = c.Create(ctx, "/n-", make([]byte, 100_000), client.PersistentSequential)
		}
		r = statusReport(t, e.Members[0])
		return checkVerdict(r, status.Down, status.LogFull)
	})
	if r.Writable {
		t.Errorf("clients can write: %+v", r)
	}
}
