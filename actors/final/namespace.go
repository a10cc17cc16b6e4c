package final

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// `namespaces` counts the bytes read or written per namespace. A namespace is the first element of a path. Clients tend to
// repeat requests, so runs of equal values are batched and the summary of the last namespace is cached.
type namespaces struct {
	set   *engine.SummarySet
	known map[string]*engine.Summary
	name  string
	of    *engine.Summary // summary for name; nil before the first request
	bytes int64
	times int64 // number of consecutive requests with that size
}

// knownNamespaces limits the number of cached summaries, so that the summaries of deleted nodes are not kept forever.
const knownNamespaces = 1024

// maxCachedPath limits the memory of the cache, whose keys refer to the paths that they were cut from.
const maxCachedPath = 4096

// `count` adds a request to the totals for its path's namespace. The root has no namespace. The path must be that of a node, because
// its namespace becomes a metric label.
func count[P string | []byte](s *namespaces, path P, bytes int) {
	if len(path) < 2 {
		return
	}
	if end := 1 + len(s.name); s.of == nil || len(path) < end || string(path[1:end]) != s.name || len(path) > end && path[end] != '/' {
		s.flush()
		s.find(string(path))
	}
	if v := int64(len(path) + bytes); v != s.bytes {
		s.flush()
		s.bytes = v
	}
	s.times++
}

func (s *namespaces) find(path string) {
	name := messages.Namespace(path)
	if s.of = s.known[name]; s.of == nil {
		if s.known == nil || len(s.known) >= knownNamespaces {
			s.known = map[string]*engine.Summary{}
		}
		s.of = s.set.Of(name)
		if len(path) <= maxCachedPath {
			s.known[name] = s.of
		}
	}
	s.name = name
}

// flush records the batched values in the summary.
func (s *namespaces) flush() {
	if s.times > 0 {
		s.of.Observe(s.bytes, s.times)
		s.times = 0
	}
}

// countWritten counts the bytes that a transaction wrote.
func (ap *applier) countWritten(body messages.TxnBody) {
	s := &ap.nsWrites
	switch b := body.(type) {
	case *messages.CreateTxn:
		count(s, b.Path, len(b.Data))
	case *messages.SetDataTxn:
		count(s, b.Path, len(b.Data))
	case *messages.DeleteTxn:
		count(s, b.Path, 0)
	case *messages.CloseSessionTxn:
		for _, path := range b.Paths {
			count(s, path, 0)
			ap.worked(1)
		}
	case *messages.MultiTxn:
		for i := range b.Ops {
			ap.countWritten(b.Ops[i].Body)
			ap.worked(1)
		}
	}
}
