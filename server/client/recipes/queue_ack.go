package recipes

import (
	"context"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/server/client"
)

// Ack must delete the node that was delivered, and no later one with the same name. Comparing the czxid first is not enough, because a
// purge can fall between the read and the deletion. Ack therefore creates the pin, a child of the item, before it compares. The item
// cannot be deleted without its children, so a transaction that still finds the pin acts on the node that was compared.
//
// The pin is not created at the start of the delivery, because it makes a plain delete of the item fail. For the same reason a simple queue
// has none: consumers in other languages delete its items without a lock.
const pinPrefix = "ack-"

// maxRereadBytes is the size up to which Ack downloads an item again in order to save a request. A multiRead cannot read only a Stat.
const maxRereadBytes = 16 << 10

// Ack removes the item from the queue. It fails with the cause of Context if that has ended, and with ErrNodeDeleted if the item or its
// lock was deleted. If the error wraps ErrUnknownOutcome, the item may have been removed; after any other error, this call has not removed
// it. After an error, call Ack again or call Release.
//
// After a lost reply, Ack succeeds if the item and its lock are gone. If an operator has deleted the lock in the meantime, a purge or
// another consumer may have removed the item instead.
//
// Ack fails with client.ErrBadVersion if the item was changed, and with client.ErrNotEmpty while it has a child. Its own child ack-HEX
// proves that the item has not been replaced. With WithSimpleQueue, or if an ACL or a quota forbids that child, Ack could delete a new
// item of the same name, so stop the consumers of such a queue before deleting its node.
func (it *Item) Ack(ctx context.Context) error {
	err := it.busy.enter(ctx)
	if err == nil {
		err = it.ack(ctx)
		it.busy.leave()
	}
	if err == nil {
		<-it.hold.removed.Done() // sends no request; a later Release then succeeds even if its context has ended
	}
	return describe("acknowledge", it.Path(), err)
}

// ack implements Ack. The caller must have entered it.busy.
func (it *Item) ack(ctx context.Context) error {
	err := it.hold.session.Retry(ctx, func() error {
		err := it.consume(ctx)
		if err != nil && it.ackSent && (it.hold.life.Err() != nil || isLostItem(err)) {
			return it.resolveAck(ctx, err)
		}
		return err
	})
	switch {
	case err == nil:
		it.locked, it.ackSent = false, false
		it.hold.end(ErrReleased)
		if len(it.rest) > 0 {
			it.queue.backlog.putBack(it.name)
		}
	case it.ackSent:
		return fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
	case isLostItem(err):
		it.hold.end(err)
	default:
		_ = it.deletePin(ctx) // after an error, the next Ack or Release deletes it
	}
	return err
}

// isLostItem reports whether err means that no further attempt to acknowledge can succeed.
func isLostItem(err error) bool {
	return errors.Is(err, ErrNodeDeleted) || errors.Is(err, client.ErrBadVersion)
}

// resolveAck returns nil if an acknowledgment whose reply was lost has left its expected result, and otherwise failure.
func (it *Item) resolveAck(ctx context.Context, failure error) error {
	s := it.hold.session
	_, stat, err := getLatest(ctx, s, it.Path())
	if ignoreNoNode(err) != nil {
		return err
	}
	changed := stat.Czxid != it.stat.Czxid || len(it.rest) > 0 && stat.Mzxid != it.stat.Mzxid
	_, claimErr := s.Exists(ctx, it.hold.node)
	_, lockErr := it.checkLock(ctx)
	switch {
	case !changed || claimErr == nil || lockErr == nil:
		it.ackSent = false
		return failure
	case errors.Is(lockErr, ErrNodeDeleted):
		return ignoreNoNode(claimErr)
	}
	return lockErr
}

// consume removes the item's first message and the nodes of the delivery in one transaction.
func (it *Item) consume(ctx context.Context) error {
	s := it.hold.session
	if err := context.Cause(it.Context()); err != nil {
		return err
	}
	pinned, err := it.createPin(ctx)
	if err != nil {
		return err
	}
	stat, err := it.checkNodes(ctx)
	if err != nil {
		return err
	}
	ops := []client.Op{client.DeleteOp(it.hold.node, client.AnyVersion), client.DeleteOp(it.lock(), client.AnyVersion)}
	if pinned {
		ops = append(ops, client.DeleteOp(it.pin(), client.AnyVersion))
		stat.NumChildren--
	}
	if stat.NumChildren > 0 { // an earlier attempt or delivery has left its pin
		if err := it.deleteLeftovers(ctx, it.Path(), pinPrefix, func(node string) bool { return pinned && node == it.pin() }); err != nil {
			return err
		}
	}
	remove := client.DeleteOp(it.Path(), it.stat.Version)
	if len(it.rest) > 0 {
		remove = client.SetOp(it.Path(), it.queue.layout.encode(it.rest...), it.stat.Version)
	}
	_, err = s.Multi(ctx, append(ops, remove)...)
	switch {
	case client.OutcomeOf(err) == client.OutcomeUnknown:
		it.ackSent = true
	case errors.Is(err, client.ErrNoNode):
		return fmt.Errorf("%w: %w", ErrNodeDeleted, err)
	case errors.Is(err, client.ErrNotEmpty): // otherwise the item would be delivered again and again, ahead of all others
		stat.NumChildren = max(stat.NumChildren, 1) // the child may be newer than the Stat
		_ = it.skip(stat, err)
	case errors.Is(err, client.ErrBadVersion):
		return fmt.Errorf("another client changed the item, so it stays in the queue: %w", err)
	}
	return err
}

// checkNodes returns the item's Stat, or an error unless both the item and the lock are those of this delivery.
func (it *Item) checkNodes(ctx context.Context) (client.Stat, error) {
	if it.stat.DataLength <= maxRereadBytes {
		if r := it.readTogether(ctx); r != nil {
			return r[1].Stat, it.checkItem(r[1].Stat, nil)
		}
	}
	stat, err := it.hold.session.Exists(ctx, it.Path())
	if errors.Is(err, client.ErrNoAuth) {
		_, stat, err = it.hold.session.ACL(ctx, it.Path()) // needs only PermAdmin
	}
	err = it.checkItem(stat, err)
	if err == nil {
		_, err = it.checkLock(ctx)
	}
	return stat, err
}

func (it *Item) pin() string { return it.Path() + "/" + pinPrefix + it.id }

// createPin reports whether the pin exists. If the item cannot have one, for example because of its ACL, only the comparison protects it.
// In both cases, the session's server has caught up with the leader afterwards.
func (it *Item) createPin(ctx context.Context) (bool, error) {
	s, set := it.hold.session, it.queue.settings
	if !set.simpleQueue {
		create := client.CreateOp(it.pin(), nil, client.CreateOptions{Mode: client.Ephemeral, ACL: set.acl})
		// The deletion tests the permission: a pin that the client could not delete would block the item.
		_, err := s.Multi(ctx, it.Guard(), create, client.DeleteOp(it.pin(), client.AnyVersion), create)
		switch {
		case err == nil, errors.Is(err, client.ErrNodeExists):
			it.pinned = true
			return true, nil
		case client.OutcomeOf(err) == client.OutcomeUnknown:
			it.pinned = true
			return false, err
		case client.OutcomeOf(err) == client.OutcomeNotSent, isTemporary(err):
			return false, err
		}
	}
	return false, catchUp(ctx, s, it.Path())
}

// deletePin deletes the pin if it may exist.
func (it *Item) deletePin(ctx context.Context) error {
	if !it.pinned {
		return nil
	}
	s := it.hold.session
	err := ignoreNoNode(s.Retry(ctx, func() error { return s.Delete(ctx, it.pin(), client.AnyVersion) }))
	if errors.Is(err, client.ErrNoAuth) { // servers check the permission before they check whether the node exists
		if _, _, found := getLatest(ctx, s, it.pin()); errors.Is(found, client.ErrNoNode) {
			err = nil
		}
	}
	it.pinned = err != nil
	return err
}
