package final

import (
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// noZxid is the zxid of events that no single transaction has caused.
const noZxid int64 = -1

// watchesAtOnce is how many watches of a client that has left are forgotten before others' requests get their turn.
const watchesAtOnce = 64

// mayWatch tells whether a connection may set so many more watches. If not, it answers the request.
func (f *Processor) mayWatch(c *connState, r *messages.Request, more int) bool {
	room := f.hasWatchRoom(c, r, more)
	if !room {
		f.fail(c, r, messages.ErrBadArguments)
	}
	return room
}

// hasWatchRoom reports whether a connection may set this many more watches, and logs the limit if it may not.
func (f *Processor) hasWatchRoom(c *connState, r *messages.Request, more int) bool {
	if f.maxWatches == 0 {
		return true
	}
	has := int64(f.watches.Load(c.id) + more)
	err := auth.Over(messages.ErrBadArguments, "watches on one connection", "maxWatchesPerConnection", has, int64(f.maxWatches))
	if err != nil {
		f.overLimit(r, err)
	}
	return err == nil
}

func (f *Processor) addWatch(c *connState, r *messages.Request, d *jute.Decoder) {
	q := jute.DecodePathMode(d)
	mode := messages.WatchMode(q.Mode)
	if d.Err() != nil || (mode != messages.WatchPersistent && mode != messages.WatchPersistentRecursive) {
		f.fail(c, r, messages.ErrMarshalling)
		return
	}
	if !f.mayWatch(c, r, 1) {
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
