package subtree

import (
	"context"
	"errors"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// ACLOptions configure SetACL.
type ACLOptions struct {
	Version int32 // expected ACL version of each node; -1 matches any
	SkipTop bool  // set only the ACLs of the descendants
	// Changed is called for each node whose ACL was set. It may be nil.
	Changed func(path string, stat messages.Stat)
	// Left is called with the reason for each node whose ACL was not set. It may be nil.
	Left func(path string, err error)
	// Progress is called with the number of nodes done and the total. It may be nil.
	Progress func(done, of int)
}

// Rights summarizes how a subtree's ACLs compare with a new ACL.
type Rights struct {
	Path   string `json:"path"`
	Nodes  int64  `json:"nodes"`
	Same   int64  `json:"same"` // nodes that already have the ACL
	Denied int64  `json:"denied"`

	nodes   []original
	counter Counter
}

// CompareACL lists all nodes of a subtree before SetACL changes any, because the new ACL may forbid listing their children. The
// optional callback each is called for every node that has a different ACL.
func CompareACL(ctx context.Context, p Place, acl []messages.ACL, each func(path string, has []messages.ACL) error) (*Rights, error) {
	return Counter{Place: p}.compareACL(ctx, acl, each)
}

// CompareACL is like the function of that name, but SetACL then leaves out each node that was recreated or got another ACL in the meantime.
func (c Counter) CompareACL(ctx context.Context, acl []messages.ACL) (*Rights, error) {
	return c.compareACL(ctx, acl, nil)
}

func (c Counter) compareACL(ctx context.Context, acl []messages.ACL, each func(path string, has []messages.ACL) error) (*Rights, error) {
	r := &Rights{Path: c.Path, counter: c}
	add := func(path string, stat messages.Stat) {
		r.nodes = append(r.nodes, original{path: path, guard: jute.Guard{Czxid: stat.Czxid, Version: -1, Aversion: stat.Aversion, Creates: -1}})
	}
	denied := func(path string) {
		r.Denied++
		var stat messages.Stat
		if c.Stat != nil {
			stat = c.Stat(path)
		}
		add(path, stat) // a user may be allowed to set the ACL of a node without being allowed to read it
		if c.Denied != nil {
			c.Denied(path)
		}
	}
	o := client.WalkOptions{ACL: true, Denied: denied, Progress: c.Progress}
	err := c.Client.Walk(ctx, c.Path, o, func(n *client.Walked) error {
		r.Nodes++
		add(n.Path, n.Stat)
		if aclDigest(n.ACL) == aclDigest(acl) {
			r.Same++
			return nil
		}
		if each == nil {
			return nil
		}
		return each(n.Path, n.ACL)
	})
	return r, err
}

// Digest identifies the listed nodes and their ACLs. It changes if a node is created, deleted or recreated, or if its ACL is set.
func (r *Rights) Digest() string {
	var set nodeSet
	for _, n := range r.nodes {
		set.add(n.path, n.guard.Czxid, n.guard.Aversion)
	}
	return set.digest()
}

// request returns the setACL request for a listed node.
func (r *Rights) request(n original, q *jute.SetACLRequest) client.Record {
	if r.counter.Guards {
		q.Version = jute.GuardedVersion
		return Guarded(q, n.guard)
	}
	if r.counter.Stat != nil { // ZooKeeper can compare only the version
		q.Version = n.guard.Aversion
	}
	return q
}

// SetACL sets the same ACL on all nodes that CompareACL listed, and returns how many it changed. A node that cannot be changed does not
// stop the others.
func (r *Rights) SetACL(ctx context.Context, c *client.Client, acl []messages.ACL, o ACLOptions) (changed int64, err error) {
	w := Writer{c: c}
	for i, n := range r.nodes {
		path := n.path
		if o.SkipTop && path == r.Path {
			continue
		}
		record := r.request(n, &jute.SetACLRequest{Path: c.ServerPath(path), ACL: acl, Version: o.Version})
		s := &write{path: path, op: messages.OpSetACL, record: record}
		var stat messages.Stat // filled in by s.settled if the reply was lost
		s.settled = func(ctx context.Context) bool {
			got, now, err := c.ACL(ctx, path)
			stat = now
			return err == nil && aclDigest(got) == aclDigest(acl)
		}
		s.done = func(err error) error {
			switch {
			case errors.Is(err, messages.ErrNoNode) && path != r.Path: // it was deleted in the meantime
			case errors.Is(err, messages.ErrNoAuth), errors.Is(err, messages.ErrBadVersion):
				if o.Left != nil {
					o.Left(path, err)
				}
			case err != nil:
				return err
			default:
				if d := s.call.Decoder(); s.call.Err == nil {
					stat = jute.DecodeStat(&d)
				}
				if changed++; o.Changed != nil {
					o.Changed(path, stat)
				}
			}
			if o.Progress != nil {
				o.Progress(i+1, len(r.nodes))
			}
			return nil
		}
		if err := w.send(ctx, s); err != nil {
			err = w.End(ctx, err)
			return changed, err
		}
	}
	err = w.End(ctx, nil)
	return changed, err
}

// LocksOut reports whether setting acl on a node would prevent the session from changing the node's ACL again, because no entry grants
// the admin permission to one of its identities. It returns false if that cannot be determined, as with an ip entry.
func LocksOut(ctx context.Context, c *client.Client, acl []messages.ACL) (bool, error) {
	ids, err := c.WhoAmI(ctx)
	if errors.Is(err, messages.ErrUnimplemented) { // older servers close the connection after this request
		return false, awaitServer(ctx, c)
	}
	if err != nil {
		return false, ignoreCode(err)
	}
	for _, a := range acl {
		if a.Perms&messages.PermAdmin == 0 {
			continue
		}
		if a.ID.Scheme == messages.SchemeWorld || a.ID.Scheme == messages.SchemeAuth || a.ID.Scheme == messages.SchemeIP {
			return false, nil
		}
		for _, id := range ids {
			user, _, _ := strings.Cut(a.ID.ID, ":") // whoAmI returns a digest user without the hash
			if id.Scheme == a.ID.Scheme && (id.ID == a.ID.ID || id.ID == user) {
				return false, nil
			}
		}
	}
	for _, id := range ids {
		if id.Scheme == messages.SchemeSuper {
			return false, nil
		}
	}
	return true, nil
}
