package mixed

import "testing"

// consume takes and acknowledges items, which must arrive in the given order.
func (p *participant) consume(recipe string, items ...string) {
	p.scene.Helper()
	for _, item := range items {
		p.expect(item, "take", recipe, p.scene.path)
		p.do("ack")
	}
}

// lockingQueue returns the parents of the items and of their locks.
func (p *participant) lockingQueue() (items, locks string) {
	if p.usesKazooLayout() {
		return p.scene.path + "/entries", p.scene.path + "/taken"
	}
	return p.scene.path, p.scene.path + "-locks"
}

func TestQueueKeepsTheOrderOfBothProducers(t *testing.T) {
	t.Parallel()
	for _, recipe := range []string{"locking", "simple"} {
		inBothOrders(t, recipe, func(s *scene, first, second *participant) {
			first.do("put", recipe, s.path, "c")
			second.do("put", recipe, s.path, "b")
			first.do("put", recipe, s.path, "a")
			second.consume(recipe, "c", "b", "a")
		}, withCurator, withKazoo)
	}
}

func TestWaitingConsumerReceivesANewItem(t *testing.T) {
	t.Parallel()
	inBothOrders(t, "take,put", func(s *scene, consumer, producer *participant) {
		items, locks := consumer.lockingQueue()
		take := consumer.start("take", "locking", s.path)
		take.waitsFor(items)
		producer.do("put", "locking", s.path, "job")
		if got := take.succeeds(); got != "job" {
			s.Fatalf("received %q, want job", got)
		}
		consumer.do("ack")
		s.awaitChildren(items, 0)
		s.awaitChildren(locks, 0)
	}, withCurator, withKazoo)
}

func TestTakenItemIsSkippedUntilItsConsumerIsGone(t *testing.T) {
	t.Parallel()
	inBothOrders(t, "take,take", func(s *scene, first, second *participant) {
		first.do("put", "locking", s.path, "a")
		first.do("put", "locking", s.path, "b")
		first.expect("a", "take", "locking", s.path)
		second.expect("b", "take", "locking", s.path)
		first.close()
		items, locks := second.lockingQueue()
		nodes := 1
		if second.library == goDefault || second.library == goKazoo {
			nodes = 2 // a Go consumer has a claim node next to its lock
		}
		s.awaitChildren(locks, nodes)
		second.do("ack")
		second.consume("locking", "a")
		s.awaitChildren(items, 0)
	}, withCurator, withKazoo)
}

// The recipes do not produce priorities, ids or batches, but consume them in the order of the other library.
func TestQueueConsumesPrioritiesIDsAndBatches(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		pair
		recipe string
		puts   [][]string // an item and its priority or id, or the items of one batch
	}{
		{withCurator, "priority", [][]string{{"c", "300"}, {"a", "-5"}, {"b", "7"}}},
		{withCurator, "id", [][]string{{"a", "z"}, {"b", "y"}, {"c", "x"}}},
		{withCurator, "locking", [][]string{{"a", "b"}, {"c"}}},
		{withKazoo, "locking", [][]string{{"c", "300"}, {"a", "5"}, {"b", "100"}}},
	} {
		onBothServers(t, c.theirs+"/"+c.recipe, func(s *scene) {
			producer := s.open(c.theirs, "producer")
			for _, arguments := range c.puts {
				producer.do(append([]string{"put", c.recipe, s.path}, arguments...)...)
			}
			s.open(c.ours, "consumer").consume("locking", "a", "b", "c")
		})
	}
}
