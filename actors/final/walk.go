package final

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A walk step blocks all other requests, so it is limited to about 0.2 milliseconds. A step ends when one of these budgets is used up.
const (
	walkNodes  = 500       // nodes visited
	walkSearch = 256 << 10 // bytes of node data searched
	walkReply  = 64 << 10  // bytes of the reply; a larger node is sent by itself
)

const (
	// maxWalks is the maximum number of concurrent walks per connection. Starting another one closes the least recently used.
	maxWalks = 16
	// maxUsages is the maximum number of subtrees in one list of a usage report.
	maxUsages = 1000
	// The server does not match patterns or names that exceed these lengths, because the matching time grows with the product of the two
	// lengths. It returns such nodes unfiltered, and the client filters them.
	maxPatternLen, maxMatchedNameLen = 256, 4096
)

// walk is a client's incremental traversal of a subtree.
type walk struct {
	id     int64
	path   string
	walker *tree.Walker
	usage  *messages.UsageCounter // nil if the client wants the nodes themselves
	seen   int64

	searched   int           // bytes of a node's data already searched without a match
	searchNode tree.Node     // the node being searched
	version    messages.Zxid // its mzxid when the search started
}

// walkStep is the state of one walk request.
type walkStep struct {
	*walk
	f      *Processor
	c      *connState
	r      *messages.Request
	q      jute.WalkRequest
	start  int // offset of the node list in the frames
	found  int32
	nodes  int // nodes that may still be visited
	search int // bytes that may still be searched

	acl     uint32 // ACL id of the previous node
	allowed bool   // whether the client may read nodes with that ACL
	known   bool
}

func (f *Processor) walk(c *connState, r *messages.Request, d *jute.Decoder) {
	q := jute.DecodeWalkRequest(d)
	if d.Err() != nil {
		f.fail(c, r, messages.ErrMarshalling)
		return
	}
	w := c.takeWalk(q.Cursor, q.Path)
	if q.Cursor == 0 && !q.End {
		if _, code := f.readable(r.Identities, []byte(q.Path)); code != messages.ErrOK {
			f.fail(c, r, code)
			return
		}
		w = f.beginWalk(&q)
	}
	start := f.ok(c, r)
	s := walkStep{walk: w, f: f, c: c, r: r, q: q, start: len(c.pending.Frames), nodes: walkNodes, search: walkSearch}
	c.pending.Frames = jute.AppendInt(c.pending.Frames, 0)
	end := jute.WalkReply{Lost: w == nil && !q.End}
	switch {
	case w == nil:
	case q.End:
		w.walker.Close()
		end.Seen = w.seen
		if w.usage != nil {
			end.Usage = w.usage.Report()
		}
	default:
		if w.walker.Visit(s.visit) {
			end.Cursor = w.id
			c.keepWalk(w)
		} else if w.usage != nil {
			end.Usage = w.usage.Report()
		}
		end.Seen = w.seen
		f.spend(c, (walkNodes-s.nodes)*nodeCost)
	}
	binary.BigEndian.PutUint32(c.pending.Frames[s.start:], uint32(s.found))
	c.pending.Frames = jute.AppendWalkEnd(c.pending.Frames, &end)
	count(&f.nsReads, q.Path, len(c.pending.Frames)-start+f.lent)
	f.end(c, r, start)
}

func (f *Processor) beginWalk(q *jute.WalkRequest) *walk {
	f.lastWalk = max(f.lastWalk+1, int64(f.tree.LastZxid())) // avoids ids issued by a previous Processor
	w := &walk{id: f.lastWalk, path: q.Path}
	w.walker, _ = f.tree.NewWalker(q.Path)
	if q.Usage {
		w.usage = messages.NewUsageCounter(int(q.Depth), int(min(max(q.Most, 0), maxUsages)))
	}
	return w
}

// takeWalk removes and returns the walk with the given id, or returns nil.
func (c *connState) takeWalk(id int64, path string) *walk {
	i := slices.IndexFunc(c.walks, func(w *walk) bool { return w.id == id && w.path == path })
	if i < 0 {
		return nil
	}
	w := c.walks[i]
	c.walks = slices.Delete(c.walks, i, i+1)
	return w
}

func (c *connState) keepWalk(w *walk) {
	if len(c.walks) == maxWalks {
		c.walks[0].walker.Close()
		c.walks = slices.Delete(c.walks, 0, 1)
	}
	c.walks = append(c.walks, w)
}

// visit processes one node and reports whether the step has budget for another.
func (s *walkStep) visit(path []byte, n tree.Node) bool {
	s.nodes--
	more := s.nodes > 0
	if !s.mayRead(n) {
		s.seen++
		s.walker.Skip()
		if s.usage != nil {
			s.usage.Deny()
		} else {
			s.c.pending.Frames = jute.AppendBool(jute.AppendBuffer(s.c.pending.Frames, orRoot(path)), true)
			s.found++
		}
		return more && s.hasRoom(0)
	}
	stat := n.Stat()
	if s.usage != nil {
		s.seen++
		s.usage.Add(path, &stat)
		return more
	}
	fits := s.q.Find.FitsStat(&stat) && s.fitsName(path)
	if fits && len(s.q.Find.Value) > 0 {
		var known bool
		if fits, known = s.fitsValue(n); !known {
			s.walker.Stay()
			return false
		}
	}
	if !fits {
		s.seen++
		return more && s.search > 0
	}
	data := n.Data()
	if !s.q.Data {
		data = nil
	}
	if s.found > 0 && !s.hasRoom(len(data)) {
		s.walker.Stay()
		return false
	}
	s.seen++
	s.appendNode(path, n, &stat, data)
	return more && s.search > 0 && s.hasRoom(0)
}

// mayRead reports whether the client may read n. It reuses the result for consecutive nodes with the same ACL.
func (s *walkStep) mayRead(n tree.Node) bool {
	if id := n.ACLID(); !s.known || id != s.acl {
		s.acl, s.known = id, true
		s.allowed = s.f.auth.Allowed(n.ACL(), messages.PermRead, s.r.Identities)
	}
	return s.allowed
}

func (s *walkStep) fitsName(path []byte) bool {
	pattern := &s.q.Find
	name := path[bytes.LastIndexByte(path, '/')+1:]
	return pattern.Name == "" || len(pattern.Name) > maxPatternLen || len(name) > maxMatchedNameLen || pattern.FitsName(string(name))
}

// fitsValue searches the node's data as far as this step's budget allows. The result `known` is false if part of the data remains to be
// searched.
func (s *walkStep) fitsValue(n tree.Node) (fits, known bool) {
	if s.searchNode != n || s.version != n.Mzxid() || s.searched > len(n.Data()) { // a restore can change a node's data but keep an old zxid
		s.searched, s.searchNode, s.version = 0, n, n.Mzxid()
	}
	wanted, data := s.q.Find.Value, n.Data()[s.searched:]
	part := data[:min(len(data), max(s.search, 0)+len(wanted)-1)]
	s.search -= len(part)
	if bytes.Contains(part, wanted) || len(part) == len(data) {
		s.searchNode = tree.Node{}
		return bytes.Contains(part, wanted), true
	}
	s.searched += len(part) - len(wanted) + 1
	return false, false
}

// hasRoom reports whether size more bytes fit into the reply.
func (s *walkStep) hasRoom(size int) bool {
	return len(s.c.pending.Frames)-s.start+s.f.lent+size < walkReply
}

func (s *walkStep) appendNode(path []byte, n tree.Node, stat *messages.Stat, data []byte) {
	dst := jute.AppendBool(jute.AppendBuffer(s.c.pending.Frames, orRoot(path)), false)
	dst = jute.AppendInt(jute.AppendLong(jute.AppendStat(dst, stat), int64(n.Owner())), n.Creates())
	var acl []messages.ACL
	if s.q.ACL {
		acl = s.f.shownACL(s.r, n.ACL())
	}
	s.c.pending.Frames = jute.AppendACL(dst, acl)
	s.f.value(s.c, n, data)
	s.found++
}

// orRoot returns the path as clients write it, with "/" for the root.
func orRoot(path []byte) []byte {
	if len(path) == 0 {
		return []byte(messages.RootPath)
	}
	return path
}
