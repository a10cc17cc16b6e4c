package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// commitSink receives the commits of a consumer of /app, which fails on every batch that starts with /app/poison.
type commitSink chan custom.Commit

func (k commitSink) options(voters int) servertest.Options {
	spec := custom.Consumer{ID: "sink", Path: "/app", Process: func(_ context.Context, commits []custom.Commit) error {
		if commits[0].Gap == nil && commits[0].Changes[0].Path == "/app/poison" {
			return errors.New("invalid value")
		}
		for _, c := range commits {
			k <- c
		}
		return nil
	}}.Spec()
	return servertest.Options{Voters: voters, OnDisk: true, Keys: servertest.Keys("stages=feed"), Stages: []custom.Spec{spec}}
}

// until returns the commit that creates a path, and the last gap before it.
func (k commitSink) until(t *testing.T, path string) (commit, gap custom.Commit) {
	t.Helper()
	for {
		switch c := servertest.Receive(t, "the consumer receives "+path, k); {
		case c.Gap != nil:
			gap = c
		case c.Changes[0].Path == path:
			return c, gap
		}
	}
}

// wantRewind checks what the consumer and a reader of the feed receive after history has gone back behind the commit `lost`.
func (k commitSink) wantRewind(t *testing.T, m *servertest.Member, lost custom.Commit) custom.Commit {
	t.Helper()
	path := fmt.Sprint("/app/after-", lost.Zxid)
	createRetrying(t, m.Connect(), path)
	next, gap := k.until(t, path)
	if gap.Gap == nil || gap.GapCause != custom.GapRewound || gap.Timeline != next.Timeline || next.Timeline == lost.Timeline {
		t.Fatalf("after %+v the consumer received the gap %+v and %+v", lost, gap, next)
	}
	read := func(after, timeline messages.Zxid) (got messages.Zxid, err error) {
		o := client.FeedOptions{Servers: []string{m.AdminAddress()}, Path: path, Resume: true, After: after, Timeline: &timeline}
		err = client.Feed(servertest.Context(t), o, func(e *client.FeedEvent) error { got = e.Timeline; return os.ErrClosed })
		return got, err
	}
	if _, err := read(lost.Zxid, lost.Timeline); !errors.Is(err, client.ErrFeedGone) {
		t.Errorf("the feed continues after the lost commit: %v", err)
	}
	if got, err := read(next.Zxid-1, next.Timeline); got != next.Timeline {
		t.Errorf("the feed has the timeline %v (%v), and the consumer %v", got, err, next.Timeline)
	}
	return next
}

func TestRecoveryIsAGap(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	k := make(commitSink, 100)
	e := servertest.Start(t, k.options(3))
	survivor := e.Follower()
	createRetrying(t, survivor.Connect(), "/app")
	survivor.Stop()
	createRetrying(t, e.Leader().Connect(), "/app/lost")
	lost, _ := k.until(t, "/app/lost")
	e.StopAll()
	survivor.Start()
	servertest.Eventually(t, "a recovery is possible", func() bool {
		return strings.Contains(survivor.HTTP(http.MethodGet, "/recovery", "").Body, `"possible":true`)
	})
	recoverThrough(t, survivor)
	k.wantRewind(t, survivor, lost)
}

func TestRestoresAreGaps(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	k := make(commitSink, 100)
	original := servertest.Start(t, k.options(1)).Leader()
	createRetrying(t, original.Connect(), "/app")
	backup, file := original.HTTP(http.MethodGet, "/backup", "").Body, filepath.Join(t.TempDir(), "backup")
	if err := os.WriteFile(file, []byte(backup), 0o600); err != nil {
		t.Fatal(err)
	}
	createRetrying(t, original.Connect(), "/app/lost")
	lost, _ := k.until(t, "/app/lost")
	for _, voters := range []int{1, 3} {
		k := make(commitSink, 100)
		o := k.options(voters)
		o.Change = func(_ *servertest.Member, o *server.Options) { o.Restore = file }
		e := servertest.Start(t, o)
		last := k.wantRewind(t, e.Leader(), lost)
		if r := e.Leader().HTTP(http.MethodPost, "/restore", backup); r.Status != http.StatusOK {
			t.Fatalf("%d %s", r.Status, r.Body)
		}
		k.wantRewind(t, e.Members[0], last)
		e.StopAll()
	}
}

func TestFailingBatchIsSkippedThroughAFollower(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	k := make(commitSink, 100)
	e := servertest.Start(t, k.options(2))
	follower := e.Follower()
	c := follower.Connect()
	createRetrying(t, c, "/app")
	k.until(t, "/app")
	createRetrying(t, c, "/app/poison")
	stat, err := c.Exists(t.Context(), "/app/poison")
	if err != nil {
		t.Fatal(err)
	}
	servertest.Eventually(t, "the status suggests the command", func() bool {
		return strings.Contains(follower.HTTP(http.MethodGet, "/status", "").Body, "troupe consumer skip sink --to "+stat.Czxid.String())
	})
	createRetrying(t, c, "/app/next")
	for _, step := range []struct {
		route  string
		status int
	}{
		{"sink/skip", http.StatusBadRequest},
		{"sink/skip?to=5", http.StatusBadRequest},
		{"feed/skip?dry_run=true", http.StatusConflict},
		{fmt.Sprint("sink/skip?to=", stat.Czxid+1), http.StatusConflict},
		{"sink/skip?dry_run=true", http.StatusOK},
		{fmt.Sprint("sink/skip?to=", stat.Czxid), http.StatusOK},
		{fmt.Sprint("sink/skip?to=", stat.Czxid), http.StatusConflict},
	} {
		if r := follower.HTTP(http.MethodPost, "/consumers/"+step.route, ""); r.Status != step.status {
			t.Fatalf("%s: %d %s, want %d", step.route, r.Status, r.Body, step.status)
		}
	}
	want := custom.Gap{After: stat.Czxid - 1, To: stat.Czxid}
	if _, gap := k.until(t, "/app/next"); gap.Gap == nil || *gap.Gap != want || gap.GapCause != custom.GapSkipped {
		t.Errorf("the consumer received the gap %v, want %v", gap.Gap, want)
	}
}
