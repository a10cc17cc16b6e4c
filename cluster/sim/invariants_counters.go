package sim

import (
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// counters records what clients could have seen before a restore. The values come from the servers' trees, not from the history's model
// of a restore.
type counters struct {
	seen     map[string][]counterState // the states of each path, oldest first
	recorded messages.Zxid             // the zxid up to which they are recorded
	grants   []grant
}

// counterState holds a node's counters as of a zxid.
type counterState struct {
	zxid messages.Zxid
	stat messages.Stat
	data string
	next int64 // sequence number of the next child
}

// grant records a new session and when its client received it.
type grant struct {
	opened messages.Zxid
	at     int64
}

// checkCounters records the counters of a tree that is newer than all previously recorded trees. If a restore has happened since the
// previous tree, it also checks each restored node. The node's counters must be at least as high as every value that they have had
// since the backup, and its version must be higher than any version that had different data.
func (o *operator) checkCounters(s *server, shared *tree.Shared) {
	last := shared.LastZxid()
	if last <= o.recorded {
		return
	}
	var restore messages.Zxid
	for z := range o.restores {
		if _, known := o.history.index[z]; known && o.recorded < z && z <= last {
			restore = max(restore, z)
		}
	}
	o.recorded = last
	shared.Read(func(t *tree.Tree) {
		t.Walk(func(name []byte, n tree.Node) bool {
			path := string(name)
			if strings.HasPrefix(path, messages.SystemPath) {
				return true
			}
			now, seen := counterState{last, n.Stat(), string(n.Data()), n.Creates()}, o.seen[path]
			if restore != 0 && now.stat.Czxid <= restore {
				o.checkRestored(s, path, now, o.restores[restore])
			}
			if len(seen) == 0 || seen[len(seen)-1].stat != now.stat {
				o.seen[path] = append(seen, now)
			}
			return true
		})
	})
}

func (o *operator) checkRestored(s *server, path string, now counterState, backup messages.Zxid) {
	o.stats.add("operator: counters of a restored node checked")
	for _, was := range o.seen[path] {
		a, b := was.stat, now.stat
		back := b.Version < a.Version || b.Cversion < a.Cversion || b.Aversion < a.Aversion || now.next < was.next ||
			b.Mzxid < a.Mzxid || b.Pzxid < a.Pzxid
		if was.zxid >= backup && (back || now.data != was.data && b.Version == a.Version) {
			o.fail(countersAdvance, "after a restore %s has %s with %+v and the next sequence number %d; at %v it had %+v and %d",
				s.name, path, b, now.next, was.zxid, a, was.next)
		}
	}
}

// forgetAfter drops the records of transactions that a recovery has lost.
func (c *counters) forgetAfter(fork messages.Zxid) {
	c.recorded = min(c.recorded, fork)
	c.grants = slices.DeleteFunc(c.grants, func(g grant) bool { return g.opened > fork })
	for path, seen := range c.seen {
		c.seen[path] = slices.DeleteFunc(seen, func(s counterState) bool { return s.zxid > fork })
	}
}

func (o *operator) sessionGranted(id messages.SessionID) {
	o.grants = append(o.grants, grant{o.history.sessions[id].opened, o.clock.us})
}

// checkSession checks a reply. Once any client has been granted a session after a restore, no session from before the restore may be
// served. Only requests that were sent after that grant are checked, because a reply may be delayed.
func (o *operator) checkSession(v *visit, q question, h jute.ReplyHeader) {
	state := o.history.sessions[v.c.session]
	if state == nil || h.Err == messages.ErrSessionExpired {
		return
	}
	if _, restored := o.restores[state.closed]; !restored {
		return
	}
	o.stats.add("operator: old session served after a restore")
	if i := slices.IndexFunc(o.grants, func(g grant) bool { return g.opened > state.closed && g.at < q.at }); i >= 0 {
		v.errorf(countersAdvance, "%v#%d is served, but the restore %v has ended the session, and a new one was granted %d ms before the request",
			q.op, q.xid, state.closed, (q.at-o.grants[i].at)/1000)
	}
}
