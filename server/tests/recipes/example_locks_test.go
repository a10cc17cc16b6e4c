//go:build full

//nolint:errcheck // the listings defer Close and Release, as programs do
package recipes_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

// The functions in this file are examples, from which cmd/troupe/manual/go-client.md takes its listings.

func bill(ctx context.Context, servers string, sendInvoices func(context.Context) error) error {
	conn, err := client.Dial(ctx, servers, client.Options{}) // servers is "zk1,zk2,zk3"
	if err != nil {
		return err
	}
	defer conn.Close()
	return recipes.NewMutex(conn, "/locks/billing").Run(ctx, func(ctx context.Context) error {
		return sendInvoices(ctx) // ctx ends before another client can get the lock
	})
}

func TestExampleOfMutex(t *testing.T) {
	f := newFixture(t)
	rival := recipes.NewMutex(f.dial().Conn, "/locks/billing")
	f.fails(bill(f.ctx, f.ensemble.ConnectString(), func(ctx context.Context) error {
		_, err := rival.TryLock(ctx)
		return err
	}), recipes.ErrLocked)
	f.hold(rival.Lock)
}

func compactUnlessBusy(ctx context.Context, conn *client.Conn, compact func(context.Context) error) error {
	mutex := recipes.NewMutex(conn, "/locks/compaction")
	hold, err := mutex.TryLock(ctx)
	if errors.Is(err, recipes.ErrLocked) {
		if holder, err := mutex.Holder(ctx); err == nil {
			return fmt.Errorf("%s is already compacting", holder.ID)
		}
	}
	if err != nil {
		return err
	}
	defer hold.Release(ctx)
	return compact(hold.Context())
}

func TestExampleOfTryLock(t *testing.T) {
	f := newFixture(t)
	conn := f.dial().Conn
	f.ok(compactUnlessBusy(f.ctx, conn, context.Context.Err))
	f.hold(recipes.NewMutex(conn, "/locks/compaction", recipes.WithID("ann")).Lock)
	if err := compactUnlessBusy(f.ctx, conn, nil); err == nil || err.Error() != "ann is already compacting" {
		t.Fatalf("got %v", err)
	}
}

func publishReport(ctx context.Context, conn *client.Conn, upload func(context.Context, int64) error) error {
	return recipes.NewMutex(conn, "/locks/report").Run(ctx, func(ctx context.Context) error {
		hold := recipes.HoldFrom(ctx)
		if err := upload(ctx, hold.Token()); err != nil { // the store rejects a lower token than it has seen
			return err
		}
		_, err := conn.Multi(ctx, hold.Guard(), client.SetOp("/report", []byte("published"), client.AnyVersion))
		return err
	})
}

func TestExampleOfFencing(t *testing.T) {
	f := newFixture(t)
	f.create("/report", "", client.Persistent)
	c := f.dial()
	f.fails(publishReport(f.ctx, c.Conn, func(context.Context, int64) error {
		c.Expire()
		return nil
	}), recipes.ErrLost)
	f.wantData("/report", "")
	f.ok(publishReport(f.ctx, c.Conn, func(context.Context, int64) error { return nil }))
	f.wantData("/report", "published")
}

func remainCandidate(ctx context.Context, conn *client.Conn, schedule func(context.Context) error) {
	election := recipes.NewElection(conn, "/elections/scheduler", recipes.WithID("10.0.0.7:8080"))
	for ctx.Err() == nil && conn.Context().Err() == nil {
		err := election.Run(ctx, schedule) // schedule must return when its context ends
		slog.Info("not leading", "error", err)
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
	}
}

func followLeader(ctx context.Context, conn *client.Conn, routeTo func(string)) error {
	for leader, err := range recipes.NewElection(conn, "/elections/scheduler").Observe(ctx) {
		if err != nil {
			return err
		}
		routeTo(leader.ID) // "" while there is no leader
	}
	return nil
}

func TestExampleOfElection(t *testing.T) {
	f := newFixture(t)
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	conn := f.dial().Conn
	resigned := f.start(func(context.Context) error {
		remainCandidate(ctx, conn, func(ctx context.Context) error {
			<-ctx.Done()
			return nil
		})
		return nil
	})
	last := ""
	f.fails(followLeader(ctx, f.dial().Conn, func(id string) {
		if id != "" {
			last = id
			cancel()
		}
	}), context.Canceled)
	if <-resigned; last != "10.0.0.7:8080" {
		t.Fatalf("the leader was %q", last)
	}
}

func migrateAndVerify(ctx context.Context, conn *client.Conn, migrate, verify func(context.Context) error) error {
	schema := recipes.NewRWMutex(conn, "/locks/schema") // readers call schema.RLock(ctx)
	write, err := schema.Lock(ctx)
	if err != nil {
		return err
	}
	defer write.Release(ctx)
	if err := migrate(write.Context()); err != nil {
		return err
	}
	read, err := schema.Downgrade(ctx, write) // readers may enter now, but no writer
	if err != nil {
		return err
	}
	return read.Run(ctx, verify)
}

func TestExampleOfRWMutex(t *testing.T) {
	f := newFixture(t)
	rival := recipes.NewRWMutex(f.dial().Conn, "/locks/schema")
	f.ok(migrateAndVerify(f.ctx, f.dial().Conn, func(context.Context) error {
		f.refused(rival.TryRLock, recipes.ErrLocked)
		return nil
	}, func(context.Context) error {
		f.refused(rival.TryLock, recipes.ErrLocked)
		return f.hold(rival.RLock).Release(f.ctx)
	}))
}

func limitBackups(ctx context.Context, conn *client.Conn, backup func(context.Context) error) error {
	wait, cancel := context.WithTimeout(ctx, time.Minute) // limits the wait, but not the backup
	defer cancel()
	lease, err := recipes.NewSemaphore(conn, "/semaphores/backups", 3).Acquire(wait)
	if err != nil {
		return err
	}
	return lease.Run(ctx, backup)
}

func TestExampleOfSemaphore(t *testing.T) {
	f := newFixture(t)
	f.ok(limitBackups(f.ctx, f.dial().Conn, func(context.Context) error {
		f.untilChildren("/semaphores/backups/leases", 1)
		return nil
	}))
	f.untilChildren("/semaphores/backups/leases", 0)
}
