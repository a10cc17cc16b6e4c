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
func (f *Processor) mayWatch(c *connState, r *messages.Request, more watchCost) bool {
	switch err := f.checkWatches(c, r, more); {
	case err == nil:
		return true
	case errors.Is(err, errWatchMemory) && f.isOwnClient(c):
		f.reject(c, r, messages.ErrQuotaExceeded, &watchRejection)
	default:
		f.fail(c, r, messages.ErrBadArguments)
	}
	return false
}

// hasWatchRoom is like mayWatch, but does not answer the request.
func (f *Processor) hasWatchRoom(c *connState, r *messages.Request, more watchCost) bool {
	return f.checkWatches(c, r, more) == nil
}

// checkWatches logs and returns the limit that more watches of a connection would exceed, if any.
func (f *Processor) checkWatches(c *connState, r *messages.Request, more watchCost) error {
	err := f.checkWatchCount(c, more.load)
	if err == nil && !f.hasWatchMemory(c, r, more.memory) {
		err = errWatchMemory
	}
	if err != nil {
		f.overLimit(r, err)
	}
	return err
}

func (f *Processor) checkWatchCount(c *connState, more int) error {
	if f.maxWatches == 0 {
		return nil
	}
	has := int64(f.watches.Load(c.id) + more)
	return auth.Over(messages.ErrBadArguments, "watches on one connection", "maxWatchesPerConnection", has, int64(f.maxWatches))
}

func (f *Processor) addWatch(c *connState, r *messages.Request, d *jute.Decoder) {
	q := jute.DecodePathMode(d)
	mode := messages.WatchMode(q.Mode)
	if d.Err() != nil || (mode != messages.WatchPersistent && mode != messages.WatchPersistentRecursive) {
		f.fail(c, r, messages.ErrMarshalling)
		return
	}
	if !f.mayWatch(c, r, oneWatch(len(q.Path))) {
		return
	}
	f.watches.AddPersistent(c.id, q.Path, mode == messages.WatchPersistentRecursive)
	start := f.ok(c, r)
	c.pending.Frames = jute.AppendInt(c.pending.Frames, int32(messages.ErrOK))
	f.end(c, r, start)
}

// changeWatches serves checkWatches and removeWatches, which differ in whether the watches stay.
func (f *Processor) changeWatches(c *connState, r *messages.Request, d *jute.Decoder) {
	q := jute.DecodePathMode(d)
	kind := messages.WatcherType(q.Mode)
	if d.Err() != nil || kind < messages.WatcherChildren || kind > messages.WatcherPersistentRecursive {
		f.fail(c, r, messages.ErrMarshalling)
		return
	}
	found := false
	if r.Op == messages.OpCheckWatches {
		found = f.watches.Has(c.id, q.Path, kind)
	} else {
		found = f.watches.Remove(c.id, q.Path, kind)
	}
	code := messages.ErrOK
	if !found {
		code = messages.ErrNoWatcher
	}
	f.header(c, r, f.tree.LastZxid(), code)
}
