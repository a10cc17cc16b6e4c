//go:build full

package client_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
)

// followWorkers is a listing of cmd/troupe/manual/go-client.md.
func followWorkers(ctx context.Context, conn *client.Conn, rebalance func([]string)) error {
	for change, err := range conn.Watch(ctx, "/workers", client.WatchOptions{Children: true}) {
		if err != nil {
			return err // ctx or conn has ended, or the server refused the watch
		}
		if change.Type == client.Disconnected {
			continue // the last list may become outdated; Resync follows
		}
		names, _, err := conn.Children(ctx, "/workers")
		if err == nil || errors.Is(err, client.ErrNoNode) {
			rebalance(names)
		} else if !errors.Is(err, client.ErrSessionExpired) { // Resync follows on the next session
			return err
		}
	}
	return nil
}

func TestExampleOfWatch(t *testing.T) {
	f := newWatchFixture(t, client.Options{})
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	err := followWorkers(ctx, f.watcher.Conn, func(names []string) {
		if slices.Equal(names, []string{"w1"}) {
			cancel()
			return
		}
		f.create("/workers")
		f.create("/workers/w1")
	})
	if !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
}
