//go:build full

package recipes_test

import (
	"context"
	"path"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

const lockPath = "/locks/a"

type acquireFunc func(context.Context) (*recipes.Hold, error)

// newReplicatedFixture is like newFixture, with three members. Its admin client may lose its connection.
func newReplicatedFixture(t *testing.T, options ...clienttest.Option) *fixture {
	t.Helper()
	t.Parallel()
	return fixtureOn(t, clienttest.Start(t, 3, options...))
}

func fixtureOn(t *testing.T, e *clienttest.Ensemble) *fixture {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	f := &fixture{T: t, ctx: ctx, ensemble: e}
	f.admin = f.session(f.dial())
	return f
}

// mutex returns the mutex at lockPath on a new connection.
func (f *fixture) mutex(opts ...recipes.Option) *recipes.Mutex {
	return recipes.NewMutex(f.dial().Conn, lockPath, opts...)
}

func (f *fixture) hold(acquire acquireFunc) *recipes.Hold {
	f.Helper()
	h, err := acquire(f.ctx)
	f.ok(err)
	return h
}

func (f *fixture) refused(acquire acquireFunc, want error) {
	f.Helper()
	_, err := acquire(f.ctx)
	f.fails(err, want)
}

func (f *fixture) release(h *recipes.Hold) {
	f.Helper()
	f.ok(h.Release(f.ctx))
}

// ends waits for the end of a hold, and checks its cause.
func (f *fixture) ends(h *recipes.Hold, cause error) {
	f.Helper()
	select {
	case <-h.Context().Done():
	case <-f.ctx.Done():
	}
	f.fails(context.Cause(h.Context()), cause)
}

// waiter is an acquisition that runs in the background.
type waiter struct {
	f      *fixture
	cancel context.CancelFunc
	result <-chan error
	hold   *recipes.Hold // valid after a value has been received from result
}

// enqueue starts an acquisition, and returns when it has added a child to dir.
func (f *fixture) enqueue(dir string, acquire acquireFunc) *waiter {
	f.Helper()
	f.ok(f.admin.Sync(f.ctx, "/"))
	before := len(f.children(dir))
	ctx, cancel := context.WithCancel(f.ctx)
	w := &waiter{f: f, cancel: cancel}
	w.result = f.start(func(context.Context) (err error) {
		w.hold, err = acquire(ctx)
		return err
	})
	f.untilChildren(dir, int32(before+1))
	return w
}

func (w *waiter) granted() *recipes.Hold {
	w.f.Helper()
	w.f.ok(<-w.result)
	return w.hold
}

// eventually polls for a state that no event announces.
func (f *fixture) eventually(what string, reached func() bool) {
	f.Helper()
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for !reached() {
		select {
		case <-tick.C:
		case <-f.ctx.Done():
			f.Fatalf("timed out waiting until %s", what)
		}
	}
}

// dialCounting connects a client, and counts its completed requests of one type.
func (f *fixture) dialCounting(op messages.OpCode) (*clienttest.Client, *atomic.Int64) {
	count := new(atomic.Int64)
	hooks := client.Hooks{Request: func(done messages.OpCode, _ time.Duration, _ client.Outcome, _ error) {
		if done == op {
			count.Add(1)
		}
	}}
	return f.ensemble.Dial(f.T, client.Options{Timeout: time.Minute, Hooks: hooks}), count
}

func (f *fixture) wantName(h *recipes.Hold, dir, pattern string) {
	f.Helper()
	if path.Dir(h.Path()) != dir || !regexp.MustCompile("^"+pattern+"$").MatchString(path.Base(h.Path())) {
		f.Fatalf("the node is %s, want %s/%s", h.Path(), dir, pattern)
	}
}

func inBothLayouts(t *testing.T, test func(f *fixture, opts ...recipes.Option)) {
	t.Parallel()
	t.Run("Curator", func(t *testing.T) { test(newFixture(t)) })
	t.Run("Kazoo", func(t *testing.T) { test(newFixture(t), recipes.WithKazooLayout()) })
}
