package recipes

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/troupekeeper/troupe/server/client"
)

// A Queue delivers each item to one consumer at a time, oldest first, until a consumer acknowledges it. An item is delivered again if its
// consumer's session ends, so processing must be safe to repeat. A Queue is safe for concurrent use; share one in a process.
//
// Warning: a coordination service is a poor message broker. Every server keeps every item in memory, each item costs three replicated
// writes, and a large backlog slows down all other clients, including their locks. Use a Queue for a few small jobs only.
//
// The default layout is that of Curator's DistributedQueue with a lock path. WithKazooLayout selects that of Kazoo's LockingQueue.
type Queue struct {
	conn     *client.Conn
	path     string
	settings settings
	layout   queueLayout
	backlog  backlog
}

// NewQueue returns the queue at path. It sends no request.
func NewQueue(conn *client.Conn, path string, opts ...Option) *Queue {
	q := &Queue{conn: conn, path: path, settings: newSettings(opts)}
	q.layout = newQueueLayout(path, q.settings)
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
			err = ensureNode(ctx, s, q.layout.items, []byte{}, client.Persistent, q.settings)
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

// Take waits for an item that no other consumer is processing, and reserves it until Ack or Release is called or the session ends. It
// continues to wait through disconnects and new sessions. An item whose data is corrupt is logged, skipped and left in the queue.
func (q *Queue) Take(ctx context.Context) (*Item, error) {
	var item *Item
	err := q.validate()
	if err == nil {
		err = onAnySession(ctx, q.conn, func(s *client.Client) (err error) {
			if item, err = q.takeAvailable(ctx, s); item == nil && err == nil {
				item, err = q.takeNext(ctx, s)
			}
			return err
		})
	}
	return item, describe("take from queue", q.path, err)
}

// takeNext waits for a new item, or for the release of a taken one. Only idle consumers have watches.
func (q *Queue) takeNext(ctx context.Context, s *client.Client) (*Item, error) {
	var watchers sync.WaitGroup
	defer watchers.Wait()
	watching, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	wake := make(chan struct{}, 1)
	for _, path := range []string{q.layout.items, q.layout.locks} {
		watchers.Go(func() { forwardChanges(s.Watch(watching, path, client.WatchOptions{Children: true}), wake, stop) })
	}
	for {
		select {
		case <-watching.Done():
			return nil, context.Cause(watching)
		case <-wake:
		}
		if item, err := q.takeAvailable(ctx, s); item != nil || err != nil {
			return item, err
		}
	}
}

// takeAvailable returns nil if a new listing shows no available item.
func (q *Queue) takeAvailable(ctx context.Context, s *client.Client) (*Item, error) {
	for {
		name, err := q.backlog.next(ctx, s)
		if name == "" {
			return nil, err
		}
		item := &Item{queue: q, session: s, name: name, token: newHex(), finishing: make(gate, 1)}
		switch reserved, err := item.reserve(ctx); {
		case err != nil:
			item.abandon(ctx)
			return nil, err
		case reserved:
			item.ctx, item.cancel = context.WithCancelCause(s.Context())
			return item, nil
		}
		q.backlog.missed()
	}
}
