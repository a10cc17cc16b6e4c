//go:build full

package recipes_test

import (
	"context"
	"errors"
	"iter"
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

// fixture is a server and a client with which a test inspects and changes nodes.
type fixture struct {
	*testing.T
	ctx      context.Context
	ensemble *clienttest.Ensemble
	admin    *client.Client
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	t.Parallel()
	f := &fixture{T: t, ensemble: clienttest.Start(t, 1)}
	var cancel context.CancelFunc
	f.ctx, cancel = context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	f.admin = f.session(f.dial())
	return f
}

func (f *fixture) dial() *clienttest.Client {
	f.Helper()
	return f.ensemble.Dial(f.T, client.Options{Timeout: time.Minute})
}

func (f *fixture) session(c *clienttest.Client) *client.Client {
	f.Helper()
	s, err := c.Conn.Session(f.ctx)
	f.ok(err)
	return s
}

func (f *fixture) sessionID(c *clienttest.Client) int64 {
	f.Helper()
	id, _ := f.session(c).Session()
	return int64(id)
}

func (f *fixture) ok(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) fails(err, want error) {
	f.Helper()
	if !errors.Is(err, want) {
		f.Fatalf("got the error %v, want %v", err, want)
	}
}

func (f *fixture) create(path, data string, mode client.Mode) {
	f.Helper()
	_, err := f.admin.CreateWith(f.ctx, path, []byte(data), client.CreateOptions{Mode: mode, Parents: true})
	f.ok(err)
}

func (f *fixture) set(path, data string) {
	f.Helper()
	_, err := f.admin.Set(f.ctx, path, []byte(data), client.AnyVersion)
	f.ok(err)
}

// get returns a zero Stat for a missing node.
func (f *fixture) get(path string) (string, client.Stat) {
	f.Helper()
	data, stat, err := f.admin.Get(f.ctx, path)
	if !errors.Is(err, client.ErrNoNode) {
		f.ok(err)
	}
	return string(data), stat
}

func (f *fixture) wantData(path, want string) {
	f.Helper()
	if data, stat := f.get(path); data != want || stat.Czxid == 0 {
		f.Fatalf("%s holds %q (czxid %d), want %q", path, data, stat.Czxid, want)
	}
}

func (f *fixture) children(path string) []string {
	f.Helper()
	names, _, err := f.admin.Children(f.ctx, path)
	if !errors.Is(err, client.ErrNoNode) {
		f.ok(err)
	}
	slices.Sort(names)
	return names
}

// until waits for a state of the node at path.
func (f *fixture) until(path string, reached func(data string, stat client.Stat) bool) {
	f.Helper()
	for _, err := range f.admin.Watch(f.ctx, path, client.WatchOptions{Children: true}) {
		f.ok(err)
		if reached(f.get(path)) {
			return
		}
	}
}

func (f *fixture) untilChildren(path string, n int32) {
	f.Helper()
	f.until(path, func(_ string, stat client.Stat) bool { return stat.NumChildren == n })
}

// start runs step in the background.
func (f *fixture) start(step func(context.Context) error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- step(f.ctx) }()
	return result
}

// blocked checks that a background step has not returned. The round trips give a wrongly released step the time to return.
func (f *fixture) blocked(c *clienttest.Client, result <-chan error) {
	f.Helper()
	for range 20 {
		s := f.session(c)
		f.ok(s.Retry(f.ctx, func() error { return s.Sync(f.ctx, "/") }))
	}
	select {
	case err := <-result:
		f.Fatalf("the call returned %v, but must still wait", err)
	default:
	}
}

// firstMatch returns the first value of an iterator that satisfies matches.
func firstMatch[T any](f *fixture, values iter.Seq2[T, error], matches func(T) bool) (value T) {
	f.Helper()
	for v, err := range values {
		f.ok(err)
		if matches(v) {
			return v
		}
	}
	f.Fatal("the iterator ended without an error")
	return value
}
