package chaostest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

const (
	// watchedDir holds the nodes that all watchers create, write, delete and watch.
	watchedDir   = "/watched"
	watchedNodes = 3
	// listInterval is the longest time between two listings of a lister.
	listInterval = 100 * time.Millisecond
)

// watcher sets data, exists and child watches on a few nodes that it and the other watchers keep changing. It checks nothing itself,
// because the history contains its replies and events.
type watcher struct{ *user }

func newWatcher(i int, rng *rand.Rand, e *ensemble, r *record) watcher {
	return watcher{newUser(fmt.Sprintf("watcher%d", i), rng, e, r)}
}

func (w watcher) run(ctx context.Context) {
	for ctx.Err() == nil && w.alive(ctx) {
		path := fmt.Sprintf("%s/n%d", watchedDir, w.rng.IntN(watchedNodes))
		read := step{op: [...]messages.OpCode{messages.OpGetData, messages.OpExists, messages.OpGetChildren2}[w.rng.IntN(3)], path: path}
		if read.op == messages.OpGetChildren2 {
			read.path = watchedDir
		}
		w.watch(ctx, read)
		if w.rng.IntN(50) == 0 {
			w.conn.DropConnection() // the client restores its watches on the next connection
		}
		pause(ctx, 2*w.pace())
		// The read is sent directly after the write, so that its reply competes with the watch event.
		write, again := w.send(w.change(path)), w.send(read)
		w.await(ctx, write)
		w.await(ctx, again)
	}
}

// change returns a random write to the node, which may or may not exist.
func (w watcher) change(path string) step {
	switch w.rng.IntN(4) {
	case 0:
		return step{op: messages.OpCreate, path: path, data: w.unique()}
	case 1:
		return step{op: messages.OpDelete, path: path, version: -1}
	}
	return step{op: messages.OpSetData, path: path, data: w.unique(), version: -1}
}

// watch sends a read that sets a watch, and waits for the reply. If the reply times out, the client moves to another server.
func (u *user) watch(ctx context.Context, read step) {
	ctx, cancel := context.WithTimeout(ctx, requestPatience)
	defer cancel()
	var err error
	switch read.op {
	case messages.OpGetData:
		_, _, err = u.conn.GetW(ctx, read.path)
	case messages.OpExists:
		_, err = u.conn.ExistsW(ctx, read.path)
	default:
		_, _, err = u.conn.ChildrenW(ctx, read.path)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		u.conn.DropConnection()
	}
}

// lister lists the ephemeral nodes of the guests immediately after each change, when a partly deleted session would be visible.
type lister struct{ *user }

func newLister(i int, rng *rand.Rand, e *ensemble, r *record) lister {
	return lister{newUser(fmt.Sprintf("lister%d", i), rng, e, r)}
}

func (l lister) run(ctx context.Context) {
	for ctx.Err() == nil && l.alive(ctx) {
		l.watch(ctx, step{op: messages.OpGetChildren2, path: guestFolder})
		select {
		case <-l.notified:
		case <-time.After(listInterval):
		case <-ctx.Done():
		}
	}
}
