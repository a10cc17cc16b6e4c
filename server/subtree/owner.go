package subtree

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// ownership is how a path relates to the subtrees of users.
type ownership struct {
	private bool   // it is in a subtree, where the server gives the probed permissions to no outsider
	owner   string // empty if the leader withholds it
	above   bool   // it is an ancestor of a subtree; a leader that runs 0.5 or earlier does not report that
}

// probeOwnership sends a guarded request to open the node at a path without chroot. In a subtree, the leader refuses it. Elsewhere it
// fails too, because no node matches its guard.
func probeOwnership(ctx context.Context, c *client.Client, path string, perms messages.Perm) (o ownership, err error) {
	open := &jute.SetACLRequest{Path: path, ACL: messages.WorldACL(perms), Version: jute.GuardedVersion}
	err = repeat(ctx, c, func() error {
		call := c.Send(messages.OpSetACL, &guarded{open, jute.Guard{Czxid: math.MaxInt64}})
		err := call.Wait(ctx)
		o.private = errors.Is(err, messages.ErrInvalidACL)
		if ignoreCode(err) == nil && call.Rejection != nil && call.Rejection.Stage == messages.SubtreesPath {
			o.owner, o.above = call.Rejection.Reason, !o.private
		}
		return err
	})
	return o, ignoreCode(err)
}

// handover gives the nodes of a source to the owner of their destination.
type handover struct {
	known    bool
	from, to string // the owners of the source and the destination; empty if there is none
	guess    bool   // the source's owner is taken to be the first user with the admin permission in its ACLs
}

func isLogin(entry messages.ACL) bool { return entry.ID.Scheme == auth.SchemeSASL }

// firstAdmin returns the first user with the admin permission, or "".
func firstAdmin(acl []messages.ACL) string {
	for _, entry := range acl {
		if isLogin(entry) && entry.Perms&messages.PermAdmin != 0 {
			return entry.ID.ID
		}
	}
	return ""
}

// reassign gives a node to the owner of the destination, if there is one.
func (p *Plan) reassign(ctx context.Context, n *Node) (err error) {
	h := &p.handover
	if !h.known && !n.keepACL && slices.ContainsFunc(n.ACL, isLogin) {
		*h, err = p.findOwners(ctx, n)
	}
	if h.guess {
		h.from = cmp.Or(h.from, firstAdmin(n.ACL))
	}
	n.ACL = policy.Reassign(n.ACL, h.from, h.to)
	return err
}

// findOwners determines the owners of the source and the destination. first is the first node whose ACL names a user.
func (p *Plan) findOwners(ctx context.Context, first *Node) (handover, error) {
	destination, err := p.ownershipOf(ctx, "")
	h := handover{known: true, to: destination.owner, guess: true}
	if err != nil || h.to == "" {
		return h, err
	}
	if live, ok := p.source.(Place); ok {
		source, err := probeOwnership(ctx, live.Client, live.Client.ServerPath(live.Path), messages.PermAll)
		h.from = source.owner
		return h, err
	}
	file, ok := p.source.(*File)
	if !ok || !messages.ValidPath(file.Source) {
		return h, nil
	}
	// An export has no field for the owner, because earlier releases would reject it. The current owner of its path is the best evidence.
	source, err := probeOwnership(ctx, p.to.Client, file.Source, messages.PermAll)
	switch {
	case err != nil:
		return h, err
	case file.users[source.owner]:
		h.from = source.owner
	case source.owner == h.to:
		// The nodes may exclude the owner deliberately. Only the subtree's root shows that the export is from the time of another owner.
		h.guess = false
		parent, err := probeOwnership(ctx, p.to.Client, messages.ParentPath(file.Source), messages.PermAll)
		if now := p.now[""]; first.Path == "" && !parent.private && (now == nil || !now.hasACL(first.ACL)) {
			h.from = firstAdmin(first.ACL)
		}
		return h, err
	}
	return h, nil
}

// ownershipOf returns the ownership of a relative path at the destination. It probes only the top, and the children of nodes that are
// ancestors of a subtree.
func (p *Plan) ownershipOf(ctx context.Context, path string) (o ownership, err error) {
	if o, ok := p.probed[path]; ok {
		return o, nil
	}
	if path != "" {
		if o, err = p.ownershipOf(ctx, parentOf(path)); err != nil || !o.above {
			return o, err
		}
	}
	o, err = probeOwnership(ctx, p.to.Client, p.to.Client.ServerPath(p.to.at(path)), messages.PermAll)
	p.probed[path] = o
	return o, err
}

// noteOtherUsers adds to Plan.OtherUsers if a node's ACL would be written to a user's subtree.
func (p *Plan) noteOtherUsers(ctx context.Context, n *Node) error {
	now := p.now[n.Path]
	written := !n.keepACL && !n.Owner.IsEphemeral() && (now == nil || !now.hasACL(n.ACL))
	mayHaveOwners := p.Counters || p.handover.known // this spares other servers a request that they may not understand
	if !written || !mayHaveOwners || messages.IsOpenACL(n.ACL) {
		return nil
	}
	o, err := p.ownershipOf(ctx, n.Path)
	if o.owner != "" {
		p.OtherUsers = policy.AppendOthers(p.OtherUsers, n.ACL, o.owner)
	}
	return err
}
