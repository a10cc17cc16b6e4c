package sim

import (
	"bytes"
	"slices"
	"testing"
	"time"
)

// threeVoters returns a world that has the default limits for the given tick, and a function that reports its failure.
func threeVoters(t *testing.T, tick time.Duration) (w *World, report func()) {
	var log bytes.Buffer
	w = newWorld(Options{Seed: 1, serverLog: &log, tune: func(p *plan) {
		*p = plan{
			voters: 3, tick: tick, initLimit: 10, syncLimit: 5, commitLogCount: 100, snapCount: 1000,
			segmentBytes: 64 << 10, buffer: 64 << 10, delay: 100 * time.Microsecond, jitter: time.Millisecond,
		}
	}})
	return w, func() {
		for _, s := range w.servers {
			s.kill("is killed at the end of the run") // this ends the goroutines of blocked turns
		}
		if w.failed() {
			t.Errorf("%s: %s\n%s", w.property, w.reason, lastLines(log.String(), 60))
		}
	}
}

// An ensemble bootstraps and replaces its leader although every fsync on every member takes about a second.
func TestSlowDisksElect(t *testing.T) {
	w, report := threeVoters(t, 2*time.Second)
	defer report()
	allServe := func() bool { return len(w.names((*server).serving)) == len(w.servers) }
	for _, s := range w.servers {
		s.setDiskFault(diskFault{delay: 1500 * time.Millisecond})
		s.start()
	}
	if w.await("all members serve", w.plan.waitTimeout(), allServe); w.failed() {
		return
	}
	i := slices.IndexFunc(w.servers, (*server).leads)
	w.servers[i].kill("is killed")
	w.servers = slices.Delete(w.servers, i, i+1)
	w.pass(time.Second)
	w.await("the other members serve", w.plan.waitTimeout(), allServe)
	w.probe()
}

// A member stops serving old data although its peer actor handles no message, and no single disk operation counts as a stall.
func TestBusyPeerServesNoOldData(t *testing.T) {
	isolate := func(w *World, s *server) {
		w.net.Partition([]string{s.name}, w.names(func(other *server) bool { return other != s }))
	}
	transfer := func(w *World, _ *server) {
		w.servers[slices.IndexFunc(w.servers, (*server).leads)].transferLeadership(0)
	}
	for name, c := range map[string]struct {
		leader bool
		event  func(*World, *server)
	}{
		"isolated follower":      {false, isolate},
		"isolated leader":        {true, isolate},
		"follower in a transfer": {false, transfer},
	} {
		t.Run(name, func(t *testing.T) {
			w, report := threeVoters(t, 100*time.Millisecond)
			defer report()
			for _, s := range w.servers {
				s.slowDisk = time.Microsecond
				s.start()
			}
			if w.allServe("at first"); w.failed() {
				return
			}
			s := w.servers[slices.IndexFunc(w.servers, func(s *server) bool { return s.leads() == c.leader })]
			s.slowDisk = 1000 * time.Hour
			c.event(w, s)
			if w.pass(w.plan.syncTime() + 2*w.plan.tick); s.serving() {
				w.fail(slowIsFailed, "%s still serves", s.name)
			}
		})
	}
}

// A leader with a hung disk cannot terminate while it synchronizes a learner. It must still stop announcing that it leads.
func TestLeaderWithdrawsDespiteAHungSyncSender(t *testing.T) {
	w, report := threeVoters(t, 100*time.Millisecond)
	defer report()
	w.plan.commitLogCount = 1
	for _, s := range w.servers {
		s.start()
	}
	if w.await("all members serve", w.plan.waitTimeout(), func() bool { return len(w.names((*server).serving)) == 3 }); w.failed() {
		return
	}
	w.probe()
	i := slices.IndexFunc(w.servers, (*server).leads)
	leader, late := w.servers[i], w.servers[(i+1)%3]
	late.kill("is killed")
	w.servers = slices.DeleteFunc(w.servers, func(s *server) bool { return s == late })
	w.probe()
	w.servers = append(w.servers, late)
	leader.setDiskFault(diskFault{hung: true, all: true})
	late.start()
	w.clients = append(w.clients, w.newClient(leader)) // its session cannot be committed, so a transfer times out
	w.await("the leader steps down", w.plan.waitTimeout(), func() bool { return !leader.serving() })
	w.await("the other members serve", time.Second, func() bool { return len(w.names((*server).serving)) == 2 && late.serving() })
}
