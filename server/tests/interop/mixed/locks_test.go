package mixed

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/server/client/recipes"
)

// An outcome is what happens to a participant that requests a lock while another one holds it.
type outcome int

const (
	waits   outcome = iota // until the holder releases the lock
	both                   // the two hold the lock at the same time
	refused                // with recipes.ErrLayout
)

// contend lets first acquire a lock and second request it, and checks the outcome.
func (s *scene) contend(first, second *participant, held, requested string, want outcome) {
	s.Helper()
	first.do("acquire", held, s.path)
	holder := s.awaitChildren(s.path, 1)[0]
	request := second.start("acquire", requested, s.path)
	switch want {
	case waits:
		s.awaitChildren(s.path, 2)
		request.waitsFor(holder)
		first.do("release")
		request.succeeds()
		second.do("release")
	case both:
		request.succeeds()
		first.do("release")
		second.do("release")
	case refused:
		request.fails(recipes.ErrLayout.Error())
		first.do("release")
	}
	s.awaitChildren(s.path, 0)
}

// Unchanged Curator and Kazoo do not exclude each other, and no node name can change that. The recipes are never the second holder.
func TestWhichLibrariesShareAMutex(t *testing.T) {
	t.Parallel()
	second := []string{goDefault, goKazoo, curator, goZooKeeper, kazoo, kazooPattern, kazooSubclass}
	curatorNames := []outcome{waits, refused, waits, waits, both, waits, waits}
	kazooNames := []outcome{refused, waits, both, waits, waits, waits, both}
	for holder, outcomes := range map[string][]outcome{
		goDefault: curatorNames, curator: curatorNames, kazooSubclass: curatorNames,
		goKazoo: kazooNames, kazoo: kazooNames, kazooPattern: kazooNames,
		goZooKeeper: {waits, waits, waits, waits, both, waits, waits},
	} {
		for i, want := range outcomes {
			onBothServers(t, holder+","+second[i], func(s *scene) {
				s.contend(s.open(holder, "first"), s.open(second[i], "second"), "mutex", "mutex", want)
			})
		}
	}
}

func TestRecipesRefuseAHolderThatCannotSeeThem(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ holder, held, ours, requested string }{
		{kazoo, "write", goDefault, "write"},
		{kazoo, "read", goDefault, "write"},
		{kazoo, "election", goDefault, "election"},
		{curator, "write", goKazoo, "read"},
		{curator, "election", goKazoo, "election"},
		{curator, "selector", goDefault, "election"},
		{curator, "election", goDefault, "mutex"},
		{curator, "mutex", goDefault, "write"},
		{curator, "write", goDefault, "mutex"},
	} {
		onBothServers(t, c.holder+"-"+c.held+","+c.ours+"-"+c.requested, func(s *scene) {
			s.contend(s.open(c.holder, "first"), s.open(c.ours, "second"), c.held, c.requested, refused)
		})
	}
}

func TestOnlyReadersShareAReadWriteLock(t *testing.T) {
	t.Parallel()
	for modes, want := range map[[2]string]outcome{
		{"read", "read"}: both, {"read", "write"}: waits, {"write", "read"}: waits, {"write", "write"}: waits,
	} {
		inBothOrders(t, modes[0]+","+modes[1], func(s *scene, first, second *participant) {
			s.contend(first, second, modes[0], modes[1], want)
		}, withCurator, withKazoo)
	}
}

func TestReaderWaitsBehindAWaitingWriter(t *testing.T) {
	t.Parallel()
	inBothOrders(t, "read,write,read", func(s *scene, reader, writer *participant) {
		reader.do("acquire", "read", s.path)
		readNode := s.awaitChildren(s.path, 1)[0]
		write := writer.start("acquire", "write", s.path)
		write.waitsFor(readNode)
		writeNode := added([]string{readNode}, s.children(s.path))
		read := s.open(reader.library, "third").start("acquire", "read", s.path)
		read.waitsFor(writeNode)
		reader.do("release")
		write.succeeds()
		writer.do("release")
		read.succeeds()
	}, withCurator, withKazoo)
}

// Kazoo cannot downgrade, but its writers wait for a downgraded lock.
func TestDowngradeLetsNoWaitingWriterIn(t *testing.T) {
	t.Parallel()
	for _, order := range [][2]string{{goDefault, curator}, {curator, goDefault}, {goKazoo, kazoo}} {
		onBothServers(t, order[0]+","+order[1], func(s *scene) {
			holder := s.open(order[0], "first")
			holder.do("acquire", "write", s.path)
			writeNode := s.awaitChildren(s.path, 1)[0]
			write := s.open(order[1], "second").start("acquire", "write", s.path)
			write.waitsFor(writeNode)
			before := s.children(s.path)
			holder.do("downgrade")
			write.waitsFor(added(before, s.awaitChildren(s.path, 2)))
			holder.do("release")
			write.succeeds()
		})
	}
}

// added returns the first element of after that before lacks, or "".
func added(before, after []string) string {
	for _, node := range after {
		if !slices.Contains(before, node) {
			return node
		}
	}
	return ""
}

func TestCandidatesAgreeOnTheLeader(t *testing.T) {
	t.Parallel()
	for recipe, pairs := range map[string][]pair{"election": {withCurator, withKazoo}, "selector": {withCurator}} {
		inBothOrders(t, recipe, func(s *scene, first, second *participant) {
			first.do("acquire", recipe, s.path)
			second.expect("first", "leader", recipe, s.path)
			leader := s.awaitChildren(s.path, 1)[0]
			campaign := second.start("acquire", recipe, s.path)
			campaign.waitsFor(leader)
			first.expect("first", "leader", recipe, s.path)
			first.do("release")
			campaign.succeeds()
			first.expect("second", "leader", recipe, s.path)
		}, pairs...)
	}
}

func TestSemaphoreCountsTheLeasesOfBothLibraries(t *testing.T) {
	t.Parallel()
	inBothOrders(t, "two leases", func(s *scene, first, second *participant) {
		leases, theirs := s.path, kazoo
		if !first.usesKazooLayout() {
			leases, theirs = s.path+"/leases", curator
		}
		// Curator and Kazoo set their watch even if a lease is free, so only an attempt without waiting proves that they count ours.
		probe := s.open(theirs, "probe")
		first.do("acquire", "semaphore", s.path, "2")
		probe.expect("free", "try", s.path, "2")
		second.do("acquire", "semaphore", s.path, "2")
		probe.expect("full", "try", s.path, "2")
		third := s.open(first.library, "third").start("acquire", "semaphore", s.path, "2")
		third.waitsFor(leases)
		second.do("release")
		third.succeeds()
		probe.expect("full", "try", s.path, "2")
	}, withCurator, withKazoo)
}

func TestSemaphoreInKazooLayoutDetectsAnotherLimit(t *testing.T) {
	t.Parallel()
	inBothOrders(t, "2,3", func(s *scene, first, second *participant) {
		first.do("acquire", "semaphore", s.path, "2")
		want := map[string]string{goKazoo: recipes.ErrLimitMismatch.Error(), kazoo: "Inconsistent max leases"}[second.library]
		second.start("acquire", "semaphore", s.path, "3").fails(want)
	}, withKazoo)
}

func TestSemaphoreRefusesTheOtherLayout(t *testing.T) {
	t.Parallel()
	for holder, ours := range map[string]string{curator: goKazoo, kazoo: goDefault} {
		onBothServers(t, holder+","+ours, func(s *scene) {
			s.open(holder, "first").do("acquire", "semaphore", s.path, "1")
			s.open(ours, "second").start("acquire", "semaphore", s.path, "1").fails(recipes.ErrLayout.Error())
		})
	}
}
