package subtree

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// guarded is a request followed by a guard.
type guarded struct {
	record client.Record
	guard  jute.Guard
}

// Append implements client.Record.
func (g *guarded) Append(dst []byte) []byte { return g.guard.Append(g.record.Append(dst)) }

// Guarded appends a guard to a request whose version is jute.GuardedVersion.
func Guarded(r client.Record, g jute.Guard) client.Record { return &guarded{r, g} }

func guardOf(n *Node) jute.Guard {
	return jute.Guard{Czxid: n.Czxid, Version: n.Version, Aversion: n.Aversion, Creates: int32(n.Creates & math.MaxInt32)}
}

// supportsGuards reports whether the server supports guards. ZooKeeper closes the connection after the request, so supportsGuards also
// waits until the client has reconnected.
func supportsGuards(ctx context.Context, c *client.Client) (bool, error) {
	ok, err := c.SupportsGuards(ctx)
	if ok || err != nil && !errors.Is(err, client.ErrConnectionLoss) {
		return ok, err
	}
	return false, awaitServer(ctx, c)
}

// deleteSame deletes a node only if it matches a guard; otherwise the done callback receives ErrBadVersion. The argument guards is the
// result of supportsGuards.
func (w *Writer) deleteSame(ctx context.Context, path string, g jute.Guard, guards bool, done func(error) error) error {
	if !guards {
		if err := w.flush(ctx); err != nil {
			return err
		}
		return done(deletePinned(ctx, w.c, path, g))
	}
	return w.send(ctx, &write{
		path: path, op: messages.OpDelete, done: done,
		record:  &guarded{&jute.PathVersion{Path: w.c.ServerPath(path), Version: jute.GuardedVersion}, g},
		settled: func(ctx context.Context) bool { return isGone(ctx, w.c, path) },
	})
}

// deletePinned emulates a guarded delete on ZooKeeper. It creates an ephemeral child (the pin), compares the node,
// and then deletes the pin and the node in one multi. If the pin still exists at that point, the node has not been replaced. If the pin
// cannot be created (the node is ephemeral, or its ACL or a quota forbids it), the node is only compared immediately before the delete.
func deletePinned(ctx context.Context, c *client.Client, path string, g jute.Guard) error {
	session, _ := c.Session()
	pin := messages.JoinPath(path, fmt.Sprintf("troupe-deleting-%v", session))
	err := repeat(ctx, c, func() error {
		_, err := c.Create(ctx, pin, []byte("pin"), client.Ephemeral)
		return err
	})
	if ignoreCode(err) != nil || errors.Is(err, messages.ErrNoNode) {
		return err
	}
	ops := []jute.MultiOp{client.DeleteOp(path, g.Version)}
	pinned := err == nil || errors.Is(err, messages.ErrNodeExists)
	if pinned {
		ops = append([]jute.MultiOp{client.DeleteOp(pin, -1)}, ops...)
		g.Creates = (g.Creates + 1) & math.MaxInt32
	}
	sent := false
	err = repeat(ctx, c, func() error {
		s, err := c.Exists(ctx, path)
		if g.Version == -1 {
			s.Version = -1
		}
		switch {
		case sent && errors.Is(err, messages.ErrNoNode): // the reply was lost
			return nil
		case err != nil:
			return err
		case g != jute.Guard{Czxid: s.Czxid, Version: s.Version, Aversion: s.Aversion, Creates: creates(&s)}:
			return messages.ErrBadVersion
		}
		sent = true
		_, err = c.Multi(ctx, ops...)
		if pinned && errors.Is(err, messages.ErrNoAuth) { // the ACL lets the user create children but not delete them
			return fmt.Errorf("%w (%s remains until this session ends)", err, pin)
		}
		return err
	})
	if err != nil && pinned {
		_ = c.Delete(ctx, pin, -1) // if this fails, the pin is deleted when the session ends
	}
	return err
}

// repeat calls f, and retries it if the connection is lost.
func repeat(ctx context.Context, c *client.Client, f func() error) error {
	err := f()
	for i := 0; i < maxResends && errors.Is(err, client.ErrConnectionLoss); i++ {
		if err = awaitServer(ctx, c); err == nil {
			err = f()
		}
	}
	return err
}
