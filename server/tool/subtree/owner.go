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
	above   bool   // it is an ancestor of a subtree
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

// reassign gives a node to the owner of the destination, if there is one. If the source's owner is unknown, it is taken to be the first
// user with the admin permission in the source's ACLs.
func (p *Plan) reassign(ctx context.Context, n *Node) (err error) {
	h := &p.handover
	if !h.known && !n.keepACL && slices.ContainsFunc(n.ACL, isLogin) {
		*h, err = p.findOwners(ctx, n)
	}
	h.from = cmp.Or(h.from, firstAdmin(n.ACL))
	n.ACL = policy.Reassign(n.ACL, h.from, h.to)
	return err
}

// findOwners determines the owners of the source and the destination. first is the first node whose ACL names a user.
func (p *Plan) findOwners(ctx context.Context, first *Node) (handover, error) {
	destination, err := p.ownershipOf(ctx, "")
	h := handover{known: true, to: destination.owner}
	if err != nil || h.to == "" {
		return h, err
	}
	if live, ok := p.source.(Place); ok {
		source, err := probeOwnership(ctx, live.Client, live.Client.ServerPath(live.Path), messages.PermAll)
		h.from = source.owner
		return h, err
	}
	if file, ok := p.source.(*File); ok && messages.ValidPath(file.Source) {
		h.from, err = p.ownerOfExport(ctx, file, first, h.to)
	}
	return h, err
}

// ownerOfExport returns the user that owned the nodes of an export, or "" if it must be guessed. An export has no field for that, because
// release 0.7 would reject it. The evidence is the subtree that now contains the exported path. to owns the destination.
func (p *Plan) ownerOfExport(ctx context.Context, file *File, first *Node, to string) (string, error) {
	var root, owner string
	for path := file.Source; path != messages.RootPath; path = messages.ParentPath(path) {
		o, err := probeOwnership(ctx, p.to.Client, path, messages.PermAll)
		if err != nil {
			return "", err
		}
		if o.owner == "" {
			break
		}
		root, owner = path, o.owner
	}
	// Other nodes may exclude the owner deliberately. A root that does so is from the time of another owner, unless it still has that ACL.
	isOwnedRoot := file.Source == root && first.Path == "" && firstAdmin(first.ACL) != ""
	namesOwner := slices.ContainsFunc(first.ACL, func(entry messages.ACL) bool { return isLogin(entry) && entry.ID.ID == owner })
	unchanged := p.now[""] != nil && p.now[""].hasACL(first.ACL)
	ownPlace := p.to.Client.ServerPath(p.to.Path) == file.Source
	administers := file.users[owner]&messages.PermAdmin != 0
	switch {
	case ownPlace && administers:
		return owner, nil
	case owner == "", isOwnedRoot && !namesOwner && !unchanged:
		return "", nil
	case administers, file.users[owner] != 0 && owner == to:
		return owner, nil
	case !ownPlace:
		return "", nil
	case !p.Counters && !unchanged: // a seal drops the other users from a non-admin's ACLs, which would leave none
		if seal, err := probeOwnership(ctx, p.to.Client, root, messages.PermRead); seal.private || err != nil {
			return "", err
		}
	}
	return owner, nil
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
	if !written || !p.knowsPut || messages.IsOpenACL(n.ACL) {
		return nil
	}
	o, err := p.ownershipOf(ctx, n.Path)
	if o.owner != "" {
		p.OtherUsers = policy.AppendOthers(p.OtherUsers, n.ACL, o.owner)
	}
	return err
}
