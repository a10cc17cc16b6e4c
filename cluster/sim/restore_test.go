package sim

import (
	"bytes"
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
)

var restoreSeeds = flag.Uint64("restores", 6, "seeds of runs in which backups are restored")

// Backups are restored repeatedly while servers are killed, lose power and are partitioned. All servers end with the same history: each
// restore happens everywhere or nowhere.
func TestRestoresAmidFaults(t *testing.T) {
	slowtest.Mark(t)
	stats := newStats()
	for seed := range *restoreSeeds {
		r := Run(Options{Seed: seed + 1, Moves: 300, tune: restoreProfile.tune})
		if stats.Add(r.Stats); r.Property != "" {
			t.Errorf("seed %d violates %s: %s\n%s\n%s", r.Seed, r.Property, r.Reason, r.Plan, strings.Join(r.Events, "\n"))
		}
	}
	t.Log(stats.String())
}

// restoring returns an ensemble whose leader has just been asked to restore a backup.
func restoring(t *testing.T, seed uint64, voters int, log *bytes.Buffer) (w *World, leader *server) {
	t.Helper()
	w = newWorld(Options{Seed: seed, serverLog: log, tune: func(p *plan) {
		*p = plan{
			voters: voters, tick: 500 * time.Millisecond, initLimit: 10, syncLimit: 5, commitLogCount: 100, snapCount: 1000,
			segmentBytes: 64 << 10, buffer: 64 << 10, delay: 100 * time.Microsecond,
		}
	}})
	for _, s := range w.servers {
		s.start()
	}
	w.await("all members serve", w.plan.waitTimeout(), func() bool { return len(w.names((*server).serving)) == voters })
	w.probe()
	leader = w.servers[slices.IndexFunc(w.servers, (*server).leads)]
	if !leader.restoreBackup(func(error) {}) {
		t.Fatal("nothing to restore")
	}
	return w, leader
}

// endWithout cuts the power of some servers and restarts them after the others have moved on. restored reports whether the restore is
// in the history.
func (w *World) endWithout(t *testing.T, log *bytes.Buffer, victims ...*server) (restored bool) {
	t.Helper()
	for _, s := range victims {
		s.cutPower(true)
	}
	w.pass(10 * time.Second)
	if n := len(w.names((*server).serving)); n != len(w.servers)-len(victims) {
		w.fail("liveness", "%d serve without %d", n, len(victims))
	}
	w.net.HealAll()
	for _, s := range victims {
		s.start()
	}
	w.calm()
	w.farewell()
	if w.failed() {
		t.Fatalf("%s: %s\n%s", w.property, w.reason, lastLines(log.String(), 60))
	}
	return slices.ContainsFunc(w.history.entries, func(e entry) bool {
		_, restored := w.restores[e.header.Zxid]
		return restored
	})
}

// The leader dies at successive steps of a restore.
func TestRestoreInterrupted(t *testing.T) {
	outcomes := map[bool]int{}
	for cut := 0; cut < 2100; cut += 300 {
		var log bytes.Buffer
		w, leader := restoring(t, uint64(cut), 3, &log)
		for range cut {
			w.step(w.clock.us + 1_000_000)
		}
		outcomes[w.endWithout(t, &log, leader)]++
	}
	if len(outcomes) < 2 {
		t.Errorf("restored or not: %v; the steps don't cover a restore any more", outcomes)
	}
}

// The leader and the only follower that has the restored state die, and the others continue without the restore. Both servers discard
// the restored state when they return.
func TestRestoreThatOnlyAMinorityHas(t *testing.T) {
	var log bytes.Buffer
	w, leader := restoring(t, 1, 5, &log)
	first := w.servers[leader.id%messages.ServerID(len(w.servers))]
	until := func(logged string) {
		for searched := 0; !bytes.Contains(log.Bytes()[searched:], []byte(logged)); {
			if searched = log.Len(); !w.step(w.clock.us + 1_000_000) {
				return
			}
		}
	}
	w.net.Delay = func(from, to string) time.Duration {
		if from == leader.name && to != first.name {
			return 100 * time.Millisecond
		}
		return w.plan.delay
	}
	until("receiving a snapshot from the leader")
	w.net.Partition([]string{leader.name, first.name}, w.names(func(s *server) bool { return s != leader && s != first }))
	until("installed the leader's snapshot")
	if w.endWithout(t, &log, leader, first) {
		t.Error("a restore became history though no majority had it")
	}
	if n := strings.Count(log.String(), "was never committed; reverting to the previous state"); n != 2 {
		t.Errorf("%d servers have given the restored state up, want 2", n)
	}
}
