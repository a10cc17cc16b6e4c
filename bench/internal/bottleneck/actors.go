//go:build unix

package bottleneck

import (
	"cmp"
	"slices"
)

// Names used in the admin server's responses.
const (
	syncActor = "sync" // the actor that writes the log and waits for fsyncs
	ownLoop   = "own"  // the loop name of an actor that runs on a dedicated loop
)

// partNames lists the stages of a write in order.
var partNames = []string{"prep", "propose", "log", "fsync", "commit", "apply", "reply"}

// between returns the work that a server's actors did between two samples of their counters.
func between(before, after actorStats) Server {
	s := Server{Writes: after.Writes - before.Writes}
	each := func(us int64) float64 { return float64(us) / float64(max(s.Writes, 1)) }
	s.FsyncUS = each(after.Fsync - before.Fsync)
	earlier := map[string]int64{}
	for _, a := range before.Actors {
		earlier[a.Actor] = a.Busy
	}
	for _, a := range after.Actors {
		busy := each(a.Busy - earlier[a.Actor])
		if a.Actor == syncActor {
			busy -= s.FsyncUS
		}
		if busy > 0 {
			s.Actors = append(s.Actors, Actor{Name: a.Actor, Loop: a.Loop, USPerWrite: busy, loops: a.Loops})
		}
	}
	slices.SortStableFunc(s.Actors, func(a, b Actor) int { return cmp.Compare(b.USPerWrite, a.USPerWrite) })
	s.First = busiestLoop(s.Actors)
	return s
}

// busiestLoop returns the loop with the most work per write, for [Server.First]. The actors argument must be sorted busiest
// first, so that each loop is labeled with its busiest actor.
func busiestLoop(actors []Actor) (first Loop) {
	var loops []Loop
	for _, a := range actors {
		i := slices.IndexFunc(loops, func(l Loop) bool { return l.Name == a.Loop && a.Loop != ownLoop })
		if i < 0 {
			i = len(loops)
			loops = append(loops, Loop{Actor: a.Name, Name: a.Loop})
		}
		loops[i].USPerWrite += a.USPerWrite / float64(max(a.loops, 1))
	}
	for _, l := range loops {
		if l.USPerWrite > first.USPerWrite {
			first = l
			first.PerSecond = 1e6 / l.USPerWrite
		}
	}
	return first
}
