package clients

import (
	"slices"
	"strings"
	"testing"
)

// TestLine checks that entries are ordered by sequence number regardless of their names, and that each recipe has its own rule for
// holders. An entry is written as name:session. The expectations list the holders, and then which entry waits for which.
func TestLine(t *testing.T) {
	const a, b, c, d = "_c_f0000000-aaaa", "_c_90000000-bbbb", "_c_10000000-cccc", "_c_00000000-dddd"
	for _, test := range []struct{ name, places, recipe, holds, waits string }{
		{"Curator's mutex", a + "-lock-0000000001:1 " + b + "-lock-0000000003:3 " + c + "-lock-0000000002:2", RecipeLock,
			a + "-lock-0000000001", c + "-lock-0000000002<" + a + "-lock-0000000001 " + b + "-lock-0000000003<" + c + "-lock-0000000002"},
		{"Curator's read/write lock, two read and one writes", d + "-__WRIT__0000000007:3 " + a + "-__READ__0000000005:1 " + b +
			"-__READ__0000000006:2 " + c + "-__READ__0000000008:4", RecipeReadWrite, a + "-__READ__0000000005 " + b + "-__READ__0000000006",
			d + "-__WRIT__0000000007<" + b + "-__READ__0000000006 " + c + "-__READ__0000000008<" + d + "-__WRIT__0000000007"},
		{"Curator's leader latch", b + "-latch-0000000011:1 " + a + "-latch-0000000010:2", RecipeElection,
			a + "-latch-0000000010", b + "-latch-0000000011<" + a + "-latch-0000000010"},
		{"Curator's semaphore: a session acquires the third lease", a + "-lease-0000000001:1 " + b + "-lease-0000000002:2 " + c +
			"-lease-0000000003:9", RecipeSemaphore, a + "-lease-0000000001 " + b + "-lease-0000000002",
			c + "-lease-0000000003<" + a + "-lease-0000000001"},
		{"Kazoo's lock", "ffff__lock__0000000000:1 0000__lock__0000000001:2", RecipeLock,
			"ffff__lock__0000000000", "0000__lock__0000000001<ffff__lock__0000000000"},
		{"Kazoo's read lock behind a write lock", "ffff__lock__0000000000:1 0000__rlock__0000000001:2 1111__rlock__0000000002:3", RecipeReadWrite,
			"ffff__lock__0000000000", "0000__rlock__0000000001<ffff__lock__0000000000 1111__rlock__0000000002<ffff__lock__0000000000"},
		{"ZooKeeper's WriteLock", "x-99-0000000004:1 x-11-0000000005:2", RecipeLock, "x-99-0000000004", "x-11-0000000005<x-99-0000000004"},
		{"ZooKeeper's recipe for elections", "n_0000000002:2 n_0000000001:1", RecipeElection, "n_0000000001", "n_0000000002<n_0000000001"},
		{"ZooKeeper's recipe for shared locks", "write-0000000001:1 read-0000000000:2", RecipeReadWrite, "read-0000000000",
			"write-0000000001<read-0000000000"},
		{"numbers without names", "0000000010:1 0000000009:2", RecipeSequence, "0000000009", "0000000010<0000000009"},
		{"a lock in a persistent node", "lock-0000000001:0 lock-0000000002:2", RecipeLock, "lock-0000000001", "lock-0000000002<lock-0000000001"},
		{"work", "job-0000000002:0 job-0000000001:0", RecipeQueue, "", ""},
	} {
		places := parse(test.places)
		recipe := line(places, 9)
		var holds, waits []string
		for i, p := range places {
			if i > 0 && p.Sequence < places[i-1].Sequence {
				t.Errorf("%s: %s is behind %s", test.name, p.Name, places[i-1].Name)
			}
			if p.Holds {
				holds = append(holds, p.Name)
			} else if p.WaitsFor != "" {
				waits = append(waits, p.Name+"<"+p.WaitsFor)
			}
		}
		if got := strings.Join(holds, " "); recipe != test.recipe || got != test.holds || strings.Join(waits, " ") != test.waits {
			t.Errorf("%s: a %s that %q hold, and %q wait", test.name, recipe, holds, waits)
		}
	}
}

func parse(text string) (places []Place) {
	for _, one := range strings.Fields(text) {
		name, session, _ := strings.Cut(one, ":")
		_, sequence, ok := splitSequence(name)
		if !ok {
			panic(name)
		}
		places = append(places, Place{Name: name, Sequence: sequence, Session: ID(session[0] - '0')})
	}
	return places
}

// TestSuccessors checks that when a session ends, waiting sessions acquire the locks for which it was the only holder.
func TestSuccessors(t *testing.T) {
	for _, test := range []struct{ places, successors string }{
		{"lock-0000000001:1 lock-0000000002:2 lock-0000000003:3", "lock-0000000002"},
		{"lock-0000000001:2 lock-0000000002:1 lock-0000000003:3", ""},
		{"lock-0000000001:1 lock-0000000002:1 lock-0000000003:3", "lock-0000000003"},
		{"a__READ__0000000001:1 b__READ__0000000002:2 c__WRIT__0000000003:3", ""},
		{"a__WRIT__0000000001:1 b__READ__0000000002:2 c__READ__0000000003:3 d__WRIT__0000000004:4", "b__READ__0000000002 c__READ__0000000003"},
		{"lock-0000000001:1", ""},
		{"job-0000000001:0", ""},
	} {
		places := parse(test.places)
		line(places, 0)
		var names []string
		for _, p := range successors(places, 1) {
			names = append(names, p.Name)
		}
		if !slices.Equal(names, strings.Fields(test.successors)) {
			t.Errorf("%s: %q come next, want %q", test.places, names, test.successors)
		}
	}
}

// TestNoSequence checks that children without a sequence number are not part of a queue.
func TestNoSequence(t *testing.T) {
	for _, name := range []string{"", "config", "123456789", "lock-000000000x", "0000000001-lock"} {
		if _, _, ok := splitSequence(name); ok {
			t.Errorf("%q has a number behind it", name)
		}
	}
}

func TestLongSequenceNumbers(t *testing.T) {
	for name, want := range map[string]int64{
		"lock-9999999999": 9_999_999_999, "lock-10000000001": 10_000_000_001, "host70000000005": 5, "host710000000001": 10_000_000_001,
	} {
		if _, got, ok := splitLongSequence(name, 10_000_000_002); !ok || got != want {
			t.Errorf("%s has the number %d, want %d", name, got, want)
		}
	}
}

func TestMarks(t *testing.T) {
	want := map[string]string{
		"mylock-": RecipeLock, "zlock-": RecipeLock, "dblock-": RecipeLock, "readlock-": RecipeLock, "writelock-": RecipeLock,
		"my_lock-": RecipeLock, "leaderlatch-": RecipeElection, "block-": "", "a-clock-": "", "deadlock-": "", "unlock-": "",
		"datablock-": "", "Block-": "", "wallclock-": "",
		"abandonable_lock-": "", "thread-": "", "session_": "", "release-": "", "overwrite-": "",
	}
	for _, last := range "0123456789abcdef" {
		for _, m := range marks {
			want["3b2d4c5e-1111-2222-3333-44445555666"+string(last)+m.text] = m.recipe
		}
	}
	for stem, recipe := range want {
		if got, _ := markOf(stem); got != recipe {
			t.Errorf("%s: got %q, want %q", stem, got, recipe)
		}
	}
}
