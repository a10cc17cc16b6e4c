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
	walkNodes = 500       // nodes visited
	walkWork  = 256 << 10 // units of work for ACL checks, name patterns, value searches and usage reports; see budget
	walkReply = 64 << 10  // bytes of the reply; a larger node is sent by itself
)

const (
	// maxWalks is the maximum number of concurrent walks per connection. The server refuses to start another one, with a reply that has
	// Lost set. Every client handles that reply by trying again and eventually using standard requests.
	maxWalks = 16
	// walkAbandoned is the time without a step, in microseconds, after which a walk may be closed to make room for a new one.
	walkAbandoned = 60e6
	// maxUsages is the maximum number of subtrees in one list of a usage report.
	maxUsages = 1000
	// maxPatternWork limits the work of matching one name, which grows with the product of the lengths of pattern and name. Above the limit
	// the server returns the node unfiltered, and the client filters it.
	maxPatternWork = walkWork / 2
	// searchPrefix is the number of leading bytes of a value that a search scans for. The rest is compared separately at each occurrence,
	// because the time that bytes.Index takes for a long value is not linear.
	searchPrefix = 32
	// minSearch is the number of bytes that a step searches even if its budget is used up, so that the walk always advances.
	minSearch = 4 << 10
)

// walk is a client's incremental traversal of a subtree.
type walk struct {
	id     int64
	path   string
	walker *tree.Walker
	usage  *messages.UsageCounter // nil if the client wants the nodes themselves
	seen   int64
	used   int64 // time of the last step, in monotonic microseconds

	searched   int           // bytes of a node's data already searched without a match
	searchNode tree.Node     // the node being searched
	version    messages.Zxid // its mzxid when the search started
}

// walkStep is the state of one walk request.
type walkStep struct {
	*walk
	budget
	reader *reader
	c      *connState
	r      *messages.Request
	q      jute.WalkRequest
	start  int // offset of the node list in the frames
	found  int32
	nodes  int // nodes that may still be visited
}

func (rd *reader) walk(c *connState, r *messages.Request, d *jute.Decoder) {
	q := jute.DecodeWalkRequest(d)
	if d.Err() != nil {
		rd.replies.fail(c, r, messages.ErrMarshalling)
		return
	}
	w := c.takeWalk(q.Cursor, q.Path)
	if q.Cursor == 0 && !q.End {
		if _, code := rd.readable(r.Identities, []byte(q.Path)); code != messages.ErrOK {
			rd.replies.fail(c, r, code)
			return
		}
		if c.admitWalk(rd.replies.now) {
			w = rd.beginWalk(&q)
		}
	}
	if w != nil && len(q.Find.Value) > 0 && rd.replies.values != nil && rd.replies.values.Selects(r) {
		// A search in the stored values would miss encoded ones and reveal redacted ones. The client falls back to standard requests.
		w.walker.Close()
		w = nil
	}
	start := rd.replies.ok(c, r)
	s := walkStep{walk: w, budget: rd.newBudget(r, walkWork), reader: rd, c: c, r: r, q: q, start: len(c.pending.Frames), nodes: walkNodes}
	c.pending.Frames = jute.AppendInt(c.pending.Frames, 0)
	end := jute.WalkReply{Lost: !q.End}
	if w != nil {
		end = s.run()
	}
	binary.BigEndian.PutUint32(c.pending.Frames[s.start:], uint32(s.found))
	c.pending.Frames = jute.AppendWalkEnd(c.pending.Frames, &end)
	if w != nil { // otherwise the path has not been checked and must not become a metric label
		count(&rd.nsReads, w.path, rd.replies.size(c, start))
	}
	rd.replies.end(c, r, start)
}

// run performs the step, charges its work to the connection, and returns the end of the reply.
func (s *walkStep) run() (end jute.WalkReply) {
	if s.q.End {
		s.walker.Close()
	}
	more := s.walker.Visit(s.visit)
	if !more && s.usage != nil {
		if more = !s.usage.Leave(nil, &s.work); !more {
			end.Usage = s.usage.Report()
		}
	}
	if more && !s.q.End {
		end.Cursor, s.used = s.id, s.reader.replies.now
		s.c.walks = append(s.c.walks, s.walk)
	}
	end.Seen = s.seen
	s.reader.replies.spend(s.c, (walkNodes-s.nodes)*nodeCost+(walkWork-s.work)/workPerCost)
	return end
}

func (rd *reader) beginWalk(q *jute.WalkRequest) *walk {
	rd.lastWalk = max(rd.lastWalk+1, int64(rd.tree.LastZxid())) // avoids ids issued by a previous Processor
	w := &walk{id: rd.lastWalk, path: q.Path}
	w.walker, _ = rd.tree.NewWalker(q.Path)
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

// admitWalk reports whether the connection may start another walk. At the limit, it closes the least recently used walk if the client
// has abandoned it.
func (c *connState) admitWalk(nowUs int64) bool {
	if len(c.walks) == maxWalks && nowUs-c.walks[0].used >= walkAbandoned {
		c.walks[0].walker.Close()
		c.walks = slices.Delete(c.walks, 0, 1)
	}
	return len(c.walks) < maxWalks
}

// visit processes one node and reports whether the step has budget for another.
func (s *walkStep) visit(path []byte, n tree.Node) bool {
	if s.q.IsLookup() {
		s.walker.Skip()
	}
	s.nodes--
	s.work -= len(path) / bytesPerWork
	if !s.mayRead(n) {
		s.seen++
		s.walker.Skip()
		switch {
		case messages.IsUserStoreACL(n.ACL()): // no client may read the stored users, so a walk is complete without them
		case s.usage != nil:
			s.usage.Deny()
		default:
			s.c.pending.Frames = jute.AppendBool(jute.AppendBuffer(s.c.pending.Frames, orRoot(path)), true)
			s.found++
		}
		return s.hasBudget()
	}
	stat := n.Stat()
	if s.usage != nil {
		if !s.usage.Leave(path, &s.work) {
			s.walker.Stay()
			return false
		}
		s.seen++
		s.usage.Add(path, &stat)
		return s.hasBudget()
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
		return s.hasBudget()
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
	return s.hasBudget()
}

// hasBudget reports whether the step may visit another node.
func (s *walkStep) hasBudget() bool { return s.nodes > 0 && s.work > 0 && s.hasRoom(0) }

func (s *walkStep) fitsName(path []byte) bool {
	if s.q.Find.Name == "" {
		return true
	}
	name := path[bytes.LastIndexByte(path, '/')+1:]
	work := patternWork * int64(len(s.q.Find.Name)) * int64(len(name)+1)
	if work > maxPatternWork {
		return true
	}
	s.work -= int(work)
	return s.q.Find.FitsName(string(name))
}

// fitsValue searches the node's data as far as this step's budget allows. The result `known` is false if part of the data remains to be
// searched.
func (s *walkStep) fitsValue(n tree.Node) (fits, known bool) {
	if s.searchNode != n || s.version != n.Mzxid() || s.searched > len(n.Data()) { // a restore can change a node's data but keep an old zxid
		s.searched, s.searchNode, s.version = 0, n, n.Mzxid()
	}
	wanted, data := s.q.Find.Value, n.Data()
	prefix := wanted[:min(len(wanted), searchPrefix)]
	for first := true; !fits && s.searched+len(wanted) <= len(data); first = false {
		if s.work <= 0 && !first {
			return false, false
		}
		starts := min(len(data)-len(wanted)+1-s.searched, max(s.work, minSearch))
		if at := bytes.Index(data[s.searched:][:starts+len(prefix)-1], prefix); at >= 0 {
			fits, starts = bytes.HasPrefix(data[s.searched+at:], wanted), at+1
			s.work -= candidateWork + len(wanted)/bytesPerWork
		}
		s.searched += starts
		s.work -= starts
	}
	s.searchNode = tree.Node{}
	return fits, true
}

// hasRoom reports whether size more bytes fit into the reply.
func (s *walkStep) hasRoom(size int) bool {
	return s.reader.replies.size(s.c, s.start)+size < walkReply
}

func (s *walkStep) appendNode(path []byte, n tree.Node, stat *messages.Stat, data []byte) {
	dst := jute.AppendBool(jute.AppendBuffer(s.c.pending.Frames, orRoot(path)), false)
	statAt := len(dst)
	dst = jute.AppendWalkCreates(jute.AppendLong(jute.AppendStat(dst, stat), int64(n.Owner())), &s.q, n.Creates())
	var acl []messages.ACL
	if s.q.ACL {
		acl = s.reader.shownACL(s.r, path, n.ACL())
		s.chargeACL(acl)
	}
	s.c.pending.Frames = jute.AppendACL(dst, acl)
	at := len(s.c.pending.Frames)
	s.reader.replies.value(s.c, n, data)
	if s.reader.replies.values != nil && s.q.Data {
		s.reader.replies.values.Add(&s.c.pending, string(orRoot(path)), at, statAt)
	}
	s.found++
}

// orRoot returns the path as clients write it, with "/" for the root.
func orRoot(path []byte) []byte {
	if len(path) == 0 {
		return []byte(messages.RootPath)
	}
	return path
}
