package recipes

import (
	"context"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// A Barrier blocks its waiters for as long as a persistent node exists. Curator and Kazoo use the same layout. A Barrier is safe for
// concurrent use and can be used any number of times.
//
// Curator calls it DistributedBarrier. A waiter that arrives before Set does not wait.
type Barrier struct {
	conn     *client.Conn
	path     string
	settings settings
}

// NewBarrier returns the barrier at path. It sends no request.
func NewBarrier(conn *client.Conn, path string, opts ...Option) *Barrier {
	return &Barrier{conn: conn, path: path, settings: newSettings(conn, "Barrier", path, opts)}
}

// Set puts the barrier in place, unless it is already. It stays in place until Remove is called, even if the caller exits.
func (b *Barrier) Set(ctx context.Context) error {
	return b.do(ctx, "set barrier", func(s *client.Client) error {
		return ensureNode(ctx, s, b.path, []byte{}, client.Persistent, b.settings)
	})
}

// Remove removes the barrier, which releases all waiters. It returns nil if the barrier is not in place.
func (b *Barrier) Remove(ctx context.Context) error {
	var czxid messages.Zxid
	return b.ifSet(ctx, "remove barrier", &czxid, func(s *client.Client) error {
		return deleteIf(ctx, s, b.path, createdAt(czxid))
	})
}

// Wait returns nil when the barrier is not in place, or has been removed since the call, even if it has been set again. It continues to
// wait through disconnects and new sessions, and while its server is read-only.
func (b *Barrier) Wait(ctx context.Context) error {
	var czxid messages.Zxid
	for {
		err := b.ifSet(ctx, "wait for barrier", &czxid, func(s *client.Client) error {
			if err := catchUp(ctx, s, b.path); err != nil { // the server of a new session may not have the node yet
				return err
			}
			return waitRemoved(ctx, s, b.path, czxid)
		})
		if !isTemporary(err) {
			return err
		}
		_ = sleepFor(ctx, retryInterval) // the next attempt reports the end of ctx
	}
}

// ifSet runs step if the barrier is in place. It stores the czxid of the barrier's node, unless an earlier attempt has done so.
func (b *Barrier) ifSet(ctx context.Context, operation string, czxid *messages.Zxid, step func(*client.Client) error) error {
	return b.do(ctx, operation, func(s *client.Client) error {
		if *czxid == 0 {
			_, stat, err := getLatest(ctx, s, b.path)
			if err != nil {
				return ignoreNoNode(err)
			}
			*czxid = stat.Czxid
		}
		return step(s)
	})
}

func (b *Barrier) do(ctx context.Context, operation string, step func(*client.Client) error) error {
	err := validatePath(b.path)
	if err == nil {
		err = onAnySession(ctx, b.conn, step)
	}
	return describe(operation, b.path, err)
}
