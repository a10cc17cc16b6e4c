package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// Curator and Kazoo reserve an item with a lock: an ephemeral node that has the item's name. Both names are reused, the lock's by the next
// consumer and the item's after a purge, and a write cannot be conditional on which node has a name. A delivery therefore has two more
// ephemeral nodes, whose names are unique:
//
//   - The claim is created next to the lock, in the same transaction. It is the hold's node, which guards check. If an operator deletes
//     only the lock, the next consumer deletes the claim before it receives the item.
//   - The pin is a child of the item that exists only during Ack; see queue_ack.go.

// itemWatchDelay is how long an item is held before its nodes are watched. It saves a quick job the requests for three watches.
const itemWatchDelay = 10 * time.Millisecond

// errUnavailable means that Take must try another item.
var errUnavailable = errors.New("the item is gone, taken or unusable")

// errTaken is the errUnavailable of an item that another consumer has locked or removed.
var errTaken = fmt.Errorf("another consumer was faster: %w", errUnavailable)

// An Item is a queue entry that is reserved for the caller, with the guarantees of a Hold. The caller must call Release unless Ack has
// succeeded; deferring Release does that. All methods may be called from any goroutine.
type Item struct {
	// Data is the content that the producer put into the queue.
	Data []byte

	queue *Queue
	hold  *Hold
	name  string
	id    string      // identifies the delivery: it is the data of the lock, and part of the names of the claim and the pin
	stat  client.Stat // of the item's node when it was read
	rest  [][]byte    // further messages in the same node

	busy    gate // admits one operation on the nodes at a time, and guards the fields below
	locked  bool // the lock and the claim may exist
	pinned  bool // the pin may exist
	ackSent bool // an acknowledgment has an unknown outcome
}

// Path returns the path of the item's node. It is the same each time that the item is delivered. After the queue's node has been deleted
// and created again, other items get the same paths.
func (it *Item) Path() string { return it.queue.layout.item(it.name) }

// Context returns a context that ends before a server can expire the session and deliver the item to another consumer. It also ends after
// Ack, on Release, and as soon as the client learns that the item or its lock was deleted. See Hold.Context.
func (it *Item) Context() context.Context { return it.hold.Context() }

// Token returns the fencing token, which increases from each delivery of this item to the next. See Hold.Token.
func (it *Item) Token() int64 { return it.hold.Token() }

// Guard returns an operation that makes a Multi fail with client.ErrNoNode unless this delivery is still in progress. See Hold.Guard.
//
// If an operator deletes only the item or only its lock, the guard passes until the consumer learns of that, or until the item is
// delivered to another Go consumer.
func (it *Item) Guard() client.Op { return it.hold.Guard() }

// Release returns the item to its position in the queue. If ctx ends first, the release continues in the background. After a successful
// Ack, Release does nothing, so it can be deferred.
func (it *Item) Release(ctx context.Context) error { return it.hold.Release(ctx) }

func (it *Item) lock() string { return it.queue.layout.lock(it.name) }

func (it *Item) claimPrefix() string { return it.name + "-claim-" }

func (it *Item) isOwnLock(data []byte, _ client.Stat) bool { return string(data) == it.id }

// reserve locks and reads the item with the given name, which a listing showed as of the zxid listed. It leaves no node if it fails.
func (q *Queue) reserve(ctx context.Context, s *client.Client, name string, listed messages.Zxid) (*Item, error) {
	it := &Item{queue: q, name: name, id: newHex(), busy: make(gate, 1)}
	it.busy <- struct{}{}
	it.hold = newHold(ctx, s, q.layout.lock(it.claimPrefix()+it.id), it.giveBack)
	err := it.createLock(ctx)
	if err == nil {
		err = it.hold.openLease(ctx)
	}
	if err == nil {
		err = it.confirm(ctx, listed)
	}
	it.busy.leave()
	if err == nil {
		go it.watch()
		return it, nil
	}
	it.hold.discard()
	if errors.Is(err, client.ErrNoNode) || errors.Is(err, ErrNodeDeleted) {
		err = errUnavailable
	}
	return nil, err
}

func (it *Item) createLock(ctx context.Context) error {
	s, q := it.hold.session, it.queue
	ephemeral := client.CreateOptions{Mode: client.Ephemeral, ACL: q.settings.acl}
	return s.Retry(ctx, func() error {
		for {
			_, err := s.Multi(ctx,
				client.CreateOp(it.hold.node, []byte(q.settings.id), ephemeral),
				client.CheckOp(it.Path(), client.AnyVersion),
				client.CreateOp(it.lock(), []byte(it.id), ephemeral))
			it.locked = it.locked || err == nil || client.OutcomeOf(err) == client.OutcomeUnknown
			switch {
			case errors.Is(err, client.ErrNoNode) && failedAt(err, it.hold.node):
				if _, err := s.Exists(ctx, it.Path()); errors.Is(err, client.ErrNoNode) {
					return err // a deleted queue is not created again for an outdated name
				}
				if err := q.ensure(ctx, s, q.layout.locks); err != nil {
					return err
				}
			case errors.Is(err, client.ErrNodeExists) && failedAt(err, it.hold.node):
				return nil // an attempt whose reply was lost has succeeded
			case errors.Is(err, client.ErrNodeExists), errors.Is(err, client.ErrNoNode):
				return errTaken
			case failedAt(err, it.Path()) && isRefusal(ctx, s, err):
				return it.skip(client.Stat{}, err)
			default:
				return err
			}
		}
	})
}

// confirm deletes the claims of earlier deliveries, checks the nodes of this one, and reads the item.
func (it *Item) confirm(ctx context.Context, listed messages.Zxid) error {
	h, layout := it.hold, it.queue.layout
	if r := it.readTogether(ctx, client.ChildrenOp(layout.locks)); r != nil && h.public.Err() == nil {
		lock, item, names := r[0], r[1], r[2].Children
		claims := slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, it.claimPrefix()) })
		if len(claims) == 1 && layout.lock(claims[0]) == h.node {
			h.token = int64(lock.Stat.Czxid)
			return it.accept(ctx, item.Data, item.Stat, listed)
		}
	}
	err := it.deleteLeftovers(ctx, layout.locks, it.claimPrefix(), func(node string) bool { return node == h.node })
	if err == nil {
		err = h.verify(ctx)
	}
	if err == nil {
		h.token, err = it.checkLock(ctx)
	}
	if err == nil {
		err = it.read(ctx, listed)
	}
	return err
}

// readTogether reads the lock, the item and further nodes with one request, and returns the results in that order. It returns nil if
// any read fails or the lock belongs to another delivery. The caller then reads the nodes separately, which identifies the cause.
func (it *Item) readTogether(ctx context.Context, more ...client.Op) []client.OpResult {
	ops := append([]client.Op{client.GetOp(it.lock()), client.GetOp(it.Path())}, more...)
	r, err := it.hold.session.MultiRead(ctx, ops...)
	failed := func(result client.OpResult) bool { return result.Err != messages.ErrOK }
	if err != nil || len(r) != len(ops) || slices.ContainsFunc(r, failed) || !it.isOwnLock(r[0].Data, r[0].Stat) {
		return nil
	}
	return r
}

// deleteLeftovers deletes the children of parent whose names have the prefix, except those to keep. It deletes nothing if this delivery
// has itself been superseded, which the caller's next step notices.
func (it *Item) deleteLeftovers(ctx context.Context, parent, prefix string, keep func(node string) bool) error {
	s := it.hold.session
	names, err := s.ChildNames(ctx, parent)
	for _, name := range names {
		if err == nil && strings.HasPrefix(name, prefix) && !keep(parent+"/"+name) {
			err = s.Retry(ctx, func() error {
				_, err := s.Multi(ctx, it.Guard(), client.DeleteOp(parent+"/"+name, client.AnyVersion))
				return ignoreNoNode(err)
			})
		}
	}
	return ignoreNoNode(err)
}

// checkLock returns the czxid of the lock, or ErrNodeDeleted if the lock does not belong to this delivery.
func (it *Item) checkLock(ctx context.Context) (int64, error) {
	data, stat, err := it.hold.session.Get(ctx, it.lock())
	own := it.isOwnLock(data, stat)
	if errors.Is(err, client.ErrNoAuth) && it.hold.token != 0 {
		_, stat, err = it.hold.session.ACL(ctx, it.lock()) // needs only PermAdmin
		if own = int64(stat.Czxid) == it.hold.token; errors.Is(err, client.ErrNoAuth) {
			return it.hold.token, nil // the callers also check the claim, which another Go consumer would have deleted
		}
	}
	if errors.Is(err, client.ErrNoNode) || err == nil && !own {
		return 0, fmt.Errorf("the item's lock: %w", ErrNodeDeleted)
	}
	return int64(stat.Czxid), err
}

// checkItem interprets a read of the item's path. It returns ErrNodeDeleted unless the read found the node that was delivered.
func (it *Item) checkItem(stat client.Stat, err error) error {
	if errors.Is(err, client.ErrNoNode) || err == nil && stat.Czxid != it.stat.Czxid {
		return fmt.Errorf("the item is not in the queue: %w", ErrNodeDeleted)
	}
	return err
}

func (it *Item) read(ctx context.Context, listed messages.Zxid) error {
	data, stat, err := it.hold.session.Get(ctx, it.Path())
	switch {
	case errors.Is(err, client.ErrTooLarge):
		stat, _ = it.hold.session.Exists(ctx, it.Path()) // with the Stat, later checks need not download the data
		if stat.Mzxid > listed {                         // the data may be newer than the reply that was too large
			stat = client.Stat{}
		}
		return it.skip(stat, err)
	case isRefusal(ctx, it.hold.session, ignoreNoNode(err)):
		return it.skip(client.Stat{}, err)
	case err != nil:
		return err
	}
	return it.accept(ctx, data, stat, listed)
}

// accept decodes the item's node.
func (it *Item) accept(ctx context.Context, data []byte, stat client.Stat, listed messages.Zxid) error {
	if stat.Czxid > listed { // the name has been reused, so older items may be missing from the listing
		it.queue.backlog.forget()
		return errUnavailable
	}
	it.stat = stat
	bodies, err := it.queue.layout.decode(data)
	switch {
	case err != nil:
		return it.skip(stat, err)
	case len(bodies) > 0:
		it.Data, it.rest = bodies[0], bodies[1:]
		return nil
	}
	if err = it.ack(ctx); err == nil { // an empty batch
		return errUnavailable
	} else if isRefusal(ctx, it.hold.session, err) {
		return it.skip(stat, err)
	}
	return err
}

// skip excludes the item from further listings until it changes; see skippedItems.
func (it *Item) skip(stat client.Stat, cause error) error {
	it.hold.session.Logger().Warn("skipping a queue item that is corrupt or cannot be read or deleted; repair or delete its node",
		"path", it.Path(), "error", cause)
	it.queue.backlog.skipped.add(it.name, stat)
	return errUnavailable
}

// watch ends the hold when another client deletes the item, its lock or its claim.
func (it *Item) watch() {
	h, s, ctx := it.hold, it.hold.session, it.hold.life
	if sleepFor(ctx, itemWatchDelay) != nil {
		return
	}
	check := func() (bool, error) {
		if err := it.busy.enter(ctx); err != nil { // the deletions of Ack are not a loss
			return false, err
		}
		defer it.busy.leave()
		_, lockErr := it.checkLock(ctx)
		for _, err := range []error{it.checkItem(s.Exists(ctx, it.Path())), lockErr, h.verify(ctx)} {
			if errors.Is(err, ErrNodeDeleted) { // a node that has only become unreadable still reserves the item
				return false, err
			}
		}
		return false, nil
	}
	err := follow(ctx, s, []string{it.Path(), it.lock(), h.node}, client.WatchOptions{}, pollInterval(s), check)
	if !errors.Is(err, ErrNodeDeleted) { // the server may have refused a watch, for example because of a limit
		err = follow(ctx, s, nil, client.WatchOptions{}, retryInterval, check)
	}
	h.checkSession()
	h.end(err)
}

// giveBack deletes the nodes of the delivery.
func (it *Item) giveBack(ctx context.Context) error {
	it.busy <- struct{}{}
	defer it.busy.leave()
	if !it.locked {
		return nil
	}
	s, claim := it.hold.session, it.hold.node
	if err := it.deletePin(ctx); err != nil {
		return err // the next consumer could not acknowledge an item with a pin, so the lock stays until the pin is gone
	}
	err := s.Retry(ctx, func() error {
		if err := s.Sync(ctx, it.lock()); err != nil {
			return err
		}
		_, err := it.checkLock(ctx)
		if errors.Is(err, ErrNodeDeleted) {
			return nil
		} else if err != nil {
			return err
		}
		_, err = s.Multi(ctx, client.DeleteOp(claim, client.AnyVersion), client.DeleteOp(it.lock(), client.AnyVersion))
		if errors.Is(err, client.ErrNoNode) {
			return deleteIf(ctx, s, it.lock(), it.isOwnLock)
		}
		if err == nil {
			claim, it.ackSent = "", false
		}
		return err
	})
	if err == nil && claim != "" {
		err = s.DeleteGuaranteed(ctx, claim)
	}
	it.queue.backlog.putBack(it.name)
	return err
}

// failedAt reports whether err is the failure of an operation on path.
func failedAt(err error, path string) bool {
	var failure *client.Error
	return errors.As(err, &failure) && failure.Path == path
}
