package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// trio is an ensemble of three serving voters without injected faults.
type trio struct {
	*World
	t                       *testing.T
	log                     bytes.Buffer
	leader, follower, other *server
	nodes                   int
}

func newTrio(t *testing.T, localSessions bool, stages ...stage.Custom) *trio {
	e := &trio{t: t}
	e.World = newWorld(Options{Seed: 1, serverLog: &e.log, Stages: stages, tune: func(p *plan) {
		*p = plan{
			voters: 3, tick: 200 * time.Millisecond, initLimit: 10, syncLimit: 5, commitLogCount: 5, snapCount: 50,
			segmentBytes: 16 << 10, buffer: 1 << 20, delay: 100 * time.Microsecond, localSessions: localSessions,
		}
	}})
	t.Cleanup(func() {
		e.checkGuarantees()
		if e.failed() {
			t.Errorf("%s: %s", e.property, e.reason)
		}
	})
	e.mayRefuse(messages.ErrNotReadOnly) // many of its tests fill a disk
	for _, s := range e.servers {
		s.start()
	}
	e.awaitAll()
	e.leader = e.servers[slices.IndexFunc(e.servers, (*server).leads)]
	e.follower, e.other = e.servers[e.leader.id%3], e.servers[(e.leader.id+1)%3]
	return e
}

func (e *trio) must(what string, done func() bool) {
	e.t.Helper()
	if e.await(what, e.plan.waitTimeout(), done); e.failed() {
		e.t.Fatalf("%s: %s\n%s", e.property, e.reason, lastLines(e.log.String(), 30))
	}
}

func (e *trio) awaitAll() {
	e.t.Helper()
	e.must("all serve", func() bool { return len(e.names((*server).serving)) == len(e.servers) })
}

func (e *trio) connect(s *server) *client {
	e.t.Helper()
	c := e.newClient(s)
	c.idle = true
	e.must("a client has a session at "+s.name, func() bool { return c.visit != nil && c.visit.ready })
	return c
}

// create sends a request to create a node and does not wait for the reply.
func (e *trio) create(c *client, size int) {
	e.nodes++
	r := jute.CreateRequest{Path: fmt.Sprintf("/n%d", e.nodes), Data: make([]byte, size), ACL: messages.WorldACL(messages.PermAll)}
	c.visit.ask(question{op: messages.OpCreate, path: r.Path}, r.Append(nil, messages.OpCreate))
}

// write creates nodes and waits until all running servers have them.
func (e *trio) write(c *client, nodes, size int) {
	e.t.Helper()
	for range nodes {
		before := e.history.last()
		e.create(c, size)
		e.must("a write is applied", func() bool {
			return e.history.last() > before && c.visit != nil && len(c.visit.asked) == 0 &&
				!slices.ContainsFunc(e.servers, func(s *server) bool { return s.up() && s.applied != e.history.last() })
		})
	}
}

func (e *trio) rolesLeft() int { return strings.Count(e.log.String(), "leaving the role") }

// powerCut restarts all servers from their durable state. The simulation's checks fail if a committed write is lost.
func (e *trio) powerCut() {
	e.t.Helper()
	e.dismiss()
	for _, s := range e.servers {
		s.cutPower(true)
	}
	for _, s := range e.servers {
		s.start()
	}
	e.awaitAll()
	e.write(e.connect(e.leader), 1, 1)
}

func TestDeletedFilesInAnEnsemble(t *testing.T) {
	for _, dir := range []string{"data/troupe/log", "data/troupe/snapshots", "data"} {
		t.Run(dir, func(t *testing.T) {
			e := newTrio(t, false)
			c := e.connect(e.follower)
			e.write(c, 3, 1)
			e.pass(10 * time.Millisecond)
			for _, s := range e.servers {
				disktest.RemoveAll(t, s.disk, dir)
			}
			e.write(c, 1, 1)
			if n := e.rolesLeft(); n > 0 {
				t.Errorf("%d roles ended", n)
			}
			e.pass(10 * time.Millisecond)
			e.powerCut()
		})
	}
}

// A cleanup job deletes the oldest log segment on every machine. The power fails before the periodic check could notice that.
func TestDeletedOlderSegmentInAnEnsemble(t *testing.T) {
	e := newTrio(t, false)
	c := e.connect(e.follower)
	e.write(c, 12, 4<<10)
	e.write(c, 2, 1)
	e.pass(10 * time.Millisecond)
	for _, s := range e.servers {
		segments := s.files("log")
		if len(segments) < 3 {
			t.Fatalf("%s has too few log segments: %v", s.name, segments)
		}
		disktest.Must(t, overwrite(s.disk, segments[0], nil))
	}
	e.write(c, 1, 1)
	e.pass(10 * time.Millisecond)
	e.powerCut()
}

func TestFollowerWithAFullDisk(t *testing.T) {
	for name, c := range map[string]struct {
		writes  int
		restart bool
	}{
		"catches up from memory":     {writes: 10},
		"catches up from a snapshot": {writes: 70},
		"starts with a full disk":    {writes: 10, restart: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newTrio(t, false)
			full, writer := e.follower, e.connect(e.leader)
			full.disk.Capacity = 1
			if c.restart {
				full.kill("is killed")
				e.write(writer, 10, 4<<10)
				full.start()
				e.awaitAll()
			}
			reader := e.connect(full)
			connection, left := reader.visit, e.rolesLeft()
			e.write(writer, c.writes, 4<<10)
			e.pass(5 * time.Second)
			e.write(reader, 1, 1)
			if e.rolesLeft() != left || reader.visit != connection || !full.life.rt.Metrics.DiskFull.Load() {
				t.Fatalf("the follower is not in one stable, reported state:\n%s", lastLines(e.log.String(), 30))
			}

			last := e.history.last()
			e.net.Partition([]string{e.other.name}, []string{e.leader.name, full.name})
			e.create(writer, 1)
			if e.pass(500 * time.Millisecond); e.history.last() != last {
				t.Fatal("a write was committed that only the leader has logged")
			}
			e.net.HealAll()

			full.disk.Capacity = 0
			e.must("the follower has space", func() bool { return !full.life.rt.Metrics.DiskFull.Load() && full.serving() })
			if snapshot := strings.Contains(e.log.String(), "continues from a new snapshot"); snapshot != (c.writes > e.plan.snapCount) {
				t.Errorf("caught up from a snapshot: %v", snapshot)
			}
			e.pass(time.Second)
			e.other.kill("is killed")
			e.write(writer, 1, 1)
			e.other.start()
			e.powerCut()
		})
	}
}

func TestWritesAreRejectedWithoutAQuorumThatHasSpace(t *testing.T) {
	e := newTrio(t, false)
	c := e.connect(e.leader)
	e.follower.disk.Capacity = 1
	e.write(c, 10, 4<<10)
	e.other.kill("is killed")
	e.pass(time.Second)
	last := e.history.last()
	e.create(c, 1)
	e.pass(3 * time.Second)
	if c.visit == nil || slices.ContainsFunc(c.visit.asked, func(q question) bool { return q.op == messages.OpCreate }) ||
		e.history.last() != last || e.rolesLeft() > 0 || e.failed() {
		t.Fatalf("the write was not rejected: %s\n%s", e.reason, lastLines(e.log.String(), 30))
	}
	e.follower.disk.Capacity = 0
	e.pass(2 * time.Second)
	e.write(c, 1, 1)
}

// The member that would win the election cannot even write an epoch.
func TestElectionWithAFullDisk(t *testing.T) {
	e := newTrio(t, false)
	e.servers[2].disk.Capacity = 1
	for _, s := range e.servers {
		s.kill("is killed")
	}
	for _, s := range e.servers {
		s.start()
	}
	e.awaitAll()
	e.write(e.connect(e.servers[2]), 1, 1)
}

func TestNoLocalSessionWithoutAQuorum(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			e := newTrio(t, true)
			cut := map[string]*server{"leader": e.leader, "follower": e.follower}[role]
			e.connect(cut)
			e.net.Partition([]string{cut.name}, e.names(func(s *server) bool { return s != cut }))
			c := e.newClient(cut)
			c.idle = true
			if e.pass(500 * time.Millisecond); !cut.serving() || c.visit == nil {
				t.Fatal("the server has already noticed the partition")
			}
			if e.pass(3 * time.Second); c.session != 0 {
				t.Fatal("the server granted a session")
			}
			e.net.HealAll()
			e.must("the client has a session", func() bool { return c.session != 0 })
		})
	}
}
