//go:build full && unix

package width

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

// turns is how often each contender uses a recipe.
const turns = 10

var recipeRows = []row{
	{"recipes/Mutex", contenders, connected, contend(lock), counted},
	{"recipes/RWMutex", contenders, connected, contend(readOrWrite), counted},
	{"recipes/Semaphore", contenders, connected, contend(acquire), counted},
	{"recipes/Election", contenders, connected, contend(campaign), counted},
	{"recipes/DoubleBarrier", contenders, connected, contend(enterAndLeave), counted},
	{"recipes/Counter", contenders, connected, contend(add), hasCounted},
	{"recipes/Group", contenders, connected, contend(joinGroup), counted},
	{"recipes/Queue/consumers", contenders, connected.then(fillQueue(turns)), contend(consumeTurns), isDrained},
	{"recipes/Queue/items", 100, empty.then(fillQueue(1)), drain, isDrained},
	{"recipes/Cache", nodes, flat, loadCache, counted},
	{"recipes/Service/Pick", 100, empty.then(registerInstances), pickInstances, namesAll},
}

// contend returns a step in which all sessions use a recipe concurrently. It fails if any of them does, and returns their number.
func contend(use func(f *fixture, i int) error) func(*fixture) string {
	return func(f *fixture) string {
		errs := make([]error, f.n)
		var all sync.WaitGroup
		for i := range f.n {
			all.Go(func() { errs[i] = use(f, i) })
		}
		all.Wait()
		f.ok(errors.Join(errs...))
		return fmt.Sprint(len(errs))
	}
}

// holdTurns acquires and releases a hold in each turn.
func (f *fixture) holdTurns(acquire func(context.Context) (*recipes.Hold, error)) error {
	for range turns {
		hold, err := acquire(f.ctx)
		if err == nil {
			err = hold.Release(f.ctx)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func lock(f *fixture, i int) error { return f.holdTurns(recipes.NewMutex(f.conns[i], "/t").Lock) }

func acquire(f *fixture, i int) error {
	return f.holdTurns(recipes.NewSemaphore(f.conns[i], "/t", 3).Acquire)
}

func campaign(f *fixture, i int) error {
	return f.holdTurns(recipes.NewElection(f.conns[i], "/t").Campaign)
}

func readOrWrite(f *fixture, i int) error {
	mutex := recipes.NewRWMutex(f.conns[i], "/t")
	if i%5 == 0 {
		return f.holdTurns(mutex.Lock)
	}
	return f.holdTurns(mutex.RLock)
}

func enterAndLeave(f *fixture, i int) error {
	barrier := recipes.NewDoubleBarrier(f.conns[i], "/t", f.n)
	return cmp.Or(barrier.Enter(f.ctx), barrier.Leave(f.ctx))
}

func add(f *fixture, i int) (err error) {
	counter := recipes.NewCounter(f.conns[i], "/t/counter")
	for range turns {
		err = errors.Join(err, errorOf(counter.Add(f.ctx, 1)))
	}
	return err
}

func hasCounted(f *fixture, _ string) bool {
	sum, err := recipes.NewCounter(f.conns[0], "/t/counter").Get(f.ctx)
	return err == nil && sum == int64(turns*f.n)
}

func joinGroup(f *fixture, i int) error {
	return errorOf(recipes.NewGroup(f.conns[i], "/t").Join(f.ctx, f.names[i], nil))
}

func fillQueue(perItem int) func(*fixture) string {
	return func(f *fixture) string {
		queue := recipes.NewQueue(f.dial(), "/t")
		for range perItem * f.n {
			f.ok(queue.Put(f.ctx, f.value()))
		}
		return ""
	}
}

func (f *fixture) consume(conn *client.Conn, items int) error {
	queue := recipes.NewQueue(conn, "/t")
	for range items {
		item, err := queue.Take(f.ctx)
		if err == nil {
			err = item.Ack(f.ctx)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func consumeTurns(f *fixture, i int) error { return f.consume(f.conns[i], turns) }

func drain(f *fixture) string {
	f.ok(f.consume(f.dial(), f.n))
	return ""
}

func isDrained(f *fixture, _ string) bool { return children(f) == "" }

func loadCache(f *fixture) string {
	cache, err := recipes.NewCache(f.ctx, f.dial(), "/t")
	f.ok(err)
	defer cache.Close()
	return fmt.Sprint(len(cache.Children("/t")))
}

func registerInstances(f *fixture) string {
	conn := f.dial()
	for _, name := range f.names {
		f.ok(errorOf(recipes.RegisterInstance(f.ctx, conn, "/t", recipes.Instance{Name: "api", ID: name, Address: f.word(), Port: 80})))
	}
	return ""
}

// pickInstances loads a service, and picks each instance a hundred times.
func pickInstances(f *fixture) string {
	service, err := recipes.NewService(f.ctx, f.dial(), "/t", "api")
	f.ok(err)
	defer service.Close()
	picked := make([]string, f.n)
	for i := range 100 * f.n {
		instance, err := service.Pick()
		f.ok(err)
		picked[i%f.n] = instance.ID
	}
	return strings.Join(picked, " ")
}
