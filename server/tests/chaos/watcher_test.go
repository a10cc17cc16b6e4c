package chaos

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

const (
	// watchedDir holds the nodes that all watchers create, write, delete and watch.
	watchedDir   = "/watched"
	watchedNodes = 3
	// listInterval is the longest time between two listings of a lister.
	listInterval = 100 * time.Millisecond
)

// runWatcher sets data, exists and child watches on a few nodes that it and the other watchers keep changing.
func runWatcher(ctx context.Context, a actor) {
	u := newUser(a, keptTimeout)
	defer u.leave()
	for n := 0; u.alive(ctx); n++ {
		path := fmt.Sprintf("%s/n%d", watchedDir, u.rng.IntN(watchedNodes))
		read, watched := [...]messages.OpCode{messages.OpGetData, messages.OpExists, messages.OpGetChildren2}[u.rng.IntN(3)], path
		if read == messages.OpGetChildren2 {
			watched = watchedDir
		}
		u.watch(ctx, read, watched)
		if u.rng.IntN(50) == 0 {
			u.conn.DropConnection() // the client restores its watches on the next connection
		}
		pause(ctx, 2*u.pace())
		// The read is sent directly after the write, so that its reply competes with the watch event.
		write, again := u.change(path, fmt.Appendf(nil, "%s.%d", u.name, n)), u.conn.Send(read, &jute.PathWatch{Path: []byte(watched)})
		u.try(ctx, func(ctx context.Context) error { return errors.Join(write.Wait(ctx), again.Wait(ctx)) })
	}
}

// change sends a random write to a node, which may or may not exist.
func (u *user) change(path string, data []byte) *client.Call {
	switch u.rng.IntN(4) {
	case 0:
		return u.conn.Send(messages.OpCreate, client.CreateRecord(messages.OpCreate, client.NewCreate(path, data, client.Persistent)))
	case 1:
		return u.conn.Send(messages.OpDelete, &jute.PathVersion{Path: path, Version: -1})
	}
	return u.conn.Send(messages.OpSetData, &jute.SetDataRequest{Path: path, Data: data, Version: -1})
}

// watch sends a read that sets a watch, and waits for the reply.
func (u *user) watch(ctx context.Context, read messages.OpCode, path string) {
	u.try(ctx, func(ctx context.Context) (err error) {
		switch read {
		case messages.OpGetData:
			_, _, err = u.conn.GetW(ctx, path)
		case messages.OpExists:
			_, err = u.conn.ExistsW(ctx, path)
		default:
			_, _, err = u.conn.ChildrenW(ctx, path)
		}
		return err
	})
}

// runLister lists the ephemeral nodes of the guests immediately after each change, when a partly deleted session would be visible.
func runLister(ctx context.Context, a actor) {
	u := newUser(a, keptTimeout)
	defer u.leave()
	for u.alive(ctx) {
		u.watch(ctx, messages.OpGetChildren2, guestDir)
		select {
		case <-u.notified:
		case <-time.After(listInterval):
		case <-ctx.Done():
		}
	}
}
