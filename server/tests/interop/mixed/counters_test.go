package mixed

import (
	"strconv"
	"testing"
)

func TestCounterHasTheSameValueInBothLibraries(t *testing.T) {
	t.Parallel()
	for recipe, large := range map[string]int{"default": 1 << 40, "shared": 1 << 30} {
		inBothOrders(t, recipe, func(s *scene, first, second *participant) {
			first.expect("-3", "add", recipe, s.path, "-3")
			second.expect(strconv.Itoa(large-3), "add", recipe, s.path, strconv.Itoa(large))
			first.expect("-3", "add", recipe, s.path, strconv.Itoa(-large))
			for range 5 {
				concurrent := first.start("add", recipe, s.path, "1")
				second.do("add", recipe, s.path, "10")
				concurrent.succeeds()
			}
			second.expect("52", "add", recipe, s.path, "0")
		}, withCurator, withKazoo)
	}
}

func TestCounterLeavesAnotherFormatUnchanged(t *testing.T) {
	t.Parallel()
	for theirs, ours := range map[string]string{curator: goKazoo, kazoo: goDefault} {
		onBothServers(t, theirs+","+ours, func(s *scene) {
			owner := s.open(theirs, "first")
			owner.do("add", "default", s.path, "7")
			s.open(ours, "second").start("add", "default", s.path, "1").fails("WithKazooLayout")
			owner.expect("8", "add", "default", s.path, "1")
		})
	}
}
