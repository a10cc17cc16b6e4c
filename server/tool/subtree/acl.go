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

	paths []string
}

// CompareACL lists all nodes of a subtree before SetACL changes any, because the new ACL may forbid listing their children. The
// optional callback each is called for every node that has a different ACL.
func CompareACL(ctx context.Context, p Place, acl []messages.ACL, each func(path string, has []messages.ACL) error) (*Rights, error) {
	r := &Rights{Path: p.Path}
	denied := p.Denied
	p.Denied = func(path string) {
		r.Denied++
		r.paths = append(r.paths, path) // a user may be allowed to set the ACL of a node without being allowed to read it
		if denied != nil {
			denied(path)
		}
	}
	o := client.WalkOptions{ACL: true, Denied: p.Denied, Progress: p.Progress}
	err := p.Client.Walk(ctx, p.Path, o, func(n *client.Walked) error {
		r.Nodes++
		r.paths = append(r.paths, n.Path)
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

// SetACL sets the same ACL on all nodes that CompareACL listed, and returns how many it changed. A node that cannot be changed does not
// stop the others.
func (r *Rights) SetACL(ctx context.Context, c *client.Client, acl []messages.ACL, o ACLOptions) (changed int64, err error) {
	w := Writer{c: c}
	for i, path := range r.paths {
		if o.SkipTop && path == r.Path {
			continue
		}
		s := &write{path: path, op: messages.OpSetACL, record: &jute.SetACLRequest{Path: c.ServerPath(path), ACL: acl, Version: o.Version}}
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
				o.Progress(i+1, len(r.paths))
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
