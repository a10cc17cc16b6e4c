package final

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/watch"
)

// requestOverhead is the size of a request's frame without its record, in bytes.
const requestOverhead = 4 + jute.RequestHeaderSize

// endPart records where the result of one read of a multiRead ends, so that its bytes are attributed to the right path.
func (enc *encoder) endPart(c *connState, start int) {
	if enc.metrics.PathObserver.Load() != nil {
		enc.partEnds = append(enc.partEnds, enc.size(c, start))
	}
}

// observeReply reports a request whose reply has this many bytes. Each path that the request names is reported as one operation. Bytes
// that belong to no single operation are divided evenly.
func (enc *encoder) observeReply(observe func(engine.PathTraffic), r *messages.Request, out int) {
	in := requestOverhead + len(r.Body)
	parts := partsOf(r)
	if len(parts) == 0 {
		if path := requestPath(r); path != "" {
			observe(engine.PathTraffic{Path: path, Requests: 1, In: in, Out: out})
		}
		return
	}
	if n := len(parts); len(enc.partEnds) == n && enc.partEnds[n-1] <= out { // otherwise the request has failed as a whole
		previous := 0
		for i, end := range enc.partEnds {
			parts[i].Out, previous = end-previous, end
		}
		out -= previous
	}
	for i := range parts {
		in -= parts[i].In
	}
	for i, p := range parts {
		left := len(parts) - i
		inShare, outShare := in/left, out/left
		in, out = in-inShare, out-outShare
		observe(engine.PathTraffic{Path: p.Path, Requests: 1, In: p.In + inShare, Out: p.Out + outShare})
	}
}

// requestPath returns the path of a request that names one node, or "".
func requestPath(r *messages.Request) string {
	switch r.Op.Base() {
	case messages.OpPing, messages.OpCloseSession, messages.OpWhoAmI, messages.OpMulti, messages.OpMultiRead, messages.OpSetWatches:
		return ""
	case messages.OpReconfig:
		return messages.ConfigPath
	case messages.OpListWithOptions: // a version precedes the path
		return jute.PeekPath(r.Body[min(4, len(r.Body)):])
	}
	return jute.PeekPath(r.Body)
}

// partsOf returns the paths of a request that can name several, each with the size of its path and value. It returns nil for other
// requests and for malformed ones.
func partsOf(r *messages.Request) (parts []engine.PathTraffic) {
	d := jute.NewDecoder(r.Body)
	var ops []jute.MultiOp
	switch op := r.Op.Base(); {
	case op == messages.OpMultiRead && r.Keeper:
		ops = jute.DecodeKeeperMultiRead(&d)
	case op == messages.OpMulti, op == messages.OpMultiRead:
		ops = jute.DecodeMulti(&d, op == messages.OpMultiRead)
	case op == messages.OpSetWatches:
		q := jute.DecodeSetWatches(&d, r.Op)
		for _, path := range slices.Concat(q.Data, q.Exist, q.Child, q.Persistent, q.PersistentRecursive) {
			parts = append(parts, engine.PathTraffic{Path: path, In: len(path)})
		}
	}
	if d.Err() != nil {
		return nil
	}
	for _, op := range ops {
		path, data := pathAndData(op.Record)
		parts = append(parts, engine.PathTraffic{Path: path, In: len(path) + len(data)})
	}
	return parts
}

func pathAndData(record any) (string, []byte) {
	switch q := record.(type) {
	case jute.CreateRequest:
		return q.Path, q.Data
	case jute.SetDataRequest:
		return q.Path, q.Data
	case jute.PathVersion:
		return q.Path, nil
	case jute.RemoveRecursiveRequest:
		return q.Path, nil
	case jute.CheckStatRequest:
		return q.Path, nil
	case jute.PathWatch:
		return string(q.Path), nil
	case jute.ListRequest:
		return string(q.Path), nil
	}
	return "", nil
}

// WatchedPaths requests a portion of all watched paths. Set From to 0 in the first query, and to the Next field of the previous response
// after that. The response is a *PathWatches.
type WatchedPaths struct{ From int }

// PathWatches lists watched paths.
type PathWatches struct {
	Paths    []string
	Watchers []int // the number of connections that watch each path
	Next     int   // 0 after the last portion
}

func (q WatchedPaths) answer(table *watch.Table) any {
	a := &PathWatches{}
	a.Next = table.EachPath(q.From, pathsAtOnce, func(path string, conns int) {
		a.Paths, a.Watchers = append(a.Paths, path), append(a.Watchers, conns)
	})
	return a
}
