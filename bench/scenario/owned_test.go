//go:build full && unix

package scenario

import (
	"errors"
	"maps"
	"path"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// application is another user of the server, whose nodes must survive.
type application struct {
	*testing.T
	client *client.Client
	cfg    load.Config
	nodes  map[string]string
}

func newApplication(t *testing.T, root string) *application {
	t.Parallel()
	m := servertest.Standalone(t)
	a := &application{t, m.Connect(), configFor(m), map[string]string{}}
	a.cfg.Keys.Root, a.cfg.Keys.Count = root, 40
	return a
}

func (a *application) must(err error) {
	a.Helper()
	if err != nil {
		a.Fatal(err)
	}
}

func (a *application) create(data string, paths ...string) {
	a.Helper()
	for _, p := range paths {
		_, err := a.client.CreateWith(a.Context(), p, []byte(data), client.CreateOptions{})
		a.must(err)
		a.nodes[p] = data
	}
}

// clean checks that Clean leaves exactly the application's nodes and the given directories of the benchmark.
func (a *application) clean(dirs ...string) {
	a.Helper()
	cfg, got := a.cfg, map[string]string{}
	cfg.Keys.Count = 1
	a.must(Clean(a.Context(), cfg))
	for queue := []string{"/"}; len(queue) > 0; queue = queue[1:] {
		names, _, err := a.client.Children(a.Context(), queue[0])
		a.must(err)
		for _, name := range slices.DeleteFunc(names, func(name string) bool { return name == "zookeeper" }) {
			child := path.Join(queue[0], name)
			data, _, err := a.client.Get(a.Context(), child)
			a.must(err)
			got[child], queue = string(data), append(queue, child)
		}
	}
	for _, dir := range dirs {
		a.nodes[dir] = owned.Marker
	}
	if !maps.Equal(got, a.nodes) {
		a.Errorf("the server has %q, want %q", got, a.nodes)
	}
}

func TestNodesWithFamiliarNamesSurvive(t *testing.T) {
	for name, c := range map[string]struct {
		data string
		size int
	}{
		"with data": {"real", 20}, "empty": {"", 0}, "number": {"\x4d\x00\x00\x00", 4},
		"two numbers": {string(keyspace.AppendValue(nil, 0, 9, 16)), 16},
	} {
		t.Run(name, func(t *testing.T) {
			a := newApplication(t, "/app")
			a.cfg.Keys.ValueBytes = c.size
			a.create("", "/app", "/app/0000", "/app/barrier")
			a.create(c.data, "/app/numbered", "/app/numbered/00000001-0000000001", "/app/0000/00000077", "/app/queue",
				"/app/queue/item-0000000000", "/app/lock", "/app/lock/lock-0000000000")
			create := CreateDeleteOf(wire.Persistent)
			for _, s := range []load.Scenario{Fill(), create, CreateDeleteOf(wire.Sequential), Write(), Lock(), Queue(), Barrier()} {
				runRequests(t, a.cfg, s, 30)
			}
			a.cfg.Keys.Count = 100
			for _, err := range []error{Prepare(t.Context(), a.cfg), create.Prepare(t.Context(), a.cfg), RemoveKeys(t.Context(), a.cfg)} {
				if !errors.Is(err, owned.ErrForeign) {
					t.Errorf("with a foreign node in the place of a key: %v", err)
				}
			}
			a.clean()
		})
	}
}

func TestNodesAddedLaterSurvive(t *testing.T) {
	a := newApplication(t, "/a/b")
	runRequests(t, a.cfg, Read(), 10)
	queue, prepared := Queue(), a.cfg
	a.must(queue.Prepare(t.Context(), a.cfg))
	a.create("", "/a/b/0000/00000099", "/a/b/queue/item-0000000000")
	prepared.SkipPrepare, prepared.Duration = true, time.Minute
	if r := benchtest.Run(t, prepared, queue); r.Wrong == 0 {
		t.Errorf("the foreign item was not reported: %+v", r.Messages)
	}
	runRequests(t, a.cfg, Queue(), 10)
	a.clean("/a", "/a/b", "/a/b/0000", "/a/b/queue")
}

func TestEmptyDirectoriesThatExistedSurvive(t *testing.T) {
	a := newApplication(t, "/app")
	a.create("", "/app", "/app/numbered", "/app/0000")
	a.must(Prepare(t.Context(), a.cfg))
	a.must(Prepare(t.Context(), a.cfg))
	a.clean()
}

func TestKeysAreSharedAndResizedBelowAReadOnlyAncestor(t *testing.T) {
	a := newApplication(t, "/app")
	a.create("", "/app")
	_, err := a.client.SetACL(t.Context(), "/", []messages.ACL{{Perms: 1, ID: messages.Identity{Scheme: "world", ID: "anyone"}}}, -1)
	a.must(err)
	for _, a.cfg.Keys.ValueBytes = range []int{100, 0, 1, 16} {
		a.cfg.Keys.Count += 5
		var generators sync.WaitGroup
		failures := make([]error, 3)
		for i := range failures {
			generators.Go(func() { failures[i] = Prepare(t.Context(), a.cfg) })
		}
		generators.Wait()
		a.must(errors.Join(failures...))
		runRequests(t, a.cfg, Read(), 100)
	}
	a.clean()
}

func TestATreeWithoutMarkersIsUsedAndRemoved(t *testing.T) {
	a := newApplication(t, "/bench")
	a.create("", "/bench", "/bench/numbered", "/bench/0000", "/bench/0001", "/bench/queue")
	a.create(string(keyspace.AppendValue(nil, 0, 7, 100)), "/bench/0000/00000000", "/bench/queue/item-0000000003")
	a.create(string(keyspace.AppendValue(nil, 1, 7, 10)), "/bench/0000/00000001")
	runRequests(t, a.cfg, Read(), 10)
	runRequests(t, a.cfg, Queue(), 10)
	a.cfg.Keys.ValueBytes = 0
	a.must(Prepare(t.Context(), a.cfg))
	clear(a.nodes)
	a.clean()
}
