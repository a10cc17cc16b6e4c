package tree

import (
	"math/rand/v2"
	"strings"
	"testing"
)

// TestSeekFindsWhatFindDoes moves up and down in deep trees, where the cached position matters most, and deletes the cached nodes.
func TestSeekFindsWhatFindDoes(t *testing.T) {
	d := newTestTree(t)
	rng := rand.New(rand.NewPCG(1, 2))
	names := []string{"/a", "/ab", "/" + strings.Repeat("long", 40), "/" + strings.Repeat("long", 40) + "er"}
	path := ""
	for range 5000 {
		if strings.Count(path, "/") > 16*deepPath { // the walk mostly descends, and each step takes time in proportion to the depth
			path = path[:strings.LastIndexByte(path[:1+rng.IntN(len(path))], '/')]
		}
		next := path + names[rng.IntN(len(names))]
		for _, p := range []string{next, path, next + "/", "/" + next}[:1+rng.IntN(4)] {
			if got, want := d.seek(p), d.find(p); got != want {
				t.Fatalf("seek finds %d, find finds %d: %s", got, want, p)
			}
		}
		switch n, exists := d.LookupString(next); {
		case !exists && rng.IntN(8) > 0:
			d.create(next, "")
			path = next
		case !exists:
			path = path[:max(strings.LastIndexByte(path, '/'), 0)]
		case n.NumChildren() == 0 && rng.IntN(2) == 0:
			d.remove(next)
		case rng.IntN(100) == 0:
			path = ""
		default:
			path = next
		}
	}
}

func TestCommonPath(t *testing.T) {
	long := "/" + strings.Repeat("x", 300)
	for _, c := range []struct {
		a, b, want string
	}{
		{"", "", ""}, {"/a", "", ""}, {"/a", "/b", ""}, {"/a", "/ab", ""}, {"/a/b", "/a", "/a"},
		{"/a/b", "/a/c", "/a"}, {"/a/b", "/a/b/c", "/a/b"},
		{long, long + "y", ""}, {long + "/a", long + "/b", long}, {long + "/a", long, long},
	} {
		if got, mirrored := commonPath(c.a, c.b), commonPath(c.b, c.a); got != len(c.want) || mirrored != got {
			t.Errorf("%s and %s: %d and %d, want %d", c.a, c.b, got, mirrored, len(c.want))
		}
	}
}
