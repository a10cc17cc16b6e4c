package client

import (
	"context"
	"errors"
	"maps"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// All loops over Watch on one path share one persistent watch on the server. It must coexist with the callback watches, which GetW,
// ExistsW, ChildrenW and AddWatch set, and which report to OnEvent. Troupe and ZooKeeper 3.9 keep the modes of a path apart. ZooKeeper
// 3.6 to 3.8 keep one mode per connection and path, so each new watch replaces the previous one, and they cannot remove a persistent
// watch by its type. These rules are correct on all of them:
//
//   - The modes of a shared watch only grow. It is removed as a whole when no iterator and no callback watch on its path is left.
//   - A callback watch that a shared watch covers is only recorded in the client, which passes the matching events to OnEvent.
//   - If both persistent modes are needed, one request sets both, the recursive one last. The client derives child events from the
//     recursive watch's events, in case the server has dropped the other mode.
//   - A shared watch is never changed while a call that sets or removes a callback watch on its path is in progress.

// watchModes is a set of persistent watch modes.
type watchModes uint8

const (
	modePersistent watchModes = 1 << iota
	modeRecursive
)

// sharedWatches holds the state of all shared watches. The mutex of the Client guards it.
type sharedWatches struct {
	byPath   map[string]*sharedWatch // by the server's path
	online   bool                    // the server has confirmed the renewal of all watches on the current connection
	renewals int                     // setWatches requests without a reply
	losses   int                     // number of lost connections
	derived  string                  // the path for which a child event was derived from the previous frame, or ""
}

// sharedWatch is the state of one path.
type sharedWatch struct {
	path      string
	live      map[*subscription]struct{} // these receive events
	waiting   map[*subscription]struct{} // these receive Resync when the watch is in place
	requested watchModes                 // the server may have these modes
	confirmed watchModes                 // the server has these modes, and they are renewed on each connection
	calls     int                        // calls for callback watches that are in progress
	updated   chan struct{}              // closed when the pending update is complete; nil if there is none
	updating  bool                       // the update has started, which it does when calls is zero
}

func (t *sharedWatches) at(path string) *sharedWatch {
	w := t.byPath[path]
	if w == nil {
		if t.byPath == nil {
			t.byPath = map[string]*sharedWatch{}
		}
		w = &sharedWatch{path: path}
		t.byPath[path] = w
	}
	return w
}

// lacks returns the modes that the server must confirm before it reports all changes that o selects.
func (w *sharedWatch) lacks(o WatchOptions) watchModes {
	var needed watchModes
	if o.Recursive {
		needed |= modeRecursive
	}
	if o.Children || !o.Recursive && w.confirmed == 0 {
		needed |= modePersistent
	}
	return needed &^ w.confirmed
}

func (c *Client) subscribe(path string, o WatchOptions) *subscription {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.shared.at(c.serverPath(path))
	if w.live == nil {
		w.live, w.waiting = map[*subscription]struct{}{}, map[*subscription]struct{}{}
	}
	s := &subscription{path: path, options: o, watch: w, wake: make(chan struct{}, 1)}
	w.waiting[s] = struct{}{}
	c.reconcile(w)
	return s
}

// unsubscribe ends a subscription. It may be called more than once.
func (c *Client) unsubscribe(s *subscription) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := s.watch
	delete(w.live, s)
	delete(w.waiting, s)
	s.queue = nil
	if c.shared.byPath[w.path] == w {
		c.reconcile(w)
	}
}

// reconcile starts the subscriptions whose watch is in place, and starts the request that the server needs next, if any. It forgets a
// path that is no longer in use. The caller must hold c.mu.
func (c *Client) reconcile(w *sharedWatch) {
	if w.updating {
		return
	}
	var add watchModes
	remove := false
	if c.shared.online && c.final == nil {
		add = w.startWaiting()
		remove = w.requested != 0 && len(w.live)+len(w.waiting) == 0 && !c.watches.has(messages.WatcherAny, w.path)
	}
	if add == 0 && !remove {
		w.endUpdate()
		if w.requested == 0 && w.calls+len(w.live)+len(w.waiting) == 0 {
			delete(c.shared.byPath, w.path)
		}
		return
	}
	if w.updated == nil {
		w.updated = make(chan struct{}) // further calls wait, so that they cannot postpone the update forever
	}
	if w.calls > 0 {
		return
	}
	w.updating = true
	if remove {
		w.confirmed = 0
		go c.removeShared(w)
		return
	}
	if c.watches.has(messages.WatcherPersistentRecursive, w.path) {
		add |= modeRecursive
	}
	w.requested |= add
	go c.addShared(w, w.requested, c.shared.losses)
}

// startWaiting sends Resync to the waiting subscriptions whose watch is in place, and returns the modes that the others lack.
func (w *sharedWatch) startWaiting() (lacking watchModes) {
	for s := range w.waiting {
		if modes := w.lacks(s.options); modes != 0 {
			lacking |= modes
			continue
		}
		delete(w.waiting, s)
		w.live[s] = struct{}{}
		s.push(Resync, "")
	}
	return lacking
}

func (w *sharedWatch) endUpdate() {
	if w.updated != nil {
		close(w.updated)
	}
	w.updated, w.updating = nil, false
}

// addShared sets the modes on the server. If a connection is lost in the meantime, the next one may lack them, so reconcile tries again.
func (c *Client) addShared(w *sharedWatch, modes watchModes, losses int) {
	op, rec := addWatchRequest(w.path, modes)
	err := c.updateShared(w, op, rec)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case err == nil && losses == c.shared.losses:
		w.confirmed = modes
	case err != nil && !isLoss(err):
		for s := range w.waiting {
			if w.lacks(s.options)&modes != 0 {
				delete(w.waiting, s)
				s.err = err
				s.signal()
			}
		}
	}
	w.endUpdate()
	c.reconcile(w)
}

// updateShared sends a request about a shared watch, and repeats it while the server is overloaded. It returns after a connection loss, so
// that no call waits for the update while the client is disconnected.
func (c *Client) updateShared(w *sharedWatch, op messages.OpCode, rec Record) error {
	ctx := c.Context()
	retryable := func(err error) bool { return isTemporary(err) && !errors.Is(err, ErrConnectionLoss) }
	return c.repeat(ctx, retryable, func() error { return c.await(ctx, c.send(ctx, op, rec), c.clientPath(w.path), nil) })
}

// addWatchRequest returns the request that sets the modes in one step, so that no change can fall between them.
func addWatchRequest(path string, modes watchModes) (messages.OpCode, Record) {
	switch modes {
	case modePersistent:
		return messages.OpAddWatch, &jute.PathMode{Path: path, Mode: int32(messages.WatchPersistent)}
	case modeRecursive:
		return messages.OpAddWatch, &jute.PathMode{Path: path, Mode: int32(messages.WatchPersistentRecursive)}
	}
	r := emptySetWatches(messages.OpSetWatches2, 0)
	r.req.Persistent, r.req.PersistentRecursive = []string{path}, []string{path}
	return r.op, r
}

// removeShared removes the watch from the server. After a connection loss there is nothing to retry: the watch ended with the connection.
func (c *Client) removeShared(w *sharedWatch) {
	rec := &jute.PathMode{Path: w.path, Mode: int32(messages.WatcherAny)}
	err := c.updateShared(w, messages.OpRemoveWatches, rec)
	if isCode(err) && !errors.Is(err, messages.ErrNoWatcher) && c.Err() == nil {
		c.Logger().Warn("failed to remove a watch; it stays on the server until the connection closes", "error", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	w.requested = 0
	w.endUpdate()
	c.reconcile(w)
}

// beginWatchCall waits for a pending update of the shared watch on the call's path, and prevents further updates until endWatchCall. The
// argument path is the caller's, for the error.
func (c *Client) beginWatchCall(ctx context.Context, call *Call, path string) (*sharedWatch, error) {
	for {
		c.mu.Lock()
		w := c.shared.at(call.path)
		updated := w.updated
		if updated == nil {
			w.calls++
			c.mu.Unlock()
			return w, nil
		}
		c.mu.Unlock()
		select {
		case <-updated:
		case <-ctx.Done():
			return nil, &Error{Op: call.Op, Path: path, Err: ctx.Err(), outcome: OutcomeNotSent}
		}
	}
}

func (c *Client) endWatchCall(w *sharedWatch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w.calls--
	c.reconcile(w)
}

// renewWatches returns the requests that set all watches on a new connection. The caller must hold c.mu, and watchesRenewed must be called
// for each reply.
func (c *Client) renewWatches() []setWatchesRecord {
	all := c.watches
	all[persistentWatch], all[recursiveWatch] = maps.Clone(all[persistentWatch]), maps.Clone(all[recursiveWatch])
	for path, w := range c.shared.byPath {
		if w.confirmed&modePersistent != 0 {
			all.add(persistentWatch, path)
		}
		if w.confirmed&modeRecursive != 0 {
			all.add(recursiveWatch, path)
		}
	}
	requests := all.requests(c.last, setWatchesLimit)
	if c.shared.renewals = len(requests); len(requests) == 0 {
		c.resumeWatches()
	}
	return requests
}

// watchesRenewed handles the reply to one request of renewWatches.
func (c *Client) watchesRenewed() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.shared.renewals--; c.shared.renewals == 0 {
		c.resumeWatches()
	}
}

func (c *Client) resumeWatches() {
	c.shared.online = true
	for _, w := range c.shared.byPath {
		c.reconcile(w)
	}
}

// suspendWatches reports the loss of the connection to all subscriptions. The caller must hold c.mu.
func (c *Client) suspendWatches() {
	c.shared.online, c.shared.derived = false, ""
	c.shared.losses++
	if c.closing || c.final != nil {
		return // no Resync will follow
	}
	for _, w := range c.shared.byPath {
		for s := range w.live {
			s.push(Disconnected, "")
			w.waiting[s] = struct{}{}
		}
		clear(w.live)
	}
}
