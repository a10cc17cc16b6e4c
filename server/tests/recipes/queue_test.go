//go:build full

package recipes_test

import (
	"context"
	"flag"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

var longQueue = flag.Int("queue-items", 3000, "the number of items in the test of a long queue; try 1000000")

func (f *fixture) put(q *recipes.Queue, items ...string) {
	f.Helper()
	for _, item := range items {
		f.ok(q.Put(f.ctx, []byte(item)))
	}
}

func (f *fixture) take(q *recipes.Queue, want string) *recipes.Item {
	f.Helper()
	item, err := q.Take(f.ctx)
	f.ok(err)
	if string(item.Data) != want {
		f.Fatalf("took %q, want %q", item.Data, want)
	}
	return item
}

func (f *fixture) consume(q *recipes.Queue, items ...string) {
	f.Helper()
	for _, want := range items {
		f.ok(f.take(q, want).Ack(f.ctx))
	}
}

func (f *fixture) wantLen(q *recipes.Queue, want int) {
	f.Helper()
	if n, err := q.Len(f.ctx); n != want || err != nil {
		f.Fatalf("the queue has %d items (%v), want %d", n, err, want)
	}
}

func TestQueueLayouts(t *testing.T) {
	f := newFixture(t)
	conn := f.dial().Conn
	const framed = "\x00\x01\x00\x01\x01\x00\x00\x00\x01x\x02"
	kazoo, simple := recipes.WithKazooLayout(), recipes.WithSimpleQueue()
	for path, c := range map[string]struct {
		opts              []recipes.Option
		items, name, data string
		locks             string
	}{
		"/a": {nil, "/a", "queue-0000000000", framed, "/a-locks"},
		"/b": {[]recipes.Option{recipes.WithLockPath("/locks/b")}, "/b", "queue-0000000000", framed, "/locks/b"},
		"/c": {[]recipes.Option{simple}, "/c", "qn-0000000000", "x", "/c-locks"},
		"/d": {[]recipes.Option{kazoo}, "/d/entries", "entry-100-0000000000", "x", "/d/taken"},
		"/e": {[]recipes.Option{kazoo, simple}, "/e", "entry-100-0000000000", "x", "/e-locks"},
	} {
		q := recipes.NewQueue(conn, path, c.opts...)
		f.wantLen(q, 0)
		f.put(q, "x")
		f.wantData(c.items+"/"+c.name, c.data)
		item := f.take(q, "x")
		if _, stat := f.get(c.locks + "/" + c.name); stat.EphemeralOwner == 0 {
			t.Errorf("%s: the item has no ephemeral lock in %s", path, c.locks)
		}
		f.ok(item.Ack(f.ctx))
		if left := append(f.children(c.items), f.children(c.locks)...); len(left) != 0 {
			t.Errorf("%s: Ack left %v", path, left)
		}
	}
}

func TestItemIsDeliveredAgainWhenItsConsumerDies(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		a, b := f.dial(), f.dial()
		first, second := recipes.NewQueue(a.Conn, "/q", opts...), recipes.NewQueue(b.Conn, "/q", opts...)
		f.put(first, "job", "")
		lost := f.take(first, "job")
		f.consume(second, "")
		var again *recipes.Item
		taking := f.start(func(ctx context.Context) (err error) {
			again, err = second.Take(ctx)
			return err
		})
		f.blocked(b, taking)
		b.Expire()
		f.blocked(b, taking)
		a.Expire()
		f.ok(<-taking)
		<-lost.Context().Done()
		f.fails(lost.Ack(f.ctx), client.ErrSessionExpired)
		f.ok(lost.Release(f.ctx))
		if string(again.Data) != "job" || again.Path() != lost.Path() {
			f.Fatalf("got %q at %s", again.Data, again.Path())
		}
		f.ok(again.Ack(f.ctx))
		f.wantLen(first, 0)
	})
}

func TestReleasedItemKeepsItsPosition(t *testing.T) {
	f := newFixture(t)
	q := recipes.NewQueue(f.dial().Conn, "/q")
	f.put(q, "a", "b")
	released := f.take(q, "a")
	f.ok(released.Release(f.ctx))
	again := f.take(q, "a")
	f.ok(released.Release(f.ctx))
	if released.Ack(f.ctx) == nil {
		t.Fatal("a released item was acknowledged")
	}
	f.consume(q, "b")
	f.ok(again.Ack(f.ctx))
}

func TestQueueResolvesLostReplies(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	q := recipes.NewQueue(c.Conn, "/q")
	f.put(q, "a", "b")
	f.consume(q, "a")
	c.DropNextReply(messages.OpCreate)
	f.fails(q.Put(f.ctx, []byte("c")), recipes.ErrUnknownOutcome)
	f.wantLen(q, 2)
	c.DropNextReply(messages.OpMulti)
	item := f.take(q, "b")
	c.DropNextReply(messages.OpMulti)
	f.ok(item.Ack(f.ctx))
	f.consume(q, "c")
	f.wantLen(q, 0)
}

func TestCanceledTakeLeavesNoLock(t *testing.T) {
	f := newFixture(t)
	f.create("/q-locks", "", client.Persistent)
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	c := f.dial()
	q := recipes.NewQueue(c.Conn, "/q")
	f.put(q, "a")
	dropped := c.DropNextReply(messages.OpMulti)
	go func() {
		<-dropped
		cancel()
	}()
	if item, err := q.Take(ctx); err == nil { // the reconnect was faster than the cancellation
		f.ok(item.Release(f.ctx))
	}
	f.consume(recipes.NewQueue(f.dial().Conn, "/q"), "a")
}

func TestQueueDeliversEachItemOnceToConcurrentConsumers(t *testing.T) {
	f := newFixture(t)
	const items = 100
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	delivered := make(chan string, 2*items)
	var results []<-chan error
	var q *recipes.Queue
	for i := range 4 {
		if i%2 == 0 {
			q = recipes.NewQueue(f.dial().Conn, "/q")
		}
		consumer := q
		results = append(results, f.start(func(context.Context) error {
			for {
				item, err := consumer.Take(ctx)
				if err != nil {
					return err
				}
				if err := item.Ack(f.ctx); err != nil {
					return err
				}
				delivered <- string(item.Data)
			}
		}))
	}
	for i := range items {
		f.put(q, strconv.Itoa(i))
	}
	f.untilChildren("/q", 0)
	cancel()
	for _, result := range results {
		f.fails(<-result, context.Canceled)
	}
	seen := map[string]bool{}
	for len(delivered) > 0 {
		item := <-delivered
		if seen[item] {
			t.Fatalf("item %s was delivered twice", item)
		}
		seen[item] = true
	}
	if len(seen) != items {
		t.Fatalf("%d of %d items were delivered", len(seen), items)
	}
}

func TestQueueReadsCuratorsBatchesAndSkipsCorruptItems(t *testing.T) {
	f := newFixture(t)
	const header, one = "\x00\x01\x00\x01", "\x01\x00\x00\x00\x01"
	f.create("/q/foreign", "", client.Persistent)
	for _, data := range []string{"plain", header + "\x01\xff\xff\xff\xff", header + one + "x", header + "\x02"} {
		f.create("/q/queue-", data, client.PersistentSequential)
	}
	f.create("/q/queue-|z|", header+one+"a"+one+"b\x02", client.PersistentSequential)
	f.create("/q/queue-|a|", header+one+"c\x02", client.PersistentSequential)
	c := f.dial()
	q := recipes.NewQueue(c.Conn, "/q")
	item := f.take(q, "a")
	c.DropNextReply(messages.OpMulti)
	f.ok(item.Ack(f.ctx))
	f.consume(q, "b", "c")
	f.wantLen(q, 4)
	if locks := f.children("/q-locks"); len(locks) != 0 {
		t.Fatalf("the locks %v remain", locks)
	}
}

func TestQueueFollowsKazoosPriorities(t *testing.T) {
	f := newFixture(t)
	q := recipes.NewQueue(f.dial().Conn, "/q", recipes.WithKazooLayout())
	f.put(q, "normal")
	f.create("/q/entries/entry-999-", "late", client.PersistentSequential)
	f.create("/q/entries/entry-005-", "urgent", client.PersistentSequential)
	f.consume(q, "urgent", "normal", "late")
}

func TestALongQueueCanBeRead(t *testing.T) {
	f := newFixture(t)
	f.create("/q", "", client.Persistent)
	for batch := range slices.Chunk(make([]client.Op, *longQueue), 1000) {
		_, stat := f.get("/q")
		for i := range batch {
			data := []byte(strconv.Itoa(int(stat.NumChildren) + i))
			batch[i] = client.CreateOp("/q/qn-", data, client.CreateOptions{Mode: client.PersistentSequential})
		}
		_, err := f.admin.Multi(f.ctx, batch...)
		f.ok(err)
	}
	const takes = 300
	next := 0
	for _, maxReply := range []int{0, 8 << 10} { // the list fits in the first limit, but not in the second
		var listings atomic.Int32
		hooks := client.Hooks{Request: func(op messages.OpCode, _ time.Duration, _ client.Outcome, _ error) {
			if op == messages.OpGetChildren2 {
				listings.Add(1)
			}
		}}
		c := f.ensemble.Dial(t, client.Options{Timeout: time.Minute, MaxReply: maxReply, Hooks: hooks})
		q := recipes.NewQueue(c.Conn, "/q", recipes.WithSimpleQueue())
		start, held := time.Now(), strconv.Itoa(next)
		first := f.take(q, held)
		for range takes {
			next++
			f.consume(q, strconv.Itoa(next))
		}
		f.ok(first.Ack(f.ctx))
		next++
		f.wantLen(q, *longQueue-next)
		t.Logf("reply limit %d: %d takes with %d listings in %v", maxReply, takes, listings.Load(), time.Since(start))
		if n := listings.Load(); n == 0 || n > takes/2 {
			t.Errorf("reply limit %d: %d listings for %d takes", maxReply, n, takes)
		}
	}
}

func TestALongQueueIsDrainedDespiteGaps(t *testing.T) {
	f := newFixture(t)
	f.create("/q", "", client.Persistent)
	create := client.CreateOp("/q/qn-", nil, client.CreateOptions{Mode: client.PersistentSequential})
	_, err := f.admin.Multi(f.ctx, slices.Repeat([]client.Op{create}, 2000)...)
	f.ok(err)
	var gap []client.Op
	for _, name := range f.children("/q")[300:] { // only the oldest remain, far below the highest number
		gap = append(gap, client.DeleteOp("/q/"+name, -1))
	}
	_, err = f.admin.Multi(f.ctx, gap...)
	f.ok(err)
	q := recipes.NewQueue(f.ensemble.Dial(t, client.Options{Timeout: time.Minute, MaxReply: 4 << 10}).Conn, "/q", recipes.WithSimpleQueue())
	f.consume(q, make([]string, 300)...)
	f.wantLen(q, 0)
}
