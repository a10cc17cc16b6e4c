package recipes

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

// A Queue delivers each item to one consumer at a time, oldest first, until a consumer acknowledges it. An item is delivered again if its
// consumer's session ends, so processing must be safe to repeat. A Queue is safe for concurrent use; share one in a process.
//
// Warning: a coordination service is a poor message broker. Every server keeps every item in memory, each item costs four to six
// replicated writes, and a large backlog slows down all other clients, including their locks. Use a Queue for a few small jobs only.
//
// The default layout is that of Curator's DistributedQueue with a lock path. WithKazooLayout selects that of Kazoo's LockingQueue.
//
// Items are PATH/queue-SEQ for Curator, PATH/qn-SEQ for its simple queue, PATH/entries/entry-100-SEQ for Kazoo, and PATH/entry-100-SEQ
// for its simple queue. Below the lock path, a consumer creates the lock NAME, the node NAME-claim-HEX for Item.Guard, and an idle- node
// while it waits. Set a quota only on the items' parent, or Take fails on a full queue.
//
//   - Consumers follow the priorities of Curator and Kazoo, split a putMulti, and ignore the delays of a DistributedDelayQueue.
//   - An item that always fails returns to the front each time. To drop it, call Item.Ack.
//   - An idle consumer that has crashed delays each new item by about a second, until its session expires.
//   - If the list of items exceeds client.Options.MaxReply, at over two million names by default, Take finds only items of the default
//     priority, in approximate order. Java's default limit holds about 50,000 names.
type Queue struct {
	conn     *client.Conn
	path     string
	settings settings
	layout   queueLayout
	backlog  backlog
	idle     gate // admits one goroutine to the line of idle consumers
}

// NewQueue returns the queue at path. It sends no request.
func NewQueue(conn *client.Conn, path string, opts ...Option) *Queue {
	q := &Queue{conn: conn, path: path, settings: newSettings(conn, "Queue", path, opts), idle: make(gate, 1)}
	q.layout = newQueueLayout(path, q.settings)
	q.settings.roots = append(q.settings.roots, q.layout.locks)
	q.backlog.layout, q.backlog.listing = q.layout, make(gate, 1)
	return q
}

func (q *Queue) validate() error {
	if q.layout.locks == q.layout.items {
		return errors.New("the lock path must differ from the path of the items")
	}
	if err := validatePath(q.path); err != nil {
		return err
	}
	return validatePath(q.layout.locks)
}

// ensure creates the parent of the items or of the locks.
func (q *Queue) ensure(ctx context.Context, s *client.Client, path string) error {
	return ensureDirectory(ctx, s, path, []byte{}, client.Persistent, q.settings)
}

// Put appends an item. It never appends twice. If the error wraps ErrUnknownOutcome, the item may have been appended; after any other
// error, it has not.
func (q *Queue) Put(ctx context.Context, data []byte) error {
	return describe("put into queue", q.path, q.put(ctx, q.layout.encode(data)))
}

func (q *Queue) put(ctx context.Context, data []byte) error {
	if err := q.validate(); err != nil {
		return err
	}
	s, err := q.conn.Session(ctx)
	if err != nil {
		return err
	}
	options := client.CreateOptions{Mode: client.PersistentSequential, ACL: q.settings.acl}
	for {
		_, err := s.CreateWith(ctx, q.layout.item(q.layout.prefix), data, options)
		switch {
		case err == nil:
			return nil
		case client.OutcomeOf(err) == client.OutcomeUnknown:
			return fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
		case errors.Is(err, client.ErrNoNode):
			err = q.ensure(ctx, s, q.layout.items)
		case errors.Is(err, client.ErrConnectionLoss):
			err = s.WaitConnected(ctx)
		}
		if err != nil {
			return err
		}
	}
}

// Len returns the number of item nodes, including those that are being processed. It does not list them.
func (q *Queue) Len(ctx context.Context) (int, error) {
	var stat client.Stat
	err := q.validate()
	if err == nil {
		err = onAnySession(ctx, q.conn, func(s *client.Client) (err error) {
			_, stat, err = getLatest(ctx, s, q.layout.items)
			return err
		})
	}
	if errors.Is(err, client.ErrNoNode) {
		return 0, nil
	}
	return int(stat.NumChildren), describe("measure queue", q.path, err)
}

// Take waits for an item that no other consumer is processing, and reserves it until the item's Context ends. It continues to wait through
// disconnects and new sessions, and ctx limits only the wait. An item that is corrupt or cannot be read is logged, left in the queue and
// skipped until it is repaired.
func (q *Queue) Take(ctx context.Context) (item *Item, err error) {
	for err = q.validate(); item == nil && err == nil; {
		err = onAnySession(ctx, q.conn, func(s *client.Client) (err error) {
			if item, err = q.takeAvailable(ctx, s); item == nil && err == nil {
				item, err = q.takeNext(ctx, s)
			}
			return err
		})
		// A consumer that created its node again immediately would make the recursive deletion of the queue fail.
		if isTemporary(err) || errors.Is(err, ErrNodeDeleted) {
			err = sleepFor(ctx, retryInterval)
		}
	}
	return item, describe("take from queue", q.path, err)
}

// takeAvailable returns nil if a new listing shows no available item.
func (q *Queue) takeAvailable(ctx context.Context, s *client.Client) (*Item, error) {
	for losses := 0; ; {
		name, listed, err := q.backlog.next(ctx, s)
		if name == "" {
			return nil, err
		}
		start := time.Now()
		item, err := q.reserve(ctx, s, name, listed)
		switch {
		case err == nil:
			return item, nil
		case !errors.Is(err, errUnavailable):
			q.backlog.putBack(name)
			return nil, err
		}
		q.backlog.missed()
		if !errors.Is(err, errTaken) {
			continue
		}
		losses++
		if err := backOff(ctx, losses, time.Since(start)); err != nil {
			return nil, err
		}
		q.backlog.overtake(ctx, s)
	}
}
