package final

import (
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// noZxid is the zxid of events that no single transaction has caused.
const noZxid int64 = -1

// watchesAtOnce is how many watches of a client that has left are forgotten before others' requests get their turn.
const watchesAtOnce = 64

// mayWatch tells whether a connection may set so many more watches. If not, it answers the request.
func (f *Processor) mayWatch(c *connState, r *messages.Request, more int) bool {
	if f.maxWatches == 0 {
		return true
	}
	has := int64(f.watches.Load(c.id) + more)
	err := auth.Over(messages.ErrBadArguments, "watches on one connection", "maxWatchesPerConnection", has, int64(f.maxWatches))
	if err == nil {
		return true
	}
	f.overLimit(r, err)
	f.fail(c, r, messages.ErrBadArguments)
	return false
}

// setWatches registers the watches of a client that has reconnected. What has changed since the last zxid that the client
// has seen is told at once, before the reply.
func (f *Processor) setWatches(c *connState, r *messages.Request, d *jute.Decoder) {
	q := jute.DecodeSetWatches(d, r.Op)
	if d.Err() != nil {
		f.fail(c, r, messages.ErrMarshalling)
		return
	}
	f.spend(c, len(r.Body))
	if !f.mayWatch(c, r, len(q.Data)+len(q.Exist)+len(q.Child)+len(q.Persistent)+len(q.PersistentRecursive)) {
		return
	}
	lists := []struct {
		paths []string
		set   func(*connState, messages.Zxid, string)
	}{
		{q.Data, f.resetData}, {q.Exist, f.resetExist}, {q.Child, f.resetChild},
		{q.Persistent, f.resetPersistent}, {q.PersistentRecursive, f.resetRecursive},
	}
	if r.Op == messages.OpSetWatches {
		lists = lists[:3]
	}
	for _, list := range lists {
		if list.paths == nil { // as in ZooKeeper, where the lists before a null one count
			f.fail(c, r, messages.ErrMarshalling)
			return
		}
		var hints tree.Hints
		for i, path := range list.paths {
			if next := list.paths[i:]; i%tree.PrefetchGroup == 0 {
				hints = f.tree.Prefetch(len(next), func(j int) string { return next[j] })
			}
			f.hint = hints[i%tree.PrefetchGroup]
			list.set(c, q.RelativeZxid, path)
		}
	}
	f.header(c, r, f.tree.LastZxid(), messages.ErrOK)
}

func (f *Processor) resetData(c *connState, seen messages.Zxid, path string) {
	n, ok := f.tree.LookupStringHinted(path, f.hint)
	switch {
	case !ok:
		f.event(c, noZxid, messages.EventNodeDeleted, path)
	case int64(n.Mzxid()) > int64(seen):
		f.event(c, noZxid, messages.EventNodeDataChanged, path)
	default:
		f.watches.AddData(c.id, path)
	}
}

func (f *Processor) resetExist(c *connState, _ messages.Zxid, path string) {
	if _, ok := f.tree.LookupStringHinted(path, f.hint); ok {
		f.event(c, noZxid, messages.EventNodeCreated, path)
	} else {
		f.watches.AddData(c.id, path)
	}
}

func (f *Processor) resetChild(c *connState, seen messages.Zxid, path string) {
	n, ok := f.tree.LookupStringHinted(path, f.hint)
	switch {
	case !ok:
		f.event(c, noZxid, messages.EventNodeDeleted, path)
	case int64(n.Pzxid()) > int64(seen):
		f.event(c, noZxid, messages.EventNodeChildrenChanged, path)
	default:
		f.watches.AddChild(c.id, path)
	}
}

func (f *Processor) resetPersistent(c *connState, _ messages.Zxid, path string) {
	f.watches.AddPersistent(c.id, path, false)
}

func (f *Processor) resetRecursive(c *connState, _ messages.Zxid, path string) {
	f.watches.AddPersistent(c.id, path, true)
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
