package e2e_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// blockedConsumer is an ensemble with a consumer of /app whose calls block until `open` is closed.
type blockedConsumer struct {
	*servertest.Ensemble
	t    *testing.T
	open chan struct{}
	call chan context.Context // of the first call of Process
	seen chan string          // changed paths, and "gap"
}

func newBlockedConsumer(t *testing.T, servers int, keys map[string]string) *blockedConsumer {
	t.Helper()
	b := &blockedConsumer{t: t, open: make(chan struct{}), call: make(chan context.Context, 1), seen: make(chan string, 10_000)}
	spec := custom.Consumer{ID: "sink", Path: "/app", Process: func(ctx context.Context, commits []custom.Commit) error {
		select {
		case b.call <- ctx:
		default:
		}
		select {
		case <-b.open:
		case <-ctx.Done():
		}
		if err := ctx.Err(); err != nil { // a canceled call may run only after the test has closed b.open
			return err
		}
		for _, commit := range commits {
			if commit.Gap != nil {
				b.seen <- "gap"
			}
			for _, c := range commit.Changes {
				b.seen <- c.Path
			}
		}
		return nil
	}}.Spec()
	b.Ensemble = servertest.Start(t, servertest.Options{Voters: servers, Keys: keys, Stages: []custom.Spec{spec}})
	return b
}

// write creates /app and then changes it, with n transactions of the given size in total.
func (b *blockedConsumer) write(n, size int) {
	b.t.Helper()
	c, data := b.Leader().Connect(), make([]byte, size)
	_, err := c.Create(b.t.Context(), "/app", data, client.Persistent)
	for i := 1; i < n && err == nil; i++ {
		_, err = c.Set(b.t.Context(), "/app", data, -1)
	}
	if err != nil {
		b.t.Fatal(err)
	}
}

// drain unblocks the consumer and returns everything that it receives before a final change.
func (b *blockedConsumer) drain() (seen []string) {
	b.t.Helper()
	close(b.open)
	if _, err := b.Connect().Create(b.t.Context(), "/app/last", nil, client.Persistent); err != nil {
		b.t.Fatal(err)
	}
	for {
		path := servertest.Receive(b.t, fmt.Sprintf("the consumer receives more than %d changes", len(seen)), b.seen)
		if path == "/app/last" {
			return seen
		}
		seen = append(seen, path)
	}
}

// A member is down while the leader takes many snapshots and purges. It then rejoins and takes over the consumer's backlog.
func TestConsumerBacklogOutlivesPurging(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	const writes = 300 // of 64 KiB, which is more log than a learner is otherwise sent
	for _, retain := range []string{"4096", "0"} {
		b := newBlockedConsumer(t, 3, map[string]string{"snapCount": "20", "commitLogCount": "1", "stage.sink.retainMiB": retain})
		next := b.Follower()
		next.Stop()
		b.write(writes, 64<<10)
		next.Restart()
		next.Connect()
		blocked := servertest.Receive(t, "the consumer is called", b.call)
		servertest.Await(t, "the returned member leads", func() error { // a transfer has a short timeout
			if leader := b.Leader(); leader != next {
				return leader.Server().MoveLeader(t.Context(), messages.ServerID(next.ID))
			}
			return nil
		})
		servertest.Receive(t, "the call is canceled", blocked.Done()) // otherwise the former leader could still deliver its batch
		seen := b.drain()
		if retain == "0" && (slices.Index(seen, "gap") != 0 || slices.Contains(seen[1:], "gap")) {
			t.Errorf("without retention the consumer received %v, want one gap first", seen)
		}
		if retain != "0" && !slices.Equal(seen, slices.Repeat([]string{"/app"}, writes)) {
			t.Errorf("the consumer received %d changes, want %d: %.100s", len(seen), writes, fmt.Sprint(seen))
		}
		b.StopAll()
	}
}

func TestConsumerIsNotifiedOfARestore(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	keys := servertest.Keys(superDigest)
	plain := servertest.Standalone(t, superDigest)
	if _, err := plain.Connect().Create(t.Context(), "/app", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	for _, servers := range []int{1, 3} {
		for _, hasPosition := range []bool{true, false} {
			b := newBlockedConsumer(t, servers, keys)
			b.write(2, 1)
			leader := b.Leader()
			source, want := plain, "gap"
			if hasPosition {
				source, want = leader, "/app /app gap"
			}
			if r := post(leader, "/restore", getAsSuper(source, "/backup").Body); r.Status != 200 {
				t.Fatalf("%d %s", r.Status, r.Body)
			}
			if seen := strings.Join(b.drain(), " "); !strings.HasSuffix(want, seen) || !strings.HasSuffix(seen, "gap") {
				t.Errorf("%d servers, position in the backup: %v: received %q, want %q", servers, hasPosition, seen, want)
			}
			b.StopAll()
		}
	}
}

func TestSnapshotRepairsTheGapOfARestore(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	seen := make(chan string, 100)
	spec := custom.Consumer{ID: "sink", Path: "/app", Snapshot: true, Process: func(_ context.Context, commits []custom.Commit) error {
		for _, commit := range commits {
			switch {
			case commit.Gap != nil:
				seen <- "gap"
			case commit.SnapshotStart:
				seen <- "start"
			case commit.SnapshotEnd:
				seen <- "end"
			default:
				seen <- commit.Changes[0].Path
			}
		}
		return nil
	}}.Spec()
	until := func(last string) string {
		var got []string
		for !slices.Contains(got, last) {
			got = append(got, servertest.Receive(t, "the consumer receives "+last, seen))
		}
		return strings.Join(got, " ")
	}
	leader := servertest.Start(t, servertest.Options{Voters: 1, Keys: servertest.Keys(superDigest), Stages: []custom.Spec{spec}}).Leader()
	create := func(path string) {
		if _, err := leader.Connect().Create(t.Context(), path, nil, client.Persistent); err != nil {
			t.Fatal(err)
		}
		until(path)
	}
	until("end")
	create("/app")
	backup := getAsSuper(leader, "/backup").Body
	create("/app/undone")
	if r := post(leader, "/restore", backup); r.Status != 200 {
		t.Fatalf("%d %s", r.Status, r.Body)
	}
	if got := until("end"); !strings.HasSuffix(got, "gap start /app end") {
		t.Errorf("received %q after the restore", got)
	}
}
