package server

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// blockedConsumer is an ensemble with a consumer of /app whose calls block until `open` is closed.
type blockedConsumer struct {
	*Embedded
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
			return ctx.Err()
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
	var err error
	if b.Embedded, err = Embed(t.Context(), EmbedOptions{Servers: servers, Keys: keys, Stages: []custom.Spec{spec}}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Stop)
	return b
}

// write creates /app and then changes it, with n transactions of the given size in total.
func (b *blockedConsumer) write(n, size int) {
	b.t.Helper()
	c, data := connectTo(b.t, b.Address(b.Leader())), make([]byte, size)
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
	if _, err := connectTo(b.t, b.Addresses()...).Create(b.t.Context(), "/app/last", nil, client.Persistent); err != nil {
		b.t.Fatal(err)
	}
	for deadline := time.After(time.Minute); ; {
		select {
		case path := <-b.seen:
			if path == "/app/last" {
				return seen
			}
			seen = append(seen, path)
		case <-deadline:
			b.t.Fatalf("the consumer has received only %v", seen)
		}
	}
}

// A member is down while the leader takes many snapshots and purges. It then rejoins and takes over the consumer's backlog.
func TestConsumerBacklogOutlivesPurging(t *testing.T) {
	t.Parallel()
	const writes = 300 // of 64 KiB, which is more log than a learner is otherwise sent
	for _, retain := range []string{"4096", "0"} {
		b := newBlockedConsumer(t, 3, map[string]string{"snapCount": "20", "commitLogCount": "1", "stage.sink.retainMiB": retain})
		next := b.Leader()%3 + 1
		b.StopServer(next)
		b.write(writes, 64<<10)
		if err := b.StartServer(t.Context(), next); err != nil {
			t.Fatal(err)
		}
		connectTo(t, b.Address(next))
		blocked := <-b.call
		if err := b.Server(b.Leader()).MoveLeader(t.Context(), messages.ServerID(next)); err != nil {
			t.Fatal(err)
		}
		<-blocked.Done() // otherwise the former leader could still deliver its batch
		seen := b.drain()
		if retain == "0" && (slices.Index(seen, "gap") != 0 || slices.Contains(seen[1:], "gap")) {
			t.Errorf("without retention the consumer received %v, want one gap first", seen)
		}
		if retain != "0" && !slices.Equal(seen, slices.Repeat([]string{"/app"}, writes)) {
			t.Errorf("the consumer received %d changes, want %d: %.100s", len(seen), writes, fmt.Sprint(seen))
		}
		b.Stop()
	}
}

func TestConsumerIsNotifiedOfARestore(t *testing.T) {
	t.Parallel()
	keys := map[string]string{"DigestAuthenticationProvider.superDigest": superDigest}
	plain, err := Embed(t.Context(), EmbedOptions{Keys: keys})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(plain.Stop)
	if _, err := connectTo(t, plain.Addresses()...).Create(t.Context(), "/app", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	for _, servers := range []int{1, 3} {
		for _, hasPosition := range []bool{true, false} {
			b := newBlockedConsumer(t, servers, keys)
			b.write(2, 1)
			leader := b.Server(b.Leader())
			source, want := plain.Server(1), "gap"
			if hasPosition {
				source, want = leader, "/app /app gap"
			}
			_, _, backup := get(t, "http://"+source.AdminAddress()+"/backup")
			if status, _, text := post(t, "http://"+leader.AdminAddress()+"/restore", []byte(backup)); status != 200 {
				t.Fatalf("%d %s", status, text)
			}
			if seen := strings.Join(b.drain(), " "); !strings.HasSuffix(want, seen) || !strings.HasSuffix(seen, "gap") {
				t.Errorf("%d servers, position in the backup: %v: received %q, want %q", servers, hasPosition, seen, want)
			}
			b.Stop()
		}
	}
}
