package final

import (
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

func namesSeveral(op messages.OpCode) bool {
	return op == messages.OpMulti || op == messages.OpMultiRead || op.Base() == messages.OpSetWatches
}

// requestPath returns the path of a request that names one node, or "".
func requestPath(r *messages.Request) (path string) {
	if !namesSeveral(r.Op) {
		d := jute.NewDecoder(r.Body)
		for t := range jute.Targets(&d, r.Op) {
			path = t.Path
		}
	}
	return path
}

// partsOf returns the paths of a request that can name several, each with the size of its path and value. It returns nil for other
// requests and for malformed ones.
func partsOf(r *messages.Request) (parts []engine.PathTraffic) {
	if !namesSeveral(r.Op) {
		return nil
	}
	d := jute.NewDecoder(r.Body)
	for t := range jute.Targets(&d, r.Op) {
		if r.Op == messages.OpMultiRead && !r.Keeper && t.Op != messages.OpGetData && t.Op != messages.OpGetChildren {
			return nil
		}
		parts = append(parts, engine.PathTraffic{Path: t.Path, In: len(t.Path) + t.ValueSize})
	}
	if d.Err() != nil {
		return nil
	}
	return parts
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
