package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// heldRun is one scenario of TestHeldMessages in progress.
type heldRun struct {
	*farScene
	writer  *sceneConn                // the newest connection of the session that writes
	readers map[*server][3]*sceneConn // for the action read
}

// role names a member by its first role.
type role string

const (
	theFollower role = "follower" // whose client writes
	theThird    role = "third"    // the other follower
	theLeader   role = "leader"
	theObserver role = "observer"
)

var voterRoles = []role{theFollower, theThird, theLeader}

func (e *farScene) member(r role) *server {
	return map[role]*server{theFollower: e.follower, theThird: e.third, theLeader: e.leader, theObserver: e.observer}[r]
}

// heldWrite starts the write whose messages a scenario holds back.
type heldWrite struct {
	name  string
	start func(r *heldRun)
}

var heldWrites = []heldWrite{
	{"set", func(r *heldRun) { r.send(r.writer.set("/n", "held")) }},
	{"open", func(r *heldRun) { r.writer = r.connect(r.follower, nil, nil) }},
	{"close", func(r *heldRun) { r.send(r.writer.send(messages.OpCloseSession, nil)) }},
	{"rejected+set", func(r *heldRun) { r.send(r.writer.create("/n"), r.writer.set("/n", "held"), r.writer.create("/n")) }},
	{"set-on-leader", func(r *heldRun) {
		r.writer = r.residents[r.leader]
		r.send(r.writer.set("/n", "held"))
	}},
}

// heldReconnects take the place of the write. The session leaves the third voter, whose earlier connection stays open.
var heldReconnects = []heldWrite{
	{"reconnect", func(r *heldRun) {
		r.writer = r.residents[r.third]
		r.reconnect(r.follower)
	}},
	{"set+reconnect", func(r *heldRun) {
		r.writer = r.residents[r.third]
		r.send(r.writer.set("/n", "held"))
		r.reconnect(r.follower)
	}},
	{"answered+reconnect", func(r *heldRun) {
		r.writer = r.residents[r.third]
		write := r.writer.set("/n", "held")
		r.send(write)
		r.within(2*roundTrip, write.ended)
		r.reconnect(r.follower)
	}},
}

func (r *heldRun) send(calls ...*sceneCall) { r.calls = append(r.calls, calls...) }

// obstacle stops a write at one member. It is the type of a message on the member's link to the leader, or one of the constants.
type obstacle string

const (
	noObstacle obstacle = "none"
	heldFsync  obstacle = "fsync"
	fullDisk   obstacle = "full"
	memberDown obstacle = "down"
)

// obstacles has an entry for each of voterRoles.
type obstacles [3]obstacle

func (o obstacles) String() string { return fmt.Sprintf("%s,%s,%s", o[0], o[1], o[2]) }

// writeObstacles returns each combination of one obstacle at each follower. The leader's own fsync matters only while the followers cannot
// commit without it.
func writeObstacles() (all []obstacles) {
	for _, follower := range []obstacle{noObstacle, "Propose", heldFsync, "Offer", "Ack", "Commit"} {
		for _, third := range []obstacle{noObstacle, "Propose", heldFsync, "Offer", "Ack", "Commit", fullDisk, memberDown} {
			all = append(all, obstacles{follower, third, noObstacle})
		}
	}
	return append(all, obstacles{"Requests", noObstacle, noObstacle}, obstacles{noObstacle, noObstacle, heldFsync},
		obstacles{noObstacle, "Propose", heldFsync}, obstacles{"Ack", "Propose", heldFsync})
}

// reconnectObstacles stops a reconnect at each of its messages, and the earlier write at those that decide what the reconnect must see.
func reconnectObstacles() (all []obstacles) {
	for _, follower := range []obstacle{"Reconnect", "SessionMoves", "ReconnectVerdict", "RemoteCompletions", "Propose"} {
		for _, third := range []obstacle{noObstacle, "SessionMoves", "Requests", "Ack"} {
			all = append(all, obstacles{follower, third, noObstacle})
		}
	}
	return append(all, obstacles{noObstacle, "SessionMoves", noObstacle}, obstacles{noObstacle, "Requests", noObstacle},
		obstacles{heldFsync, "Ack", noObstacle})
}

func (r *heldRun) obstruct(s *server, o obstacle) {
	switch o {
	case noObstacle:
	case heldFsync:
		s.setDiskFault(diskFault{hung: true})
	case fullDisk:
		r.fillUnnoticed(s)
	case memberDown:
		r.stop(s)
	default:
		r.hold(s, string(o))
	}
}

// heldAction happens while the write is held.
type heldAction struct {
	verb string
	role role // "" if the action has no particular member
	do   func(r *heldRun, s *server)
}

func (a heldAction) String() string {
	if a.role == "" {
		return a.verb
	}
	return a.verb + "-" + string(a.role)
}

func (a heldAction) is(verbs ...string) bool { return slices.Contains(verbs, a.verb) }

func (a heldAction) losesData() bool { return a.is("wipe", "damage") }

// rejoins reports whether the action makes a follower synchronize with the same leader again.
func (a heldAction) rejoins() bool {
	return a.role != theLeader && (a.losesData() || a.is("break", "restart"))
}

func heldActions() []heldAction {
	all := []heldAction{
		{"read", "", (*heldRun).read},
		{"write", "", (*heldRun).write},
		{"backup", "", func(r *heldRun, _ *server) { r.backup() }},
		{"restore", "", (*heldRun).restore},
		{"wait", "", func(r *heldRun, _ *server) { r.pass(sceneSync + sceneTick) }},
		{"promote", theObserver, func(r *heldRun, s *server) { r.reconfigure(fmt.Sprintf("server.%d=%s", s.id, s.ownLine()), "") }},
		{"remove", theObserver, (*heldRun).remove},
		{"reconnect", theObserver, (*heldRun).reconnect},
	}
	for _, at := range voterRoles {
		all = append(all,
			heldAction{"reconnect", at, (*heldRun).reconnect},
			heldAction{"remove", at, (*heldRun).remove},
			heldAction{"kill", at, (*heldRun).stop},
			heldAction{"restart", at, func(r *heldRun, s *server) { r.restartAfter(s, func() {}) }},
			heldAction{"wipe", at, (*heldRun).replaceDisk},
			heldAction{"damage", at, func(r *heldRun, s *server) { r.restartAfter(s, s.damageLog) }},
			heldAction{"fill", at, func(r *heldRun, s *server) { r.fill(s) }},
		)
		if at != theLeader {
			all = append(all,
				heldAction{"break", at, func(r *heldRun, s *server) { r.breakLink(s) }},
				heldAction{"transfer", at, (*heldRun).transfer},
			)
		}
	}
	return all
}

// read first reads on the followers, which may have committed the write. Each member then gets, in sessions of their own, the kinds of
// requests that must reflect what those reads have shown.
func (r *heldRun) read(*server) {
	for _, s := range []*server{r.follower, r.third} {
		if c := r.readers[s][0]; c.usable() {
			r.send(c.get("/n"))
		}
	}
	r.pass(time.Millisecond)
	for _, s := range r.servers {
		for i, request := range []func(*sceneConn) *sceneCall{
			func(c *sceneConn) *sceneCall { return c.get("/n") },
			(*sceneConn).sync,
			func(c *sceneConn) *sceneCall { return c.create("/n") },
		} {
			if c := r.readers[s][i]; c.usable() {
				r.send(request(c))
			}
		}
	}
}

// write lets the writer alternate between rejected and valid writes for a round trip.
func (r *heldRun) write(*server) {
	for range 4 {
		if c := r.writer; c.usable() {
			r.send(c.create("/n"), c.set("/n", "later"))
		}
		r.pass(roundTrip / 4)
	}
}

// reconnect continues the writer's session, if it has one.
func (r *heldRun) reconnect(s *server) {
	if r.writer.ID != 0 {
		r.connect(s, r.writer, func(c *sceneConn) {
			r.writer = c
			r.send(c.get("/n"), c.set("/n", "moved"))
		})
	}
}

func (r *heldRun) remove(s *server) { r.reconfigure("", fmt.Sprint(s.id)) }

func (r *heldRun) reconfigure(joining, leaving string) {
	if s := r.currentLeader(); s != nil {
		s.life.changeMembers(messages.MembershipChange{Joining: joining, Leaving: leaving, Expected: -1}, func(messages.Membership, error) {})
	}
}

func (r *heldRun) restore(*server) {
	if s := r.currentLeader(); s != nil && s.serving() {
		s.restoreBackup(func(error) {})
	}
}

func (r *heldRun) transfer(to *server) {
	if s := r.currentLeader(); s != nil {
		s.transferLeadership(to.id)
	}
}

// stop switches a server off until the end of the scenario.
func (r *heldRun) stop(s *server) {
	if s.up() {
		r.powerOff(s)
		r.down = append(r.down, s)
	}
}

func (r *heldRun) restartAfter(s *server, change func()) {
	r.powerOff(s)
	change()
	if slices.Contains(r.full, s) {
		s.leaveFree(r.room)
	}
	r.down = slices.DeleteFunc(r.down, func(other *server) bool { return other == s })
	s.start()
}

func (r *heldRun) replaceDisk(s *server) {
	r.full = slices.DeleteFunc(r.full, func(other *server) bool { return other == s })
	r.restartAfter(s, s.wipe)
}

func (s *server) wipe() {
	s.disk = disk.NewMemFS()
	s.applied = 0
}

// damageLog flips a bit in the oldest segment. Later records follow it, so the damage cannot pass for an unfinished write.
func (s *server) damageLog() {
	if logs := s.files("log"); len(logs) > 0 {
		s.flipBit(slices.Min(logs), 30)
		s.damaged = true
	}
}
