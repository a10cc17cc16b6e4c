package tree

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// randomTree makes random changes to a tree and keeps track of its paths.
type randomTree struct {
	*testTree
	rand  *rand.Rand
	paths []string
}

func newRandomTree(t *testing.T, seed uint64, nodes int) *randomTree {
	t.Helper()
	g := &randomTree{testTree: newTestTree(t), rand: rand.New(rand.NewPCG(seed, 1)), paths: []string{"/top"}}
	g.create("/top", "")
	for range nodes {
		g.grow()
	}
	return g
}

// grow creates a node, preferring older nodes as the parent.
func (g *randomTree) grow() {
	path := messages.JoinPath(g.paths[g.rand.IntN(g.rand.IntN(len(g.paths))+1)], fmt.Sprint(g.rand.IntN(1000)))
	if !slices.Contains(g.paths, path) {
		g.create(path, "")
		g.paths = append(g.paths, path)
	}
}

// prune picks a random node and deletes it if it has no children.
func (g *randomTree) prune() {
	i := g.rand.IntN(len(g.paths))
	if path := g.paths[i]; i > 0 && g.node(path).NumChildren() == 0 {
		g.remove(path)
		g.paths = slices.Delete(g.paths, i, i+1)
	}
}

func (g *randomTree) change() {
	if g.rand.IntN(2) == 0 {
		g.grow()
	} else {
		g.prune()
	}
}

// TestWalkerVisitsWhatStays runs several walkers over a tree that changes between their batches.
func TestWalkerVisitsWhatStays(t *testing.T) {
	type walk struct {
		w    *Walker
		root string
		all  map[string]messages.Zxid // czxid of each node that existed at the start, by path
		seen map[messages.Zxid]int
	}
	for seed := range uint64(40) {
		g := newRandomTree(t, seed, 60)
		begin := func() *walk {
			v := &walk{root: g.paths[g.rand.IntN(g.rand.IntN(len(g.paths))+1)], all: map[string]messages.Zxid{}, seen: map[messages.Zxid]int{}}
			v.w, _ = g.NewWalker(v.root)
			for _, p := range g.paths {
				if messages.HasPathPrefix(p, v.root) {
					v.all[p] = g.node(p).Czxid()
				}
			}
			return v
		}
		walks := []*walk{begin(), begin(), begin()}
		for len(walks) > 0 {
			v := walks[0]
			left := g.rand.IntN(6)
			more := v.w.Visit(func(path []byte, n Node) bool {
				if string(path) != n.Path() || !messages.HasPathPrefix(n.Path(), v.root) {
					t.Fatalf("seed %d: %s comes as %s from %s", seed, n.Path(), path, v.root)
				}
				if v.seen[n.Czxid()]++; v.seen[n.Czxid()] > 1 {
					t.Fatalf("seed %d: %s comes twice", seed, path)
				}
				if parent := g.node(messages.ParentPath(n.Path())); n.Path() != v.root && v.seen[parent.Czxid()] == 0 {
					t.Fatalf("seed %d: %s comes before its parent", seed, path)
				}
				left--
				return left > 0
			})
			walks = walks[1:]
			if more {
				walks = append(walks, v)
			} else {
				for path, zxid := range v.all {
					if n, ok := g.LookupString(path); ok && n.Czxid() == zxid && v.seen[zxid] == 0 {
						t.Fatalf("seed %d: %s was there all the time and didn't come from %s", seed, path, v.root)
					}
				}
			}
			for range g.rand.IntN(8) {
				g.change()
			}
		}
		if g.cursors != nil {
			t.Fatalf("seed %d: there are cursors left", seed)
		}
	}
}

func TestWalkerGoesNoFurther(t *testing.T) {
	d := newTestTree(t)
	for _, p := range []string{"/a", "/a/b", "/a/b/c", "/a/d", "/ab"} {
		d.create(p, "")
	}
	w, _ := d.NewWalker("/a")
	var got []string
	more := w.Visit(func(path []byte, n Node) bool {
		got = append(got, string(path))
		if string(path) == "/a/b" {
			w.Skip()
		}
		return true
	})
	if want := []string{"/a", "/a/b", "/a/d"}; more || !slices.Equal(got, want) {
		t.Errorf("the nodes are %v, want %v", got, want)
	}
	w, _ = d.NewWalker("/a")
	w.Close()
	if w.Visit(nil) || d.cursors != nil {
		t.Error("a closed walker goes on")
	}
}

// TestChildOrderFollowsTheTree sorts children while they are being created and deleted.
func TestChildOrderFollowsTheTree(t *testing.T) {
	for seed := range uint64(4) {
		g := newRandomTree(t, seed, 0)
		names := map[string]bool{}
		turn := func(growing bool) {
			name := fmt.Sprint(g.rand.IntN(5000))
			if path := "/top/" + name; names[name] {
				g.remove(path)
				delete(names, name)
			} else if growing {
				g.create(path, "")
				names[name] = true
			}
		}
		for range 3000 {
			turn(true)
		}
		o := g.OrderChildren(g.node("/top"))
		for o.Build(g.rand.IntN(100)) {
			turn(true)
		}
		for growing := range 2 {
			for range 3000 {
				turn(growing == 0)
			}
			var got []string
			o.From(0, func(name []byte, n Node) bool {
				if got = append(got, string(name)); n.Path() != "/top/"+string(name) {
					t.Fatalf("seed %d: %s is %s", seed, name, n.Path())
				}
				return true
			})
			want := g.node("/top").AppendChildren(nil)
			if slices.Sort(want); !slices.Equal(got, want) || o.Len() != len(want) {
				t.Fatalf("seed %d: there are %d names in order, want %d", seed, len(got), len(want))
			}
			for i := range got {
				if i%97 == 0 && (o.Before(got[i]) != i || o.Before(got[i]+" ") != i+1) {
					t.Fatalf("seed %d: %s is at %d, want %d", seed, got[i], o.Before(got[i]), i)
				}
			}
			o.From(len(got)/2, func(name []byte, _ Node) bool {
				if string(name) != got[len(got)/2] {
					t.Fatalf("seed %d: %s is in the middle, want %s", seed, name, got[len(got)/2])
				}
				return false
			})
		}
		for name := range names {
			g.remove("/top/" + name)
		}
		g.remove("/top")
		if g.cursors != nil {
			t.Fatalf("seed %d: the order outlives its node", seed)
		}
	}
}

func TestWalkerComesAgainToANode(t *testing.T) {
	d := newTestTree(t)
	for _, p := range []string{"/a", "/a/b"} {
		d.create(p, "")
	}
	var got []string
	w, _ := d.NewWalker("/a")
	for more := true; more; {
		more = w.Visit(func(path []byte, _ Node) bool {
			got = append(got, string(path))
			if len(got)%2 == 1 {
				w.Stay()
				return false
			}
			return true
		})
	}
	if want := []string{"/a", "/a", "/a/b", "/a/b"}; !slices.Equal(got, want) {
		t.Errorf("the nodes are %v, want %v", got, want)
	}
}

// TestWalkerOfAnEarlierWriter closes cursors after the tree has been handed to another writer.
func TestWalkerOfAnEarlierWriter(t *testing.T) {
	g := newRandomTree(t, 5, 10)
	w, _ := g.NewWalker("/")
	o := g.OrderChildren(g.node("/top"))
	NewShared(g.Tree)
	w.Close()
	o.Close()
	if g.HasCursors() {
		t.Error("the tree has cursors that nobody will close")
	}
}
