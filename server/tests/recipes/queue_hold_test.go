//go:build full

package recipes_test

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

// purge deletes a node with its descendants.
func (f *fixture) purge(node string) {
	f.Helper()
	for _, name := range f.children(node) {
		f.purge(node + "/" + name)
	}
	f.ok(f.admin.DeleteGuaranteed(f.ctx, node))
}

// startConsumer takes and acknowledges one item in the background.
func (f *fixture) startConsumer(q *recipes.Queue) <-chan error {
	return f.start(func(ctx context.Context) error {
		item, err := q.Take(ctx)
		if err != nil {
			return err
		}
		return item.Ack(ctx)
	})
}

func TestAckNeverDeletesANewItemWithTheSameName(t *testing.T) {
	t.Parallel()
	for write := range int32(3) { // the purge precedes Ack, its first write or its last write
		t.Run(fmt.Sprint(write), func(t *testing.T) {
			inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
				c, arm := f.dialIntercepted()
				q, other := recipes.NewQueue(c.Conn, "/q", opts...), recipes.NewQueue(f.dial().Conn, "/q", opts...)
				f.put(q, "old")
				old := f.take(q, "old")
				replace := func() {
					f.purge("/q")
					f.put(other, "new")
				}
				if arm(write, replace); write == 0 {
					replace()
				}
				f.fails(old.Ack(f.ctx), recipes.ErrNodeDeleted)
				f.consume(other, "new")
			})
		})
	}
}

func TestAckResolvesTheLossOfEachReply(t *testing.T) {
	f := newFixture(t)
	c, arm := f.dialIntercepted()
	q := recipes.NewQueue(c.Conn, "/q")
	for write := range int32(2) {
		f.create("/q/queue-", "\x00\x01\x00\x01\x01\x00\x00\x00\x01a\x01\x00\x00\x00\x01b\x02", client.PersistentSequential)
		for _, want := range []string{"a", "b"} {
			item := f.take(q, want)
			arm(write+1, func() { c.DropNextReply(messages.OpMulti) })
			f.ok(item.Ack(f.ctx))
			f.fails(item.Ack(f.ctx), recipes.ErrReleased)
		}
		f.wantLen(q, 0)
	}
}

func TestItemWithoutPermissionsForAPinIsAcknowledged(t *testing.T) {
	f := newFixture(t)
	q := recipes.NewQueue(f.dial().Conn, "/q")
	for _, perms := range []client.Perm{client.PermRead, client.PermRead | client.PermCreate, client.PermAdmin} {
		f.put(q, "a")
		item := f.take(q, "a")
		f.create(item.Path()+"/ack-earlier", "", client.Ephemeral)
		f.ok(item.Ack(f.ctx))
		f.put(q, "b")
		item = f.take(q, "b")
		f.allow(item.Path(), perms)
		f.ok(item.Ack(f.ctx))
	}
	f.wantLen(q, 0)
}

func TestItemEndsWhenOneOfItsNodesIsDeleted(t *testing.T) {
	f := newFixture(t)
	q := recipes.NewQueue(f.dial().Conn, "/q")
	f.put(q, "a")
	for i := range 3 {
		item := f.take(q, "a")
		hold := recipes.HoldFrom(item.Context())
		f.purge([]string{hold.Path(), "/q-locks/" + path.Base(item.Path()), item.Path()}[i])
		f.ends(hold, recipes.ErrNodeDeleted)
		f.fails(item.Ack(f.ctx), recipes.ErrNodeDeleted)
		f.untilChildren("/q-locks", 0)
	}
}

func TestNextDeliveryFencesAConsumerThatHasNotNoticed(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	q := recipes.NewQueue(c.Conn, "/q")
	f.put(q, "a")
	first := f.take(q, "a")
	c.Partition()
	f.purge("/q-locks/" + path.Base(first.Path()))
	second := f.take(recipes.NewQueue(f.dial().Conn, "/q"), "a")
	if second.Token() <= first.Token() {
		t.Fatalf("token %d follows token %d", second.Token(), first.Token())
	}
	_, err := f.admin.Multi(f.ctx, first.Guard())
	f.fails(err, client.ErrNoNode)
	c.Heal()
	f.fails(first.Ack(f.ctx), recipes.ErrNodeDeleted)
	f.ok(first.Release(f.ctx))
	_, err = f.admin.Multi(f.ctx, second.Guard())
	f.ok(err)
	f.ok(second.Ack(f.ctx))
}

func TestChangedItemIsDeliveredAgain(t *testing.T) {
	f := newFixture(t)
	q := recipes.NewQueue(f.dial().Conn, "/q", recipes.WithKazooLayout())
	f.put(q, "a")
	item := f.take(q, "a")
	f.set(item.Path(), "b")
	f.fails(item.Ack(f.ctx), client.ErrBadVersion)
	f.consume(q, "b")
}

func TestPurgeResetsSkippedAndCachedNames(t *testing.T) {
	f := newFixture(t)
	q := recipes.NewQueue(f.dial().Conn, "/q")
	f.create("/q/queue-", "corrupt", client.PersistentSequential)
	f.put(q, "a", "b")
	f.consume(q, "a")
	f.purge("/q")
	f.put(q, "c", "d", "e")
	f.consume(q, "c", "d", "e")
}

func TestUnusableItemsAreSkippedUntilTheyAreRepaired(t *testing.T) {
	f := newFixture(t)
	q := recipes.NewQueue(f.ensemble.Dial(t, client.Options{Timeout: time.Minute, MaxReply: 4 << 10}).Conn, "/q")
	f.put(q, "good", strings.Repeat("x", 8<<10), "good", "last")
	const hidden, large, corrupt = "/q/queue-0000000000", "/q/queue-0000000001", "/q/queue-0000000002"
	good, _ := f.get(hidden)
	f.allow(hidden, unreadable)
	f.set(corrupt, "corrupt")
	f.consume(q, "last")
	f.allow(hidden, client.PermAll)
	f.set(large, good)
	f.set(corrupt, good)
	f.consume(q, "good", "good", "good")
}

func TestItemDoesNotWakeAllIdleConsumers(t *testing.T) {
	f := newFixture(t)
	const consumers = 50
	var requests atomic.Int64
	hooks := client.Hooks{Request: func(messages.OpCode, time.Duration, client.Outcome, error) { requests.Add(1) }}
	producer := recipes.NewQueue(f.dial().Conn, "/q")
	for range consumers {
		f.startConsumer(recipes.NewQueue(f.ensemble.Dial(t, client.Options{Timeout: time.Minute, Hooks: hooks}).Conn, "/q"))
	}
	f.untilChildren("/q-locks", consumers)
	// The cheapest item excludes the start of the consumers, and most of their polls.
	cheapest := int64(1 << 30)
	for i := range int32(10) {
		requests.Store(0)
		f.put(producer, "a")
		f.untilChildren("/q", 0)
		f.untilChildren("/q-locks", consumers-1-i)
		cheapest = min(cheapest, requests.Load())
	}
	if t.Logf("%d requests for an item", cheapest); cheapest > 2*consumers {
		t.Fatalf("an item costs more than two requests for each of the %d consumers", consumers)
	}
}

func TestIdleConsumersSurviveAHungPredecessorAndAPurge(t *testing.T) {
	f := newFixture(t)
	hung := f.ensemble.Dial(t, client.Options{Timeout: 10 * time.Minute})
	f.startConsumer(recipes.NewQueue(hung.Conn, "/q"))
	f.untilChildren("/q-locks", 1)
	hung.Partition()
	defer hung.Heal()
	q := recipes.NewQueue(f.dial().Conn, "/q")
	for _, purge := range []bool{false, true} {
		consumed := f.startConsumer(q)
		if f.untilChildren("/q-locks", 2); purge {
			for _, name := range f.children("/q-locks") {
				f.purge("/q-locks/" + name)
			}
		}
		f.put(q, "a")
		f.ok(<-consumed)
	}
}

func TestItemIsPolledIfItsWatchesAreRefused(t *testing.T) {
	t.Parallel()
	f := fixtureOn(t, clienttest.Start(t, 1, clienttest.WithConfig("maxWatchesPerConnection", "1")))
	c, watches := f.dialCounting(messages.OpAddWatch)
	q := recipes.NewQueue(c.Conn, "/q")
	f.put(q, "a")
	item := f.take(q, "a")
	f.eventually("a watch has been refused", func() bool { return watches.Load() > 1 })
	f.purge(item.Path())
	f.ends(recipes.HoldFrom(item.Context()), recipes.ErrNodeDeleted)
}

func TestUnreadableLockDoesNotStrandItsItem(t *testing.T) {
	f := newFixture(t)
	q := recipes.NewQueue(f.dial().Conn, "/q")
	f.put(q, "a")
	for _, finish := range []func(*recipes.Item, context.Context) error{(*recipes.Item).Release, (*recipes.Item).Ack} {
		item := f.take(q, "a")
		f.allow("/q-locks/"+path.Base(item.Path()), unreadable)
		f.ok(finish(item, f.ctx))
	}
	f.wantLen(q, 0)
}

func TestRefusedAckLeavesNoPin(t *testing.T) {
	f := newFixture(t)
	q := recipes.NewQueue(f.dial().Conn, "/q")
	f.put(q, "a")
	item := f.take(q, "a")
	f.allow("/q", client.PermAll&^client.PermDelete)
	f.fails(item.Ack(f.ctx), client.ErrNoAuth)
	if pins := f.children(item.Path()); len(pins) > 0 {
		t.Fatalf("the item has the children %v", pins)
	}
	f.allow("/q", client.PermAll)
	f.ok(item.Ack(f.ctx))
}

func TestIdleConsumerDoesNotImposeItsACLOnProducers(t *testing.T) {
	f := newFixture(t)
	c, watches := f.dialCounting(messages.OpAddWatch)
	f.ok(f.session(c).AddAuth(f.ctx, "digest", []byte("consumer:secret")))
	private := recipes.WithACL(client.ACL{Perms: client.PermAll, ID: client.Identity{Scheme: "auth"}})
	consumed := f.startConsumer(recipes.NewQueue(c.Conn, "/q", recipes.WithKazooLayout(), private))
	f.eventually("the consumer waits", func() bool { return watches.Load() > 0 })
	f.put(recipes.NewQueue(f.dial().Conn, "/q", recipes.WithKazooLayout()), "a")
	f.ok(<-consumed)
	f.ok(f.session(c).Delete(f.ctx, "/q/taken", client.AnyVersion)) // the cleanup of external servers could not read it
}

func TestConsumerBehindACrashedOneNoticesThatTheLineAdvances(t *testing.T) {
	f := newFixture(t)
	c, listings := f.dialCounting(messages.OpGetChildren)
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	first := recipes.NewQueue(f.dial().Conn, "/q") // shows how the nodes are named
	go func() { _, _ = first.Take(ctx) }()
	f.untilChildren("/q-locks", 1)
	create := client.CreateOp("/q-locks/"+f.children("/q-locks")[0]+"-", nil, client.CreateOptions{Mode: client.EphemeralSequential})
	const ahead = 300 // the poll interval at this position exceeds the test's timeout
	line, err := f.admin.Multi(f.ctx, slices.Repeat([]client.Op{create}, ahead)...)
	f.ok(err)
	cancel()
	f.untilChildren("/q-locks", ahead)
	q := recipes.NewQueue(c.Conn, "/q")
	consumed := f.startConsumer(q)
	f.eventually("the consumer waits", func() bool { return listings.Load() >= 2 })
	var leave []client.Op
	for _, node := range slices.Delete(line, ahead-2, ahead-1) {
		leave = append(leave, client.DeleteOp(node.Path, client.AnyVersion))
	}
	_, err = f.admin.Multi(f.ctx, leave...)
	f.ok(err)
	f.put(q, "a")
	f.ok(<-consumed)
}

func TestItemThatCannotBeDeletedDoesNotBlockOthers(t *testing.T) {
	f := newFixture(t)
	q := recipes.NewQueue(f.dial().Conn, "/q")
	f.put(q, "a", "b")
	item := f.take(q, "a")
	f.create(item.Path()+"/note", "", client.Persistent)
	f.fails(item.Ack(f.ctx), client.ErrNotEmpty)
	f.ok(item.Release(f.ctx))
	f.consume(q, "b")
	f.purge(item.Path() + "/note")
	f.consume(q, "a")
}

func TestPinThatWasNeverCreatedDoesNotPreventRelease(t *testing.T) {
	f := newFixture(t)
	c, arm := f.dialIntercepted()
	q := recipes.NewQueue(c.Conn, "/q")
	f.put(q, "a")
	item := f.take(q, "a")
	f.allow(item.Path(), client.PermRead)
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	c.DropNextReply(messages.OpMulti)
	arm(2, cancel)
	f.fails(item.Ack(ctx), context.Canceled)
	f.ok(item.Release(f.ctx))
	f.consume(q, "a")
}

func TestBusyQueueTakesFiveRequestsPerItem(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		var requests atomic.Int64
		hooks := client.Hooks{Request: func(messages.OpCode, time.Duration, client.Outcome, error) { requests.Add(1) }}
		q := recipes.NewQueue(f.ensemble.Dial(f.T, client.Options{Timeout: time.Minute, Hooks: hooks}).Conn, "/q", opts...)
		// Listings and the watches of an item that is held for long cost more. On a busy machine, that can be many items in a row.
		const items = 20
		for cheapest := int64(1 << 30); cheapest > 5; {
			f.put(q, slices.Repeat([]string{"a"}, items)...) // fails at the fixture's timeout
			for range items {
				requests.Store(0)
				f.consume(q, "a")
				cheapest = min(cheapest, requests.Load())
			}
			f.Logf("the cheapest item costs %d requests, want 5", cheapest)
		}
	})
}

func TestAckFailsIfAnotherLibraryHasTakenTheItem(t *testing.T) {
	f := newFixture(t)
	c, arm := f.dialIntercepted()
	q := recipes.NewQueue(c.Conn, "/q")
	f.put(q, "a")
	item := f.take(q, "a")
	lock := "/q-locks/" + path.Base(item.Path())
	arm(1, func() {
		f.purge(lock)
		f.create(lock, "curator", client.Ephemeral) // other libraries leave the claim in place
	})
	f.fails(item.Ack(f.ctx), recipes.ErrNodeDeleted)
	f.wantData(lock, "curator")
	f.wantLen(q, 1)
}
