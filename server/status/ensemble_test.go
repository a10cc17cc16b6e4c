package status_test

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/status"
)

// ask fetches a server's report over HTTP.
func ask(t *testing.T, s *server.Server) *status.Report {
	t.Helper()
	answer, err := http.Get("http://" + s.AdminAddress() + "/status")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	var r status.Report
	if err := json.Unmarshal(text, &r); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return &r
}

// await polls until a report has the given verdict and finding.
func await(t *testing.T, s *server.Server, verdict status.Severity, code string) *status.Report {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	for {
		r := ask(t, s)
		has := code == "" || slices.ContainsFunc(r.Findings, func(f status.Finding) bool { return f.Code == code })
		if r.Verdict == verdict && has {
			return r
		}
		if ctx.Err() != nil {
			t.Fatalf("the verdict is %s and not %s with %q: %+v", r.Verdict, verdict, code, r.Findings)
		}
	}
}

// TestVerdictOfAnEnsemble stops the voters of a three-voter ensemble one after another.
func TestVerdictOfAnEnsemble(t *testing.T) {
	e, err := server.Embed(t.Context(), server.EmbedOptions{Servers: 3, Observers: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	for n := 1; n <= 4; n++ {
		r := await(t, e.Server(n), status.OK, "")
		if int(r.Leader) != e.Leader() || r.VotersInStep != 3 || r.OneMoreLoss || !r.Writable || len(r.Members) != 4 {
			t.Errorf("server %d says %+v", n, r)
		}
	}
	leader := e.Leader()
	gone, left := leader%3+1, (leader+1)%3+1
	e.StopServer(gone)
	r := await(t, e.Server(left), status.Degraded, status.MemberAway)
	if m := r.Members[gone-1]; m.Answered || m.InSync || m.State != status.Away || m.Problem == "" || m.LagZxids == nil {
		t.Errorf("the member that is gone: %+v", m)
	}
	if !r.OneMoreLoss || !r.Writable || r.VotersInStep != 2 || !r.Members[left-1].InSync {
		t.Errorf("with a member gone: %+v", r)
	}
	e.StopServer(leader)
	if r := await(t, e.Server(left), status.Down, status.NoQuorum); r.Writable || r.Findings[0].Next != "troupe status --watch" {
		t.Errorf("with two members gone: %+v", r)
	}
}

// TestFullDisk writes until the log's disk is full.
func TestFullDisk(t *testing.T) {
	e, err := server.Embed(t.Context(), server.EmbedOptions{Change: func(_ int, o *server.Options) {
		o.FS.(*disk.MemFS).Capacity = 3 << 20
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	c, err := client.Connect(ctx, client.Options{Servers: e.Addresses(), KeepSession: true})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for err == nil {
		_, err = c.Create(ctx, "/n-", make([]byte, 100_000), client.PersistentSequential)
	}
	if r := await(t, e.Server(1), status.Down, status.LogFull); r.Writable {
		t.Errorf("after %v clients can write: %+v", err, r)
	}
}
