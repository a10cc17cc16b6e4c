//go:build full

//nolint:errcheck // the listings defer Close, as programs do
package recipes_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

// The functions in this file are examples, from which cmd/troupe/manual/go-client.md takes its listings.

func announceWorker(ctx context.Context, conn *client.Conn) error {
	registration, err := recipes.Register(ctx, conn, "/workers/worker-7", []byte("starting"))
	if err != nil {
		return err
	}
	defer registration.Close(ctx)
	return registration.Set(ctx, []byte("ready"))
}

func TestExampleOfRegister(t *testing.T) {
	f := newFixture(t)
	f.create("/workers", "", client.Persistent)
	f.ok(announceWorker(f.ctx, f.dial().Conn))
	if _, stat := f.get("/workers"); stat.Cversion != 2 {
		t.Fatalf("%d creations and deletions, want one of each", stat.Cversion)
	}
}

func followGroup(ctx context.Context, conn *client.Conn, rebalance func([]recipes.Member)) error {
	group := recipes.NewGroup(conn, "/groups/indexers")
	membership, err := group.Join(ctx, "indexer-1", []byte("zone-a"))
	if err != nil {
		return err
	}
	defer membership.Close(ctx)
	for members, err := range group.Observe(ctx) {
		if err != nil {
			return err
		}
		rebalance(members)
	}
	return nil
}

func TestExampleOfGroup(t *testing.T) {
	f := newFixture(t)
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	f.fails(followGroup(ctx, f.dial().Conn, func(members []recipes.Member) {
		if cancel(); len(members) != 1 || members[0].ID != "indexer-1" {
			t.Errorf("the members are %v", members)
		}
	}), context.Canceled)
}

func provideBilling(ctx context.Context, conn *client.Conn, serve func(context.Context) error) error {
	instance := recipes.Instance{Name: "billing", ID: "10.0.0.7:8080", Address: "10.0.0.7", Port: 8080}
	registration, err := recipes.RegisterInstance(ctx, conn, "/services", instance)
	if err != nil {
		return err
	}
	defer registration.Close(ctx)
	return serve(ctx)
}

func callBilling(ctx context.Context, conn *client.Conn, call func(address string) error) error {
	billing, err := recipes.NewService(ctx, conn, "/services", "billing") // once, at startup
	if err != nil {
		return err
	}
	defer billing.Close()

	instance, err := billing.Pick() // for each call; PickRandom chooses at random
	if err != nil {
		return err
	}
	if err := call(instance.HostPort()); err != nil {
		billing.ReportFailure(instance, 30*time.Second)
		return err
	}
	return nil
}

func TestExampleOfDiscovery(t *testing.T) {
	f := newFixture(t)
	var called string
	refused := errors.New("connection refused")
	f.fails(provideBilling(f.ctx, f.dial().Conn, func(ctx context.Context) error {
		return callBilling(ctx, f.dial().Conn, func(address string) error {
			called = address
			return refused
		})
	}), refused)
	if called != "10.0.0.7:8080" {
		t.Fatalf("called %q", called)
	}
}

func awaitMigration(ctx context.Context, conn *client.Conn, migrate func(), report func(error)) error {
	barrier := recipes.NewBarrier(conn, "/barriers/migration")
	if err := barrier.Set(ctx); err != nil { // the coordinator
		return err
	}
	go func() {
		migrate()
		report(barrier.Remove(ctx))
	}()
	return barrier.Wait(ctx) // each worker
}

func TestExampleOfBarrier(t *testing.T) {
	f := newFixture(t)
	var migrated atomic.Bool
	removed := make(chan error, 1)
	f.ok(awaitMigration(f.ctx, f.dial().Conn, func() { migrated.Store(true) }, func(err error) { removed <- err }))
	if !migrated.Load() {
		t.Fatal("the worker did not wait")
	}
	f.ok(<-removed)
}

func computeTogether(ctx context.Context, conn *client.Conn, compute func()) error {
	member := recipes.NewDoubleBarrier(conn, "/barriers/step", 3)
	if err := member.Enter(ctx); err != nil { // returns when 3 members have entered
		return err
	}
	compute()
	return member.Leave(ctx) // returns when all members have finished
}

func TestExampleOfDoubleBarrier(t *testing.T) {
	f := newFixture(t)
	conn := f.dial().Conn
	var computed atomic.Int32
	member := func(ctx context.Context) error { return computeTogether(ctx, conn, func() { computed.Add(1) }) }
	for _, result := range []<-chan error{f.start(member), f.start(member), f.start(member)} {
		if f.ok(<-result); computed.Load() != 3 {
			t.Fatalf("a member left after %d computations", computed.Load())
		}
	}
}

func numberInvoice(ctx context.Context, conn *client.Conn, issue func(int64)) error {
	counter := recipes.NewCounter(conn, "/counters/invoices")
	number, err := counter.Add(ctx, 1)
	for errors.Is(err, recipes.ErrUnknownOutcome) { // a retry may skip a number, but never repeats one
		number, err = counter.Add(ctx, 1)
	}
	if err != nil {
		return err
	}
	issue(number)
	return nil
}

func TestExampleOfCounter(t *testing.T) {
	f := newFixture(t)
	var issued int64
	f.ok(numberInvoice(f.ctx, f.dial().Conn, func(number int64) { issued = number }))
	if issued != 1 {
		t.Fatalf("issued number %d", issued)
	}
}

func queueReport(ctx context.Context, conn *client.Conn, process func(context.Context, []byte) error) error {
	queue := recipes.NewQueue(conn, "/queues/reports")
	if err := queue.Put(ctx, []byte("monthly")); err != nil { // the producer
		return err
	}
	item, err := queue.Take(ctx) // the consumer: one function call for each item, so that the deferred call runs
	if err != nil {
		return err
	}
	defer item.Release(ctx) // returns the item to the queue unless Ack has succeeded
	if err := process(item.Context(), item.Data); err != nil {
		return err
	}
	return item.Ack(ctx)
}

func TestExampleOfQueue(t *testing.T) {
	f := newFixture(t)
	var processed string
	f.ok(queueReport(f.ctx, f.dial().Conn, func(_ context.Context, data []byte) error {
		processed = string(data)
		return nil
	}))
	if left := f.children("/queues/reports"); processed != "monthly" || len(left) != 0 {
		t.Fatalf("processed %q, and left %v", processed, left)
	}
}

func TestExampleOfQueueReturnsTheItemIfAckFails(t *testing.T) {
	f := newFixture(t)
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	f.fails(queueReport(ctx, f.dial().Conn, func(context.Context, []byte) error {
		cancel()
		return nil
	}), context.Canceled)
	f.consume(recipes.NewQueue(f.dial().Conn, "/queues/reports"), "monthly")
}
