package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
)

// Without dynamic reconfiguration, the membership changes through a rolling restart with new configuration files. At each step all
// running servers serve, every write is kept, and no second leader appears.
func TestConfiguredMembersChange(t *testing.T) {
	slowtest.Mark(t)
	steps := func(list []messages.ServerID, servers ...messages.ServerID) (all []staticStep) {
		for _, id := range servers {
			all = append(all, staticStep{start: id, list: list})
		}
		return all
	}
	three, five := []messages.ServerID{1, 2, 3}, []messages.ServerID{1, 2, 3, 4, 5}
	for name, c := range map[string]struct{ before, after []staticStep }{
		"three to five, old members first": {steps(three, three...), steps(five, five...)},
		"three to five, last member first": {steps(three, three...), steps(five, 3, 2, 1, 4, 5)},
		"three to five, new members first": {steps(three, three...), steps(five, 4, 5, 1, 2, 3)},
		"five to three, the leaving ones stop first": {
			steps(five, five...), append([]staticStep{{stop: 4}, {stop: 5}}, steps(three, three...)...),
		},
		"five to three, the leaving ones stop last": {
			steps(five, five...), append(steps(three, three...), staticStep{stop: 5}, staticStep{stop: 4}),
		},
		"three to five, a majority of the new list at once": {
			steps(three, three...), []staticStep{{start: 1, list: five, more: true}, {start: 4, list: five, more: true}, {start: 5, list: five}},
		},
	} {
		for seed := range uint64(4) {
			t.Run(fmt.Sprintf("%s, seed %d", name, seed), func(t *testing.T) {
				var log bytes.Buffer
				w := staticWorld(seed, &log)
				all := w.servers
				w.servers = nil
				for _, s := range c.before {
					w.take(all, s)
				}
				w.allServe("at first")
				for _, s := range c.after {
					w.take(all, s)
					if !s.more {
						w.pass(time.Second) // a leader that the list removes transfers its leadership
						w.allServe(fmt.Sprintf("after %+v", s))
					}
				}
				if w.failed() {
					t.Fatalf("%s: %s\n%s", w.property, w.reason, lastLines(log.String(), 60))
				}
			})
		}
	}
}

func lastLines(text string, n int) string {
	lines := strings.Split(text, "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

// staticStep starts or restarts a server with a list of members, or stops a server permanently.
type staticStep struct {
	start, stop messages.ServerID
	list        []messages.ServerID
	more        bool // the next step does not wait for this one
}

func staticWorld(seed uint64, log *bytes.Buffer) *World {
	return newWorld(Options{Seed: seed, serverLog: log, tune: func(p *plan) {
		*p = plan{
			voters: 5, tick: 500 * time.Millisecond, initLimit: 10, syncLimit: 5, commitLogCount: 100, snapCount: 1000,
			segmentBytes: 64 << 10, buffer: 64 << 10, delay: 100 * time.Microsecond, jitter: time.Millisecond,
		}
	}})
}

func (w *World) take(all []*server, step staticStep) {
	s := all[step.start+step.stop-1]
	w.servers = slices.DeleteFunc(w.servers, func(o *server) bool { return o == s })
	if s.life != nil {
		stopped := false
		s.stop(func() { stopped = true })
		w.await(s.name+" stops", w.plan.waitTimeout(), func() bool { return stopped })
	}
	if step.stop != 0 || w.failed() {
		return
	}
	s.configured.Members = nil
	for _, id := range step.list {
		s.configured.Members = append(s.configured.Members, w.membership.Members[id-1])
	}
	w.servers = append(w.servers, s)
	s.start()
}

// allServe waits until all running servers serve, and writes through each of them.
func (w *World) allServe(when string) {
	if w.failed() {
		return
	}
	w.await("all that run serve "+when, 5*time.Second, func() bool { return len(w.names((*server).serving)) == len(w.servers) })
	if leaders := w.names((*server).leads); len(leaders) != 1 && !w.failed() {
		w.fail("leadership", "%s %v lead", when, leaders)
		return
	}
	w.probe()
	w.dismiss()
}
