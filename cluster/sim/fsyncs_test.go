package sim

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// fsyncs returns the server's fsyncs of files and directories since the last call.
func (s *server) fsyncs() []string {
	return slices.DeleteFunc(s.life.fs.TakeTrace(), func(line string) bool { return !strings.HasPrefix(line, "sync") })
}

// A member that has the new leader's history needs one fsync for acceptedEpoch and one for currentEpoch. It prepares the files for another
// epoch later, with two more.
func TestFsyncsOfALeaderChange(t *testing.T) {
	kill := func(leader *server) { leader.kill("is killed") }
	for name, c := range map[string]struct {
		holdClients time.Duration
		change      func(leader *server)
	}{
		"crash":                     {change: kill},
		"crash with a new pipeline": {holdClients: noHold, change: kill},
		"transfer":                  {change: func(leader *server) { leader.transferLeadership(0) }},
	} {
		t.Run(name, func(t *testing.T) {
			w, report := threeVoters(t, 20*time.Second) // the long tick keeps the fsyncs that probe an idle disk out of the count
			defer report()
			w.plan.holdClients = c.holdClients
			for _, s := range w.servers {
				s.start()
			}
			for round := 0; round < 3 && !w.failed(); round++ { // the third change uses files that were prepared after the first
				if w.allServe("before the change"); !w.failed() {
					countFsyncs(w, c.change)
				}
			}
		})
	}
}

func countFsyncs(w *World, change func(leader *server)) {
	w.pass(time.Second)
	leader := w.servers[slices.IndexFunc(w.servers, (*server).leads)]
	others := slices.DeleteFunc(slices.Clone(w.servers), func(s *server) bool { return s == leader })
	epoch := leader.life.board.Status().Epoch
	expect := func(when string, want int) {
		for _, s := range others {
			if got := s.fsyncs(); len(got) > want {
				w.fail("fsyncs", "%s needs %d fsyncs %s, want at most %d: %q", s.name, len(got), when, want, got)
			}
		}
	}
	for _, s := range others {
		s.fsyncs()
	}
	change(leader)
	w.await("the others serve in a new epoch", 5*time.Second, func() bool {
		return !slices.ContainsFunc(others, func(s *server) bool { return !s.serving() || s.life.board.Status().Epoch <= epoch })
	})
	w.pass(time.Second)
	expect("for the change", 2)
	w.pass(10 * time.Second)
	expect("afterward", 2)
	if leader.life == nil {
		leader.start()
	}
}
