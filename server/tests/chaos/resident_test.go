package chaos

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	// residentsPerMember is the number of clients on each member.
	residentsPerMember = 4
	// residentTimeout is the default session timeout of most client libraries.
	residentTimeout = 10 * time.Second
)

// residentLoad is the load of one client: each worker writes and reads a node of its own, and then waits for the interval.
type residentLoad struct {
	workers  int
	interval time.Duration
}

var (
	steadyLoad = residentLoad{workers: 4, interval: 20 * time.Millisecond}
	fullLoad   = residentLoad{workers: 16}
)

// residents are the clients of one member. They never move to another member, and they check that each write takes effect exactly once.
type residents struct {
	e       *ensemble
	clients []*bystander
	stop    func()

	mu      sync.Mutex
	writes  int
	slowest time.Duration
}

func (e *ensemble) startResidents(ctx context.Context, m *servertest.Member, load residentLoad) *residents {
	ctx, cancel := context.WithCancel(ctx)
	var busy sync.WaitGroup
	r := &residents{e: e, stop: func() {
		cancel()
		busy.Wait()
	}}
	e.t.Cleanup(r.stop)
	starts := make(chan struct{})
	defer close(starts) // the load would slow down the remaining logins
	for range residentsPerMember {
		b := e.newBystander(ctx, m, residentTimeout)
		r.clients = append(r.clients, b)
		for range load.workers {
			path, err := b.Create(ctx, "/resident-", nil, client.PersistentSequential)
			e.must(err)
			busy.Go(func() {
				<-starts
				r.work(ctx, b, path, load.interval)
			})
		}
	}
	return r
}

func (r *residents) work(ctx context.Context, b *bystander, path string, interval time.Duration) {
	var version, unknown int32 // unknown counts the writes without a reply since the last acknowledged one
	for ctx.Err() == nil && b.Err() == nil {
		begun := time.Now()
		written, err := b.Set(ctx, path, nil, client.AnyVersion)
		if err != nil {
			if ctx.Err() == nil && b.Err() == nil && !errors.Is(err, client.ErrConnectionLoss) {
				r.e.t.Errorf("write %s: %v", path, err)
				return
			}
			unknown++
			pause(ctx, retryInterval)
			continue
		}
		r.wrote(time.Since(begun))
		if written.Version <= version || written.Version > version+unknown+1 {
			r.e.t.Errorf("%s has version %d after version %d and %d writes without a reply", path, written.Version, version, unknown)
		}
		version, unknown = written.Version, 0
		if _, read, err := b.Get(ctx, path); err == nil && read.Version != version {
			r.e.t.Errorf("a read of %s returned version %d after a write returned version %d", path, read.Version, version)
		}
		pause(ctx, interval)
	}
}

func (r *residents) wrote(latency time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writes, r.slowest = r.writes+1, max(r.slowest, latency)
}

// takeWrites returns the number of acknowledged writes since the last call, and their longest latency.
func (r *residents) takeWrites() (writes int, slowest time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	writes, slowest = r.writes, r.slowest
	r.writes, r.slowest = 0, 0
	return writes, slowest
}

// takeDisconnected returns the number of clients that have lost a connection since the last call.
func (r *residents) takeDisconnected() (clients int) {
	for _, b := range r.clients {
		if b.losses.Swap(0) > 0 {
			clients++
		}
	}
	return clients
}

// abandon stops the load and drops the connections.
func (r *residents) abandon() {
	r.stop()
	for _, b := range r.clients {
		b.Abandon()
	}
}
