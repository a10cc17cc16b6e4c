package mixed

import "testing"

func TestGroupMembersSeeEachOther(t *testing.T) {
	t.Parallel()
	inBothOrders(t, "join,join", func(s *scene, first, second *participant) {
		all, remaining := "first=red second=blue", "second=blue"
		if first.usesKazooLayout() { // its members have no data
			all, remaining = "first= second=", "second="
		}
		first.do("join", s.path, "red")
		second.do("join", s.path, "blue")
		first.expectEventually(all, "members", s.path)
		second.expectEventually(all, "members", s.path)
		first.close()
		second.expectEventually(remaining, "members", s.path)
	}, withCurator, withKazoo)
}

func TestGroupListsAShallowParty(t *testing.T) {
	t.Parallel()
	onBothServers(t, kazooShallow, func(s *scene) {
		s.open(kazooShallow, "host-7").do("join", s.path, "unused")
		s.open(goKazoo, "reader").expect("host-7=", "members", s.path)
	})
}

func TestServiceRegistryListsTheInstancesOfBothLibraries(t *testing.T) {
	t.Parallel()
	const one, two = "first,host.example:7001,east,DYNAMIC", "second,host.example:7002,west,DYNAMIC"
	inBothOrders(t, "register,register", func(s *scene, first, second *participant) {
		first.do("register", s.path, "billing", "7001", "east")
		second.expect(one, "instances", s.path, "billing")
		second.do("register", s.path, "billing", "7002", "west")
		first.expect(one+" "+two, "instances", s.path, "billing")
		first.close()
		second.expectEventually(two, "instances", s.path, "billing")
	}, withCurator)
}
