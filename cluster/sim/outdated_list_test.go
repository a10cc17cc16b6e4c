package sim

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// listChange is a reconfiguration of the first servers, after which some of them are a quorum only of the old list.
type listChange struct {
	name     string
	founders int
	roles    string // of each server afterward: v is a voter, o an observer, and - no member
	groups   string
	few      int // this many of the first servers get the old list back
}

var listChanges = []listChange{
	{"growth", 3, "vvvvv", "", 2},
	{"growth of one", 1, "vvv", "", 1},
	{"shrinking", 5, "--vvv", "", 3},
	{"replacement", 3, "-vvv", "", 2},
	{"roles", 3, "oovv", "", 2},
	{"weights", 3, "vvv", "group.1=1:2:3\nweight.3=5", 2},
}

var oldConfigs = map[string]func(*server){
	"static":                  (*server).restoreOriginalConfig,
	"dynamic":                 func(s *server) { s.configured = s.formerConfigs[1] },
	"without reconfigEnabled": func(s *server) { s.restoreOriginalConfig(); s.withoutReconfig = true },
}

var membershipFaults = map[string]func(d *disk.MemFS, name string) error{
	"intact":  func(*disk.MemFS, string) error { return nil },
	"deleted": (*disk.MemFS).Remove,
	"damaged": func(d *disk.MemFS, name string) error { return disk.WriteFileAtomic(d, name, []byte("damaged")) },
}

// Servers with an outdated list elect no leader while they are cut off, and rejoin afterward. The same holds after another restart.
func TestOutdatedList(t *testing.T) {
	slowtest.Mark(t)
	for _, c := range listChanges {
		for config, restore := range oldConfigs {
			for fault, apply := range membershipFaults {
				t.Run(fmt.Sprintf("%s/%s/%s", c.name, config, fault), func(t *testing.T) {
					t.Parallel()
					w := c.commit(t)
					few := w.servers[:c.few]
					for _, s := range few {
						s.kill("is killed")
						if err := apply(s.disk, path.Join(troupeDir, persistence.MembershipFile)); err != nil {
							t.Fatal(err)
						}
					}
					for range 2 {
						w.restartCutOff(few, restore)
					}
				})
			}
		}
	}
}

// commit returns a world in which the change is in effect. The test fails if that world has failed by its end.
func (c listChange) commit(t *testing.T) *World {
	t.Helper()
	var log bytes.Buffer
	w := staticWorld(1, &log)
	t.Cleanup(func() {
		if w.failed() {
			t.Errorf("%s: %s\n%s", w.property, w.reason, lastLines(log.String(), 20))
		}
	})
	w.plan.reconfig, w.servers = true, w.servers[:len(c.roles)]
	var next messages.Membership
	for i, s := range w.servers {
		s.writableConfig = true
		s.configured.Members = w.membership.Members[:c.founders]
		s.start()
		line := s.ownLine()
		if c.roles[i] == 'o' {
			line.Role = messages.Observer
		}
		if c.roles[i] != '-' {
			next = next.With(line)
		}
	}
	w.allServe("at first")
	admin, text := w.newClient(w.servers[0]), next.Lines()+c.groups
	admin.idle = true
	w.await("a client connects", w.plan.waitTimeout(), func() bool { return admin.visit != nil && admin.visit.ready })
	if w.failed() {
		t.FailNow()
	}
	before, request := w.members().Version, jute.ReconfigRequest{ConfigID: -1, NewMembers: &text}
	admin.visit.ask(question{op: messages.OpReconfig, path: messages.ConfigPath}, request.Append(nil))
	w.await("all files list the new members", w.plan.waitTimeout(), func() bool {
		return !slices.ContainsFunc(w.servers, func(s *server) bool { return s.configured.Version <= before })
	})
	w.dismiss()
	w.pass(time.Second)
	w.allServe("after the reconfiguration")
	return w
}

func (w *World) restartCutOff(few []*server, restore func(*server)) {
	inside := func(s *server) bool { return slices.Contains(few, s) }
	w.net.Partition(w.names(inside), w.names(func(s *server) bool { return !inside(s) }))
	for _, s := range few {
		s.kill("is killed")
		restore(s)
	}
	for _, s := range few {
		s.start()
	}
	w.pass(3 * time.Second)
	if slices.ContainsFunc(few, (*server).serving) {
		w.fail("members", "servers with an outdated list serve without a quorum")
	}
	w.net.HealAll()
	w.await("all servers serve", w.plan.waitTimeout(), func() bool { return len(w.names((*server).serving)) == len(w.servers) })
	w.allServe("after the partition")
	if !w.failed() {
		w.sameMembers()
	}
}
