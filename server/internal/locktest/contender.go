package locktest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

const (
	writesPath     = "/writes"
	sampleInterval = 2 * time.Millisecond
	retryInterval  = 10 * time.Millisecond
	minWork        = 15 * time.Millisecond // a holder works for one to two times this long before each of its writes
	writesPerHold  = 2
)

// Contender is a participant of a run.
type Contender struct {
	ID   int
	Seed uint64
	// Conn acquires the locks, and Writer sends the guarded writes. They are separate because ZooKeeper queues a session's pings behind
	// its writes: a pending write would warn the holder of a fault that an idle holder must detect by itself.
	Conn, Writer *client.Conn
	Now          func() time.Duration // the clock that all contenders share; never 0
	Report       func(Hold)           // called concurrently, when a hold begins and when its record is complete
}

// Contend competes for all locks until ctx ends. It returns early if a recipe fails in a way that faults cannot explain.
func Contend(ctx context.Context, c Contender) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs := make([]error, len(locks))
	var all sync.WaitGroup
	for i, lock := range locks {
		all.Go(func() {
			defer cancel()
			errs[i] = c.compete(ctx, lock, rand.New(rand.NewPCG(c.Seed, uint64(c.ID*len(locks)+i))))
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

func (c Contender) compete(ctx context.Context, lock string, rng *rand.Rand) error {
	for ctx.Err() == nil {
		record := Hold{Lock: lock, Contender: c.ID, Shared: lock == rwMutex && rng.IntN(2) == 0, Requested: c.Now()}
		hold, err := c.acquire(ctx, record)
		if err == nil {
			record.Began, record.Token = c.Now(), hold.Token()
			err = c.use(ctx, hold, record, rng)
		}
		if err != nil && ctx.Err() == nil {
			if !causedByFault(err) {
				return fmt.Errorf("contender %d: %s: %w", c.ID, lock, err)
			}
			pause(ctx, retryInterval)
		}
	}
	return nil
}

func causedByFault(err error) bool {
	causes := []error{client.ErrSessionExpired, client.ErrConnectionLoss, messages.ErrSessionMoved, recipes.ErrNodeDeleted}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

func (c Contender) acquire(ctx context.Context, record Hold) (*recipes.Hold, error) {
	path := "/locks/" + record.Lock
	switch {
	case record.Lock == mutex:
		return recipes.NewMutex(c.Conn, path).Lock(ctx)
	case record.Lock == semaphore:
		return recipes.NewSemaphore(c.Conn, path, leases).Acquire(ctx)
	case record.Lock == election:
		return recipes.NewElection(c.Conn, path).Campaign(ctx)
	case record.Shared:
		return recipes.NewRWMutex(c.Conn, path).RLock(ctx)
	}
	return recipes.NewRWMutex(c.Conn, path).Lock(ctx)
}

// use keeps a hold until its writes have been accepted, so a contender that a fault cuts off keeps its hold as long as the recipe lets
// it. After losing a hold, the contender behaves like a careless program: it continues to write until the guard refuses.
func (c Contender) use(ctx context.Context, hold *recipes.Hold, record Hold, rng *rand.Rand) error {
	c.Report(record)
	worked, alive := make(chan struct{}), make(chan time.Duration)
	go func() { alive <- c.observe(hold.Context(), worked) }()
	for accepted := 0; accepted < writesPerHold && hold.Context().Err() == nil && ctx.Err() == nil; {
		pause(ctx, minWork+time.Duration(rng.Int64N(int64(minWork))))
		if c.write(ctx, hold, &record) == Accepted {
			accepted++
		}
	}
	close(worked)
	record.Alive = <-alive
	record.Lost = hold.Context().Err() != nil
	err := hold.Release(ctx)
	for record.Lost && ctx.Err() == nil && c.write(ctx, hold, &record) != Refused {
		pause(ctx, retryInterval)
	}
	record.Finished = true
	c.Report(record)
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

func (c Contender) write(ctx context.Context, hold *recipes.Hold, record *Hold) Outcome {
	path := writesPath + "/" + writeName(record, len(record.Writes))
	w := Write{Sent: c.Now()}
	_, err := c.Writer.Multi(ctx, hold.Guard(), client.CreateOp(path, nil, client.CreateOptions{Mode: client.PersistentSequential}))
	w.Returned = c.Now()
	if err == nil {
		w.Outcome = Accepted
	} else if errors.Is(err, client.ErrNoNode) {
		w.Outcome = Refused
	}
	record.Writes = append(record.Writes, w)
	return w.Outcome
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
