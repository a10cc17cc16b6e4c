package guarantees

import (
	"cmp"
	"slices"
	"sort"

	"github.com/troupekeeper/troupe/messages"
)

// G1: writes are linearizable, and an acknowledged write is not lost.
//
// The zxids of the writes are their linearization. It must agree with real time, and each node must go through the states that the writes
// produce in that order.

// timeline holds writes by the moment at which they were known to be finished, to find the newest write before any moment.
type timeline []finishedWrite

type finishedWrite struct {
	at     moment
	newest *request // after sort, the write with the highest zxid up to this entry
}

func (t timeline) sort() {
	slices.SortStableFunc(t, func(a, b finishedWrite) int { return cmp.Compare(a.at.order, b.at.order) })
	for i := 1; i < len(t); i++ {
		if t[i-1].newest.committed > t[i].newest.committed {
			t[i].newest = t[i-1].newest
		}
	}
}

// newestBefore returns the write with the highest zxid among those that were finished before m, or nil.
func (t timeline) newestBefore(m moment) *request {
	if i := sort.Search(len(t), func(i int) bool { return !t[i].at.before(m) }); i > 0 {
		return t[i-1].newest
	}
	return nil
}

func (c *checker) checkWrites() {
	byZxid := map[messages.Zxid]*request{}
	for _, r := range c.requests {
		if r.committed != 0 {
			c.acknowledged = append(c.acknowledged, finishedWrite{r.answered, r})
			other := byZxid[r.committed]
			c.expect(other == nil, "G1", "two writes have the same zxid: %v and %v", other, r)
			byZxid[r.committed] = r
		}
	}
	c.acknowledged.sort()
	nodes := slices.DeleteFunc(c.sortedNodes(), func(n *node) bool { return !n.written() })
	for _, n := range nodes {
		c.checkValues(n)
	}
	for _, n := range nodes {
		c.checkExistence(n)
		c.checkVersions(n)
	}
	for _, r := range c.requests {
		switch earlier := c.acknowledged.newestBefore(r.sent); {
		case earlier == nil:
		case r.committed != 0:
			c.expect(r.committed > earlier.committed, "G1", "%v is ordered before %v, which was acknowledged before it was sent", r, earlier)
		case r.isWrite() && r.outcome == rejected:
			c.expect(r.zxid >= earlier.committed, "G1", "%v was rejected in a state that lacks the acknowledged write %v", r, earlier)
		}
	}
}

// checkValues verifies that each value that was read comes from a write that was not rejected. If only one unanswered write has that
// value, the node's mzxid is the zxid of that write.
func (c *checker) checkValues(n *node) {
	for _, s := range n.states {
		if s.value == nil {
			continue
		}
		var source *request
		unique := true
		for _, change := range n.byValue[*s.value] {
			if r := change.by; r.sent.before(s.by.answered) && (r.committed == 0 || r.committed == s.stat.Mzxid) {
				unique = unique && (source == nil || source == r)
				source = r
			}
		}
		c.expect(source != nil, "G1", "%s has a value that no write can have stored at that mzxid: %v", n.path, s)
		if source != nil && unique {
			source.committed = s.stat.Mzxid
		}
	}
}

// checkExistence verifies that a node appears and disappears only if something can have created or deleted it.
func (c *checker) checkExistence(n *node) {
	var owner messages.SessionID
	ownerKnown := false
	for i, s := range n.states {
		if i > 0 && !s.result {
			last := n.states[i-1]
			recreated := last.stat != nil && s.stat != nil && last.stat.Czxid != s.stat.Czxid
			if last.exists && (!s.exists || recreated) && n.possible(deletes, last, s) == 0 {
				c.checkDisappearance(n, last, s, owner, ownerKnown)
			}
			created := n.possible(creates, last, s) > 0
			c.expect(created || !s.exists || last.exists && !recreated, "G1", "%s appeared without a create: %v, but %v", n.path, last, s)
			ownerKnown = ownerKnown && !created
		}
		switch {
		case !s.exists:
			ownerKnown = false
		case s.stat != nil:
			owner, ownerKnown = messages.SessionID(s.stat.EphemeralOwner), true
		}
		if session := c.sessionByID[owner]; ownerKnown && session != nil {
			session.owned(n, s)
		}
	}
}

// checkDisappearance examines a node that no client has deleted.
func (c *checker) checkDisappearance(n *node, last, next *state, owner messages.SessionID, ownerKnown bool) {
	if ownerKnown && owner != 0 {
		if session := c.sessionByID[owner]; session != nil && last.at < next.at {
			session.lost(n, next)
			return
		}
	}
	deletedByServer := func(c *change) bool { return c.swept || c.ephemeral && !ownerKnown }
	ok := last.at < next.at && (slices.ContainsFunc(n.changes, deletedByServer) || slices.ContainsFunc(n.uncertain, deletedByServer))
	c.expect(ok, "G1", "%s disappeared without a delete: %v, but %v", n.path, last, next)
}

// checkVersions verifies that each acknowledged write remains visible until a later one replaces it, and that each set counts once.
func (c *checker) checkVersions(n *node) {
	var last *state
	for _, s := range n.states {
		if s.stat == nil {
			continue
		}
		switch {
		case s.stat.Mzxid > s.at:
			c.expect(false, "G1", "%s shows a later write than its reply: %v", n.path, s)
		case last == nil:
		case s.stat.Mzxid == last.stat.Mzxid:
			c.expect(s.stat.Version == last.stat.Version, "G1", "%s has two versions for one write: %v, but %v", n.path, last, s)
		case s.stat.Mzxid <= last.at:
			c.expect(false, "G1", "%s lost a write: %v, but %v", n.path, last, s)
		case s.stat.Czxid == last.stat.Czxid:
			added, limit := int(s.stat.Version-last.stat.Version), n.possible(sets, last, s)
			for _, change := range s.by.changes {
				if change.kind == sets && change.path == n.path {
					limit++
				}
			}
			c.expect(added >= 1 && added <= limit, "G1", "%s was set 1 to %d times between %v and %v", n.path, limit, last, s)
		}
		last = s
	}
}
