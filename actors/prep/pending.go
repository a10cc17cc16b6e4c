package prep

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// record is what prep must know of a node to validate a write: the state in the tree plus everything that is proposed and
// not yet applied.
type record struct {
	zxid     messages.Zxid // of the latest proposal that changed it
	czxid    messages.Zxid
	mzxid    messages.Zxid
	pzxid    messages.Zxid
	ctime    int64
	mtime    int64
	exists   bool
	isNew    bool // created by a proposal, and in the overlay ever since
	acl      []messages.ACL
	owner    messages.Owner
	version  int32
	aversion int32
	creates  int64 // children ever created: the counter of sequence numbers
	children int
	data     int // bytes
}

// newRecord returns the record of a node that the transaction with the given zxid and time creates.
func newRecord(t *messages.CreateTxn, zxid messages.Zxid, time int64) record {
	return record{
		exists: true, isNew: true, czxid: zxid, mzxid: zxid, pzxid: zxid, ctime: time, mtime: time, acl: t.ACL, owner: t.Owner, data: len(t.Data),
	}
}

// stat returns the Stat that the tree will report for the node.
func (r *record) stat() messages.Stat {
	return messages.Stat{
		Czxid: r.czxid, Mzxid: r.mzxid, Pzxid: r.pzxid, Ctime: r.ctime, Mtime: r.mtime, Version: r.version, Aversion: r.aversion,
		Cversion: int32(2*r.creates - int64(r.children)), EphemeralOwner: int64(r.owner.Session()), DataLength: int32(r.data),
		NumChildren: int32(r.children),
	}
}

func (r *record) counters() tree.Counters {
	return tree.Counters{Version: r.version, Aversion: r.aversion, Creates: r.creates}
}

// sessionState is a session that is being opened or closed by a proposal.
type sessionState struct {
	zxid    messages.Zxid
	closing bool // otherwise the session is being opened
}

// usage is what proposals in flight add to a quota's usage. It is negative if they take away more than they add.
type usage struct{ count, bytes, names int64 }

func (u *usage) add(o usage) { *u = usage{u.count + o.count, u.bytes + o.bytes, u.names + o.names} }

// pending is prep's private overlay over the tree. An entry stays until the last proposal that changed it has been applied;
// from then on the tree says the same.
type pending struct {
	tree        *tree.Tree // set only while a batch is validated
	hint        tree.Hint  // for the path of the request that is validated
	finder      tree.Finder
	finderZxid  messages.Zxid // the state of the tree for which finder is valid
	nodes       recordTable
	deleted     map[string]tree.Counters // of nodes whose deletion is proposed; an entry that is undone stays, as a bound may be too high
	owned       map[messages.Owner]int   // how many of nodes are ephemerals of that owner
	newChildren newChildren
	sessions    map[messages.SessionID]sessionState
	quotas      map[string]*usage            // entries outlive their proposals, so that the next write does not allocate
	owning      map[messages.SessionID]usage // what proposals in flight add to a session's ephemerals and the bytes of their paths
	queue       engine.FIFO[pendingChange]
	undo        []undoStep // the records of earlier proposals that the multi has replaced
	inMulti     bool
	released    []pendingChange // what the multi takes away from quotas; it counts once the whole multi is valid
	speculation *speculation    // nil: no change has to be undone
	pace        pace
	settled     messages.Zxid // see settleUsage
}

// pendingChange says what to forget when its transaction has been applied.
type pendingChange struct {
	zxid    messages.Zxid
	path    string             // a node, or …
	session messages.SessionID // … a session, or …
	quota   *usage             // … the usage of a quota
	usage   usage              // of the quota; of an ephemeral node, which is that of the session as well
	entry   uint32             // a hint for the node's entry
}

type undoStep struct {
	path string
	old  record
	had  bool // otherwise the overlay had no record
}

func newPending() *pending {
	return &pending{
		deleted:  map[string]tree.Counters{},
		owned:    map[messages.Owner]int{},
		sessions: map[messages.SessionID]sessionState{},
		quotas:   map[string]*usage{},
		owning:   map[messages.SessionID]usage{},
	}
}

// get returns the node's record; ok is false when the node doesn't exist.
func (p *pending) get(path string) (r record, ok bool) {
	if e := p.nodes.find(path); e != nil {
		return e.record, e.exists
	}
	n, ok := p.lookup(path)
	if !ok {
		return record{}, false
	}
	s := n.Stat()
	r.exists = true
	r.czxid, r.mzxid, r.pzxid = s.Czxid, s.Mzxid, s.Pzxid
	r.ctime, r.mtime = s.Ctime, s.Mtime
	r.acl, r.owner = n.ACL(), n.Owner()
	r.version, r.aversion = s.Version, s.Aversion
	r.creates = n.Creates()
	r.children = int(s.NumChildren)
	r.data = int(s.DataLength)
	return r, true
}

// maxFinderPath is the length up to which paths use the finder. The tree has a longer-lived cache for the parents of deep nodes.
const maxFinderPath = 128

// lookup finds a node in the tree. Consecutive operations often name siblings, which share the lookup of their parent.
func (p *pending) lookup(path string) (tree.Node, bool) {
	if len(path) > maxFinderPath {
		return p.tree.LookupStringHinted(path, p.hint)
	}
	if zxid := p.tree.LastZxid(); zxid != p.finderZxid {
		p.finder, p.finderZxid = tree.Finder{}, zxid
	}
	return p.finder.Lookup(p.tree, path, p.hint)
}

// bury keeps the counters of a node that is being deleted until the tree has them.
func (p *pending) bury(path string, r *record) {
	if c := r.counters(); c != (tree.Counters{}) {
		p.deleted[path] = p.deleted[path].Max(c)
	}
}

// buried returns an upper bound of the counters that deleted nodes at a path had.
func (p *pending) buried(path string) tree.Counters { return p.tree.Deleted(path).Max(p.deleted[path]) }

// must returns the record of a node that is known to exist.
func (p *pending) must(path string) record {
	r, ok := p.get(path)
	if !ok {
		panic("prep: " + path + " does not exist")
	}
	return r
}

// set enters the state of a node after a proposal. A multi may change one node, such as a parent, for each of its operations. Only the
// first of these changes needs to be undone and forgotten.
func (p *pending) set(path string, r *record, zxid messages.Zxid) {
	e, had := p.nodes.findOrAdd(path)
	first := !had || e.zxid != zxid
	if first && p.speculation != nil {
		p.speculation.nodes = append(p.speculation.nodes, undoStep{path, e.record, had})
	}
	if first && had && p.inMulti {
		p.undo = append(p.undo, undoStep{path, e.record, had})
	}
	if first || r.owner.IsEphemeral() || e.owner.IsEphemeral() { // countEphemeral needs an entry of its own
		p.queue.Add(pendingChange{zxid: zxid, path: path, entry: e.number})
	}
	p.put(e, r)
	e.zxid = zxid
}

// The overlay of nodes changes only in disown, put and remove: disown takes an old record before it is replaced or removed,
// put the new one. They count each owner's ephemerals, so that closing a session that has proposed none needn't search the
// overlay. Ten thousand sessions that expire together would otherwise each search what the others have left there.
func (p *pending) disown(old *record) {
	if old.exists && old.owner.IsEphemeral() {
		if p.owned[old.owner]--; p.owned[old.owner] == 0 {
			delete(p.owned, old.owner)
		}
	}
}

func (p *pending) put(e *entry, r *record) {
	p.disown(&e.record)
	p.newChildren.update(e, r.isNew)
	e.record = *r
	if r.exists && r.owner.IsEphemeral() {
		p.owned[r.owner]++
	}
}

func (p *pending) remove(e *entry) {
	p.disown(&e.record)
	p.newChildren.update(e, false)
	if len(p.deleted) > 0 {
		delete(p.deleted, e.path)
	}
	p.nodes.remove(e)
}

// restore undoes one step.
func (p *pending) restore(s *undoStep) {
	if e, _ := p.nodes.findOrAdd(s.path); s.had {
		p.put(e, &s.old)
	} else {
		p.remove(e)
	}
}

// begin starts a multi, whose changes may have to be undone.
func (p *pending) begin() (mark int) {
	p.inMulti = true
	return p.queue.Len()
}

// end keeps or undoes what the multi has changed since begin.
func (p *pending) end(mark int, keep bool) {
	p.inMulti = false
	if keep {
		for _, c := range p.released {
			p.account(&c)
		}
	} else {
		p.rollBack(mark)
	}
	p.undo, p.released = emptied(p.undo), emptied(p.released)
}

// rollBack restores the records that a multi has replaced, and removes those that it has added.
func (p *pending) rollBack(mark int) {
	for i := range p.undo {
		p.pace.work()
		p.restore(&p.undo[i])
	}
	for _, c := range p.queue.Items()[mark:] {
		p.pace.work()
		if e := p.nodes.find(c.path); e != nil && e.zxid == c.zxid {
			p.remove(e)
		}
	}
	p.forgetSince(mark)
}

// forgetSince drops the changes since a mark, after their records and sessions have been restored.
func (p *pending) forgetSince(mark int) {
	for _, c := range p.queue.Items()[mark:] {
		p.discharge(&c)
	}
	p.queue.Cut(mark)
}

func (p *pending) setSession(id messages.SessionID, s sessionState) {
	if p.speculation != nil {
		p.speculation.session(id, p.sessions)
	}
	p.sessions[id] = s
	p.queue.Add(pendingChange{zxid: s.zxid, session: id})
}

// account adds to a quota's usage until the transaction has been applied.
func (p *pending) account(c *pendingChange) {
	if p.inMulti && (c.usage.count < 0 || c.usage.bytes < 0) {
		p.released = append(p.released, *c)
		return
	}
	c.quota.add(c.usage)
	p.queue.Add(*c)
}

func addUsage[K comparable](sums map[K]usage, key K, u usage) {
	sum := sums[key]
	sum.add(u)
	if sum == (usage{}) {
		delete(sums, key)
		return
	}
	sums[key] = sum
}

// discharge takes back what a change has added to sums.
func (p *pending) discharge(c *pendingChange) {
	switch back := (usage{-c.usage.count, -c.usage.bytes, -c.usage.names}); {
	case c.usage == usage{}:
	case c.quota != nil:
		c.quota.add(back)
	default:
		addUsage(p.owning, c.session, back)
	}
}

// countEphemeral notes that the node that was entered last is an ephemeral that comes (1) or goes (-1), if it is one.
func (p *pending) countEphemeral(owner messages.Owner, path string, by int64) {
	if !owner.IsEphemeral() {
		return
	}
	items := p.queue.Items()
	c := &items[len(items)-1]
	c.session, c.usage = owner.Session(), usage{count: by, bytes: by * int64(len(path))}
	addUsage(p.owning, c.session, c.usage)
}

// ephemeralUse is how many ephemerals a session has once all proposals are applied, and how many bytes their paths have.
func (p *pending) ephemeralUse(id messages.SessionID) (count, bytes int64) {
	n, bytes := p.tree.EphemeralUse(id)
	more := p.owning[id]
	return int64(n) + more.count, bytes + more.bytes
}

// trim forgets what the tree has by now, and returns how many changes that were.
func (p *pending) trim(applied messages.Zxid) int {
	changes, n := p.queue.Items(), 0
	for ; n < len(changes) && changes[n].zxid <= applied; n++ {
		p.pace.work()
		c := &changes[n]
		p.discharge(c)
		switch {
		case c.quota != nil:
		case c.path == "":
			if s, ok := p.sessions[c.session]; ok && s.zxid <= applied {
				delete(p.sessions, c.session)
			}
		default:
			if e := p.nodes.findHinted(c.path, c.entry); e != nil && e.zxid <= applied {
				p.remove(e)
			}
		}
	}
	p.queue.Drop(n)
	p.shrink()
	return n
}

// checkSession tells whether a session may write.
func (p *pending) checkSession(id messages.SessionID) messages.ErrCode {
	if s, ok := p.sessions[id]; ok {
		if s.closing {
			return messages.ErrSessionExpired
		}
		return messages.ErrOK
	}
	if _, ok := p.tree.Session(id); !ok {
		return messages.ErrSessionExpired
	}
	return messages.ErrOK
}

// keeps tells whether a node that an owner has in the tree is still there, and the owner's, once all proposals are applied.
func (p *pending) keeps(path string, owner messages.Owner) bool {
	e := p.nodes.find(path)
	return e == nil || (e.exists && e.owner == owner)
}
