package recipes

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// registeredNode decides which node at a path belongs to a Registration, and writes it.
//
// A Registration replaces another client's node only once, when it starts. Afterwards it replaces only its own nodes of former sessions,
// so two live registrants never alternate.
//
// A write can be conditional on a node's version, but not on its owner. A new node therefore never starts at the version of the node that
// was last seen at the path, so that a delayed delete or set by the previous owner fails.
type registeredNode struct {
	path     string
	settings settings

	data  []byte
	dirty bool // data may differ from the node's data

	session  *client.Client // the last session that tried to create the node
	creators []int64        // the sessions with a create that may have succeeded and whose node has not been read yet
	created  messages.Zxid  // czxid of the last own node, or an upper bound until it has been read; 0 before the first
	owner    int64          // session of the last own node
	started  bool           // a node has been created, so other clients' nodes are no longer replaced
	seenZero bool           // the last node that was read had version 0
	replaced bool           // the last node that was read belongs to another client
}

// owns reports whether this registration created the node. The session alone does not show that, because two registrations can share one.
func (n *registeredNode) owns(_ []byte, stat client.Stat) bool {
	return stat.Czxid <= n.created && stat.EphemeralOwner == n.owner || slices.Contains(n.creators, stat.EphemeralOwner)
}

// reconcile returns nil when the node exists on session s with the data of update, or with the current data if update is nil.
func (n *registeredNode) reconcile(ctx context.Context, s *client.Client, update *dataUpdate) error {
	data, dirty := n.data, n.dirty
	if update != nil {
		data, dirty = update.data, true
	}
	for {
		stored, stat, err := getLatest(ctx, s, n.path)
		if err == nil {
			n.observe(stat)
		}
		switch id, _ := s.Session(); {
		case errors.Is(err, client.ErrNoNode):
			err = n.create(ctx, s, data)
		case err != nil:
			return err
		case n.replaced && n.started:
			return ErrReplaced
		case stat.EphemeralOwner == 0:
			return fmt.Errorf("a persistent node has this path; delete it or choose another path: %w", client.ErrNodeExists)
		case n.replaced || stat.EphemeralOwner != int64(id):
			err = n.create(ctx, s, data, client.DeleteOp(n.path, stat.Version))
		case dirty && !bytes.Equal(stored, data):
			if _, err = s.Set(ctx, n.path, data, stat.Version); err == nil {
				n.dirty = false
				return nil
			}
		default:
			n.dirty = false
			return nil
		}
		if errors.Is(err, client.ErrNoNode) {
			if err := ensureParents(ctx, s, n.path, n.settings); err != nil {
				return err
			}
		} else if err != nil && !errors.Is(err, client.ErrNodeExists) && !errors.Is(err, client.ErrBadVersion) {
			return err
		}
	}
}

func (n *registeredNode) observe(stat client.Stat) {
	n.seenZero, n.replaced = stat.Version == 0, !n.owns(nil, stat)
	if !n.replaced {
		n.created, n.owner, n.creators = stat.Czxid, stat.EphemeralOwner, nil
		n.started = true
	}
}

// create creates the node in one transaction with the operations in first.
func (n *registeredNode) create(ctx context.Context, s *client.Client, data []byte, first ...client.Op) (err error) {
	options := client.CreateOptions{Mode: client.Ephemeral, ACL: n.settings.acl}
	createOp := func(data []byte) client.Op {
		op := client.CreateOp(n.path, data, options)
		op.Op = messages.OpCreate2 // its result has the czxid
		return op
	}
	n.session = s
	var results []jute.MultiResult
	if n.seenZero {
		results, err = s.Multi(ctx, append(first, createOp(nil), client.SetOp(n.path, data, 0))...)
	}
	if !n.seenZero || errors.Is(err, client.ErrNoAuth) { // a read-only node cannot start at version 1
		results, err = s.Multi(ctx, append(first, createOp(data))...)
	}
	switch id, _ := s.Session(); {
	case err == nil && len(results) > len(first): // ZooKeeper 3.8 omits the czxid, so the session's last zxid is the best bound
		n.created, n.owner, n.creators = cmp.Or(results[len(first)].Stat.Czxid, s.LastZxid()), int64(id), nil
	case err == nil, client.OutcomeOf(err) == client.OutcomeUnknown:
		n.creators = append(n.creators, int64(id))
	}
	n.started = n.started || err == nil
	return err
}

// remove deletes the own node. If its session ends first, the server deletes the node.
func (n *registeredNode) remove(ctx context.Context) error {
	if n.session == nil || n.created == 0 && len(n.creators) == 0 {
		return nil
	}
	err := deleteIf(ctx, n.session, n.path, n.owns)
	if n.session.Err() != nil || ctx.Err() != nil {
		return nil //nolint:nilerr // the node ends with the session, or the caller has stopped waiting
	}
	return err
}
