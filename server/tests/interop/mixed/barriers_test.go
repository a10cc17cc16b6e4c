package mixed

import "testing"

func TestBarrierBlocksUntilItIsRemoved(t *testing.T) {
	t.Parallel()
	inBothOrders(t, "set,wait", func(s *scene, first, second *participant) {
		first.do("set", s.path)
		wait := second.start("wait", s.path)
		wait.waitsFor(s.path)
		first.do("remove", s.path)
		wait.succeeds()

		second.do("set", s.path)
		first.do("remove", s.path)
		second.do("wait", s.path)
	}, withCurator, withKazoo)
}

// The member with the lowest name has its own role in leaving. Names are random, so the rounds continue until each member has had that
// role, both when it leaves first and when it leaves last.
func TestDoubleBarrierMembersEnterAndLeaveTogether(t *testing.T) {
	t.Parallel()
	inBothOrders(t, "two members", func(s *scene, first, second *participant) {
		for firstWasLowest := map[bool]bool{}; len(firstWasLowest) < 2; {
			enter := first.start("enter", s.path, "2")
			firstNode := s.awaitChildren(s.path, 1)[0]
			ready := s.path + "/ready"
			enter.waitsFor(ready)
			second.do("enter", s.path, "2")
			enter.succeeds()

			secondNode := added([]string{firstNode, ready}, s.children(s.path))
			leave := first.start("leave")
			leave.waitsFor(secondNode)
			second.do("leave")
			leave.succeeds()
			s.awaitChildren(s.path, 0)
			firstWasLowest[firstNode < secondNode] = true
		}
	}, withCurator, withKazoo)
}
