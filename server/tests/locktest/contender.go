package locktest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

const (
	writesPath     = "/writes"
	sampleInterval = 2 * time.Millisecond
	retryInterval  = 10 * time.Millisecond
	minWork        = 15 * time.Millisecond // a holder works for one to two times this long before each of its writes
	writesPerHold  = 2
	// longSession is the factor by which one provider's session is longer than the others, so that it outlasts a slow election.
	longSession = 4
)

// Contender is a participant of a run.
type Contender struct {
	ID      int
	Seed    uint64
	Options client.Options       // of all its connections
	Now     func() time.Duration // the clock that all contenders share; never 0
	Report  func(Report)         // called concurrently

	// writer sends the guarded writes. It is separate from the holders' connections because ZooKeeper queues a session's pings behind its
	// writes: a pending write would warn the holder of a fault that an idle holder must detect by itself.
	writer *client.Conn
}

// Contend uses all recipes until ctx ends. It returns early if a recipe fails in a way that faults cannot explain.
func Contend(ctx context.Context, c Contender) error {
	c.Options.Wait = true
	viewer := &viewer{Contender: c}
	long, readOnly := c.Options, c.Options
	long.Timeout *= longSession
	readOnly.ReadOnly, readOnly.OnEvent = true, viewer.onEvent
	// The recipes have separate sessions, so that the lease of one does not protect another.
	var locker, consumer, provider *client.Conn
	for target, options := range map[**client.Conn]client.Options{
		&c.writer: c.Options, &locker: c.Options, &consumer: c.Options, &provider: long, &viewer.conn: readOnly,
	} {
		conn, err := client.Dial(ctx, "", options)
		if err != nil {
			return fmt.Errorf("contender %d: %w", c.ID, err)
		}
		defer func() { _ = conn.Close() }()
		*target = conn
	}
	ids := providersOf(c.ID)
	tasks := []task{viewer.watch, c.provide(c.writer, ids[0]), c.provide(provider, ids[1]), c.produce()}
	shared := recipes.NewQueue(consumer, itemsPath)
	for range 1 + c.ID%2 {
		tasks = append(tasks, c.consume(shared))
	}
	for _, lock := range locks {
		tasks = append(tasks, c.compete(locker, lock))
	}
	return c.repeat(ctx, tasks)
}

// A task is one use of a recipe.
type task func(context.Context, *rand.Rand) error

// repeat runs each task in a loop of its own.
func (c Contender) repeat(ctx context.Context, tasks []task) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs := make([]error, len(tasks))
	var all sync.WaitGroup
	for i, task := range tasks {
		all.Go(func() {
			rng := rand.New(rand.NewPCG(c.Seed, uint64(c.ID)<<32|uint64(i)))
			for ctx.Err() == nil {
				if err := task(ctx, rng); causedByFault(err) {
					pause(ctx, retryInterval)
				} else if err != nil && ctx.Err() == nil {
					errs[i] = fmt.Errorf("contender %d: %w", c.ID, err)
					cancel()
				}
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

func causedByFault(err error) bool {
	return isAny(err, client.ErrSessionExpired, client.ErrConnectionLoss, client.ErrSessionMoved, recipes.ErrNodeDeleted)
}

func isAny(err error, causes ...error) bool {
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

func (c Contender) compete(conn *client.Conn, lock string) task {
	return func(ctx context.Context, rng *rand.Rand) error {
		record := Hold{Lock: lock, Contender: c.ID, Shared: lock == rwMutex && rng.IntN(2) == 0, Requested: c.Now()}
		hold, err := acquire(ctx, conn, record)
		if err != nil {
			return err
		}
		c.use(ctx, hold, &record, between(rng, minWork, 2*minWork))
		return c.release(ctx, hold, &record)
	}
}

func acquire(ctx context.Context, conn *client.Conn, record Hold) (*recipes.Hold, error) {
	path := "/locks/" + record.Lock
	switch {
	case record.Lock == mutex:
		return recipes.NewMutex(conn, path).Lock(ctx)
	case record.Lock == semaphore:
		return recipes.NewSemaphore(conn, path, leases).Acquire(ctx)
	case record.Lock == election:
		return recipes.NewElection(conn, path).Campaign(ctx)
	case record.Shared:
		return recipes.NewRWMutex(conn, path).RLock(ctx)
	}
	return recipes.NewRWMutex(conn, path).Lock(ctx)
}

// A holding is a recipes.Hold or a recipes.Item.
type holding interface {
	Context() context.Context
	Token() int64
	Guard() client.Op
	Release(context.Context) error
}

// use keeps a hold until its writes have been accepted, so a contender that a fault cuts off keeps its hold as long as the recipe lets
// it. It works for the given time before each write.
func (c Contender) use(ctx context.Context, hold holding, record *Hold, work time.Duration) {
	record.Began, record.Token = c.Now(), hold.Token()
	c.Report(Report{Hold: *record})
	worked, alive := make(chan struct{}), make(chan time.Duration)
	go func() { alive <- c.observe(hold.Context(), worked) }()
	endless := strings.HasPrefix(record.Item, endlessPrefix)
	for accepted := 0; (accepted < writesPerHold || endless) && hold.Context().Err() == nil && ctx.Err() == nil; {
		pause(ctx, work)
		if c.write(ctx, hold, record) == Accepted {
			accepted++
		}
	}
	close(worked)
	record.Alive = <-alive
	record.Lost = hold.Context().Err() != nil
}

// release completes the record of a hold. After losing a hold, the contender behaves like a careless program: it continues to write
// until the guard refuses.
func (c Contender) release(ctx context.Context, hold holding, record *Hold) error {
	err := hold.Release(ctx)
	for record.Lost && ctx.Err() == nil && c.write(ctx, hold, record) != Refused {
		pause(ctx, retryInterval)
	}
	record.Finished = true
	c.Report(Report{Hold: *record})
	return err
}

// observe returns the last time at which the context of a hold was certainly alive.
func (c Contender) observe(hold context.Context, stop <-chan struct{}) (alive time.Duration) {
	ticker := time.NewTicker(sampleInterval)
	defer ticker.Stop()
	for {
		now := c.Now() // read first, because the process may be paused between this line and the next
		if hold.Err() != nil {
			return alive
		}
		alive = now
		select {
		case <-ticker.C:
		case <-stop:
			return alive
		}
	}
}

func (c Contender) write(ctx context.Context, hold holding, record *Hold) Outcome {
	path := writesPath + "/" + writeName(record, len(record.Writes))
	w := Write{Sent: c.Now()}
	_, err := c.writer.Multi(ctx, hold.Guard(), client.CreateOp(path, nil, client.CreateOptions{Mode: client.PersistentSequential}))
	w.Returned = c.Now()
	if err == nil {
		w.Outcome = Accepted
	} else if isAny(err, client.ErrNoNode, client.ErrBadVersion) {
		w.Outcome = Refused
	}
	record.Writes = append(record.Writes, w)
	return w.Outcome
}

func between(rng *rand.Rand, from, to time.Duration) time.Duration {
	return from + time.Duration(rng.Int64N(int64(to-from)))
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
