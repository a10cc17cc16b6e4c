//go:build full

package migrate

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// world simulates two services in memory. Its clock advances only when the walk waits.
type world struct {
	sides [2]map[string]*Node
	now   time.Time
	// before is called before each node is read. If it is nil, nothing changes.
	before func(path string)
	asked  map[string]int
	found  []string
}

func newWorld() *world {
	w := &world{now: time.UnixMilli(1_800_000_000_000), asked: map[string]int{}}
	for i := range w.sides {
		w.sides[i] = map[string]*Node{"/": {Stat: &messages.Stat{}}}
	}
	return w
}

// put creates a node on one side or changes its data.
func (w *world) put(side int, path, data string) *Node {
	n := w.sides[side][path]
	if n == nil {
		n = &Node{Stat: &messages.Stat{Version: -1}, ACL: messages.WorldACL(messages.PermAll)}
		w.sides[side][path] = n
		w.sides[side][messages.ParentPath(path)].Stat.NumChildren++
	}
	n.Stat.Version++
	n.Data = NewValue([]byte(data))
	return n
}

func (w *world) both(path, data string) {
	w.put(0, path, data)
	w.put(1, path, data)
}

func (w *world) names(side int, path string) Names {
	n := w.sides[side][path]
	if n == nil || n.NoData != nil {
		return Names{Missing: n == nil, Err: messages.ErrNoAuth}
	}
	var names Names
	for below := range w.sides[side] {
		if below != "/" && messages.ParentPath(below) == path {
			names.Names = append(names.Names, messages.BaseName(below))
		}
	}
	return names
}

func (w *world) node(side int, t *Task) *Node {
	n := w.sides[side][t.Path]
	if n == nil {
		return &Node{Missing: true}
	}
	seen, stat := *n, *n.Stat
	seen.Stat = &stat
	if n.NoData != nil && !t.denied() {
		seen.Stat = nil // like a server that rejects the read
	}
	if t.denied() {
		seen.NoData = t.Denied[side]
	}
	return &seen
}

// run advances a walk by at most limit results, which it delivers in random order.
func (w *world) run(t *testing.T, walk *Walk, limit int, r *rand.Rand) {
	t.Helper()
	var inFlight []*Task
	for ; !walk.Finished() && limit > 0; limit-- {
		for len(inFlight) < 8 {
			task, wait := walk.Next(w.now)
			if task == nil {
				if len(inFlight) == 0 {
					if wait <= 0 {
						t.Fatal("the walk waits for an answer, and none is under way")
					}
					w.now = w.now.Add(wait)
					continue
				}
				break
			}
			inFlight = append(inFlight, task)
		}
		i := r.IntN(len(inFlight))
		task := inFlight[i]
		inFlight = slices.Delete(inFlight, i, i+1)
		if r.IntN(20) == 0 {
			walk.GiveBack(task)
			continue
		}
		if task.List {
			walk.Listed(task, w.names(0, task.Path), w.names(1, task.Path))
			continue
		}
		if w.asked[task.Path]++; w.before != nil {
			w.before(task.Path)
		}
		walk.Looked(task, w.node(0, task), w.node(1, task), w.now)
	}
}

func (w *world) options(t *testing.T, o Options) Options {
	t.Helper()
	o.Found = func(f Finding) {
		text := f.Path + " " + string(f.Verdict)
		for _, d := range f.Differences {
			text += fmt.Sprintf(" %v:%v≠%v", d.What, d.A, d.B)
		}
		w.found = append(w.found, text)
	}
	o, err := o.complete()
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func (w *world) compare(t *testing.T, o Options) *Walk {
	t.Helper()
	walk := newWalk(w.options(t, o))
	w.run(t, walk, 1<<30, rand.New(rand.NewPCG(1, 2)))
	slices.Sort(w.found)
	return walk
}

func (w *world) expect(t *testing.T, want ...string) {
	t.Helper()
	if !slices.Equal(w.found, want) {
		t.Errorf("found\n%s\nwant\n%s", strings.Join(w.found, "\n"), strings.Join(want, "\n"))
	}
}

func TestDifferences(t *testing.T) {
	w := newWorld()
	w.both("/same", "x")
	w.both("/data", "x")
	w.put(1, "/data", "y")
	w.put(0, "/a", "x")
	w.put(0, "/a/below", "x")
	w.both("/deep", "x")
	w.put(1, "/deep/b", "x")
	walk := w.compare(t, Options{})
	w.expect(t, `/a different existence:there≠missing`, `/data different data:"x"≠"y" version:0≠1`,
		`/deep/b different existence:missing≠there`)
	if s := walk.sum; s.Nodes != 6 || s.Different != 3 || s.Differences != 4 || s.OnlyA != 1 || s.OnlyB != 1 {
		t.Errorf("sum %+v", s)
	}
}

// TestFollower checks that no difference is reported if B merely lags slightly behind A.
func TestFollower(t *testing.T) {
	w := newWorld()
	w.both("/data", "x")
	w.put(0, "/data", "y")
	w.put(0, "/new", "x")
	w.put(0, "/new/below", "x")
	w.both("/old", "x")
	w.before = func(path string) {
		if w.asked[path] == 2 { // between the two reads
			w.sides[1] = maps.Clone(w.sides[0])
		}
	}
	w.compare(t, Options{})
	w.expect(t)
	if w.asked["/new/below"] == 0 {
		t.Error("nobody has looked below the node that came late")
	}
}

func TestChanging(t *testing.T) {
	w := newWorld()
	w.both("/busy", "x")
	w.put(1, "/busy", "y")
	w.before = func(path string) {
		if path == "/busy" {
			w.put(0, path, fmt.Sprint("x", w.asked[path]))
		}
	}
	walk := w.compare(t, Options{What: Data})
	w.expect(t, "/busy changing")
	if walk.sum.Different != 0 {
		t.Errorf("sum %+v", walk.sum)
	}
}

// TestUnreadable checks that an unreadable node is reported and that its readable fields are still compared.
func TestUnreadable(t *testing.T) {
	w := newWorld()
	w.both("/secret", "x")
	w.both("/secret/below", "x")
	w.put(1, "/secret", "y")
	w.sides[0]["/secret"].NoData = messages.ErrNoAuth
	w.compare(t, Options{})
	w.expect(t, "/secret different version:0≠1", "/secret unreadable")
	w.found = nil
	w.compare(t, Options{What: Czxid}) // reads no data, so only the listing fails
	w.expect(t, "/secret unreadable")
}

func TestIgnored(t *testing.T) {
	w := newWorld()
	for _, path := range []string{"/zookeeper", "/zookeeper/quota", "/zookeeper/quota/app", "/services", "/services/x", "/services/y"} {
		w.both(path, "")
	}
	w.put(1, "/zookeeper/config", "server.1=x")
	w.put(1, "/zookeeper/consumers", "")
	w.put(1, "/zookeeper/consumers/webhook", "0x7")
	w.sides[1]["/zookeeper"].Stat.Cversion, w.sides[1]["/zookeeper"].Stat.Pzxid = -1, 7
	for side := range w.sides {
		w.put(side, "/zookeeper/quota/app/zookeeper_stats", fmt.Sprint("count=", side))
		w.put(side, "/zookeeper/quota/app/zookeeper_limits", fmt.Sprint("count=", side))
		w.put(side, "/services/x/heartbeat", fmt.Sprint(side))
	}
	w.put(0, "/services/y/heartbeat", "0")
	w.put(0, "/services/y/heartbeat/below", "0")
	w.put(0, "/services/heartbeat", "0")
	w.compare(t, Options{Ignore: []string{"/services/*/heartbeat"}})
	w.expect(t, `/services/heartbeat different existence:there≠missing`,
		`/zookeeper/quota/app/zookeeper_limits different data:"count=0"≠"count=1"`)
}

// TestAnyTreeAnyInterruption compares random trees, stops the walk at random points and resumes from the stored position. Each
// difference must be found once, and each node counted once.
func TestAnyTreeAnyInterruption(t *testing.T) {
	for seed := range uint64(30) {
		r := rand.New(rand.NewPCG(seed, 7))
		w := newWorld()
		paths := []string{"/"}
		want := map[string]bool{}
		for i := range 300 {
			parent := paths[r.IntN(len(paths))]
			path := messages.JoinPath(parent, fmt.Sprint("n", r.IntN(1000)))
			if w.sides[0][path] != nil || w.sides[1][path] != nil {
				continue
			}
			switch r.IntN(15) {
			case 0:
				w.put(r.IntN(2), path, "x")
				want[path] = true
				continue // its descendants would not be reported
			case 1:
				w.put(0, path, "x")
				w.put(1, path, fmt.Sprint("y", i))
				want[path] = true
			default:
				w.both(path, "x")
			}
			paths = append(paths, path)
		}
		nodes := len(paths)
		for path := range want {
			if !slices.Contains(paths, path) {
				nodes++
			}
		}
		o := w.options(t, Options{What: Data})
		for {
			walk := newWalk(o)
			w.run(t, walk, 1+r.IntN(200), r)
			text, err := json.Marshal(walk.Position())
			if err != nil {
				t.Fatal(err)
			}
			o.From = &Position{}
			if err := json.Unmarshal(text, o.From); err != nil {
				t.Fatal(err)
			}
			if walk.Finished() {
				if int(walk.sum.Nodes) != nodes || walk.done < 0.999 || walk.done > 1.3 {
					t.Errorf("seed %d: %d nodes of %d, share %v", seed, walk.sum.Nodes, nodes, walk.done)
				}
				break
			}
		}
		if len(w.found) != len(want) {
			t.Errorf("seed %d: %d differences found, %d are there", seed, len(w.found), len(want))
		}
		for _, line := range w.found {
			if path, _, _ := strings.Cut(line, " "); !want[path] {
				t.Errorf("seed %d: %s", seed, line)
			}
		}
	}
}
