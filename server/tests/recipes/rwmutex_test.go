//go:build full

package recipes_test

import (
	"context"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

func TestReadersShareButDoNotStarveWriter(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		c := f.dial()
		rw := recipes.NewRWMutex(c.Conn, lockPath, opts...)
		one, two := f.hold(rw.RLock), f.hold(rw.RLock)
		writer := f.enqueue(lockPath, rw.Lock)
		late := f.enqueue(lockPath, rw.RLock)
		f.release(two)
		f.blocked(c, writer.result)
		f.release(one)
		h := writer.granted()
		f.blocked(c, late.result)
		f.refused(rw.TryRLock, recipes.ErrLocked)
		f.release(h)
		late.granted()
		f.hold(rw.TryRLock)
		f.refused(rw.TryLock, recipes.ErrLocked)
	})
}

func TestDowngradeLetsNoWaitingWriterIn(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		c, other := f.dial(), f.dial()
		rw, rival := recipes.NewRWMutex(c.Conn, lockPath, opts...), recipes.NewRWMutex(other.Conn, lockPath, opts...)
		write := f.hold(rw.Lock)
		reader := f.enqueue(lockPath, rival.RLock)
		writer := f.enqueue(lockPath, rival.Lock)
		dropped := c.DropNextReply(messages.OpCreate)
		read, err := rw.Downgrade(write.Context(), write)
		f.ok(err)
		<-dropped
		f.ends(write, recipes.ErrReleased)
		f.wantName(read, lockPath, ".*__(READ|rlock)__0000000000")
		f.release(reader.granted())
		f.blocked(other, writer.result)
		f.ok(read.Context().Err())
		f.release(read)
		if next := writer.granted(); next.Token() <= read.Token() {
			f.Errorf("the token went from %d to %d", read.Token(), next.Token())
		}
	})
}

func TestDowngradeNeedsLiveWriteLock(t *testing.T) {
	f := newFixture(t)
	f.create(lockPath, "", client.Persistent) // a container could be deleted with the write node, and then no read node would appear
	c := f.dial()
	rw := recipes.NewRWMutex(c.Conn, lockPath)
	read := f.hold(rw.RLock)
	for _, wrong := range []*recipes.Hold{nil, read, f.hold(recipes.NewRWMutex(c.Conn, "/other").Lock)} {
		if _, err := rw.Downgrade(f.ctx, wrong); err == nil {
			t.Fatal("downgraded a hold that is not the write lock")
		}
	}
	f.release(read)

	// The write node is deleted, and the client learns that only after it has created the read node.
	write := f.hold(rw.Lock)
	c.PartitionInbound()
	f.ok(f.admin.Delete(f.ctx, write.Path(), client.AnyVersion))
	w := f.enqueue(lockPath, func(ctx context.Context) (*recipes.Hold, error) { return rw.Downgrade(ctx, write) })
	c.Heal()
	f.fails(<-w.result, recipes.ErrNodeDeleted)
	f.untilChildren(lockPath, 0)
}

func TestUpgradeAndReentryAreRefused(t *testing.T) {
	f := newFixture(t)
	conn := f.dial().Conn
	rw, inner := recipes.NewRWMutex(conn, lockPath), recipes.NewMutex(conn, "/inner")
	f.ok(f.hold(rw.RLock).Run(f.ctx, func(ctx context.Context) error {
		return inner.Run(ctx, func(ctx context.Context) error {
			_, err := rw.Lock(ctx)
			f.fails(err, recipes.ErrNested)
			_, err = inner.Lock(ctx)
			f.fails(err, recipes.ErrNested)
			return nil
		})
	}))
}
