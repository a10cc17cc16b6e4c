package final

import (
	"errors"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/watch"
)

// noZxid is the zxid of events that no single transaction has caused.
const noZxid int64 = -1

// watchesAtOnce is how many watches of a client that has left are forgotten before others' requests get their turn.
const watchesAtOnce = 64

// watchSet holds the watches of all connections. It answers the requests that only set or remove watches, and enforces the limits.
type watchSet struct {
	*environment
	table   *watch.Table
	conns   *connTable
	replies *encoder

	maxWatches int                                        // per connection; 0 means no limit
	evicting   func(conn messages.ConnID, setting string) // called before evictWatcher frees the watches; may be nil
}

// watchCost is the most that new watches add to what the limits count for their connection.
type watchCost struct {
	load   int
	memory int64
}

// oneWatch returns the cost of a watch on a path of this length.
func oneWatch(length int) watchCost {
	return watchCost{load: watch.PathLoad(length), memory: watch.MaxMemory(1, length)}
}

func (w watchCost) plus(more watchCost) watchCost {
	return watchCost{load: w.load + more.load, memory: w.memory + more.memory}
}

// mayWatch reports whether a connection may set more watches. If not, it answers the request.
func (ws *watchSet) mayWatch(c *connState, r *messages.Request, more watchCost) bool {
	switch err := ws.checkWatches(c, r, more); {
	case err == nil:
		return true
	case errors.Is(err, errWatchMemory) && ws.replies.isOwnClient(c):
		ws.replies.reject(c, r, messages.ErrQuotaExceeded, &watchRejection)
	default:
		ws.replies.fail(c, r, messages.ErrBadArguments)
	}
	return false
}

// hasWatchRoom is like mayWatch, but does not answer the request.
func (ws *watchSet) hasWatchRoom(c *connState, r *messages.Request, more watchCost) bool {
	return ws.checkWatches(c, r, more) == nil
}

// checkWatches logs and returns the limit that more watches of a connection would exceed, if any.
func (ws *watchSet) checkWatches(c *connState, r *messages.Request, more watchCost) error {
	err := ws.checkWatchCount(c, more.load)
	if err == nil && !ws.hasWatchMemory(c, r, more.memory) {
		err = errWatchMemory
	}
	if err != nil {
		ws.overLimit(r, err)
	}
	return err
}

func (ws *watchSet) checkWatchCount(c *connState, more int) error {
	if ws.maxWatches == 0 {
		return nil
	}
	has := int64(ws.table.Load(c.id) + more)
	return auth.Over(messages.ErrBadArguments, "watches on one connection", "maxWatchesPerConnection", has, int64(ws.maxWatches))
}

func (ws *watchSet) addWatch(c *connState, r *messages.Request, d *jute.Decoder) {
	q := jute.DecodePathMode(d)
	mode := messages.WatchMode(q.Mode)
	if d.Err() != nil || (mode != messages.WatchPersistent && mode != messages.WatchPersistentRecursive) {
		ws.replies.fail(c, r, messages.ErrMarshalling)
		return
	}
	if !ws.mayWatch(c, r, oneWatch(len(q.Path))) {
		return
	}
	ws.table.AddPersistent(c.id, q.Path, mode == messages.WatchPersistentRecursive)
	start := ws.replies.ok(c, r)
	c.pending.Frames = jute.AppendInt(c.pending.Frames, int32(messages.ErrOK))
	ws.replies.end(c, r, start)
}

// changeWatches serves checkWatches and removeWatches, which differ in whether the watches stay.
func (ws *watchSet) changeWatches(c *connState, r *messages.Request, d *jute.Decoder) {
	q := jute.DecodePathMode(d)
	kind := messages.WatcherType(q.Mode)
	if d.Err() != nil || kind < messages.WatcherChildren || kind > messages.WatcherPersistentRecursive {
		ws.replies.fail(c, r, messages.ErrMarshalling)
		return
	}
	var found bool
	if r.Op == messages.OpCheckWatches {
		found = ws.table.Has(c.id, q.Path, kind)
	} else {
		found = ws.table.Remove(c.id, q.Path, kind)
	}
	code := messages.ErrOK
	if !found {
		code = messages.ErrNoWatcher
	}
	ws.replies.header(c, r, ws.tree.LastZxid(), code)
}
