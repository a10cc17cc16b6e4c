package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

const (
	oneWay    = 20 * time.Millisecond // between two members
	roundTrip = 2 * oneWay
	// recoveryBound is enough to give up a term after syncLimit, for a second attempt, and for the elections.
	recoveryBound = 3 * sceneSync
)

// farScene has three distant voters with followerCommit and an observer. It records the first problem instead of ending the test.
type farScene struct {
	*linkHolder
	follower, third, leader, observer *server // by their first roles

	residents map[*server]*sceneConn // a session on each member
	calls     []*sceneCall
	dialed    []*sceneConn
	down      []*server // in the order in which they were killed
	full      []*server
	room      int64 // the bytes that are free on a full disk
	problem   string
}

func distantMembers(p *plan) {
	p.observers = 1
	p.followerCommit = keyOnAll
	p.distant = true
	p.delay = oneWay
	p.reconfig = true
	p.segmentBytes = 4 << 10
}

// newFarScene returns a serving ensemble that has the node /n. The caller must call finish.
func newFarScene(seed uint64, tune ...func(*plan)) *farScene {
	e := &farScene{linkHolder: newLinkHolder(buildScene(seed, 3, slices.Insert(tune, 0, distantMembers)...))}
	e.residents = map[*server]*sceneConn{}
	for _, s := range e.servers {
		s.start()
	}
	e.expect("all members serve", recoveryBound, func() bool { return e.led(e.servers...) })
	n := e.plan.voters
	voters := e.servers[:n]
	i := max(slices.IndexFunc(voters, leadsNow), 0)
	e.leader = voters[i]
	e.follower = voters[(i+1)%n]
	e.third = voters[(i+2)%n]
	e.observer = e.servers[n]
	for _, s := range e.servers {
		e.residents[s] = e.connect(s, nil, nil)
	}
	e.expect("all members grant a session", sceneSync, func() bool { return !slices.ContainsFunc(e.dialed, (*sceneConn).connecting) })
	if e.problem == "" {
		e.expect("the first write succeeds", sceneSync, e.residents[e.follower].create("/n").succeeded)
	}
	e.pass(2 * roundTrip)
	return e
}

func (c *sceneConn) connecting() bool { return !c.Answered() && !c.closed }

func (c *sceneConn) usable() bool { return c.Answered() && !c.closed && c.ID != 0 }

func (r *sceneCall) succeeded() bool { return r.answered && r.code == messages.ErrOK }

func (e *farScene) problemf(format string, args ...any) {
	if e.problem == "" {
		e.problem = fmt.Sprintf(format, args...)
		e.trace.say("world", "PROBLEM: %s", e.problem)
	}
}

// expect requires a condition to become true within a bound.
func (e *farScene) expect(what string, bound time.Duration, done func() bool) {
	if e.problem == "" && !e.within(bound, done) {
		e.problemf("timed out after %v, waiting until %s; serving: %v", bound, what, e.names((*server).serving))
	}
}

// led reports whether servers serve in the same epoch of an established leader.
func (e *farScene) led(servers ...*server) bool {
	return !slices.ContainsFunc(servers, func(s *server) bool {
		return !s.serving() || !s.life.hasLeader() || epochOf(s) != epochOf(servers[0])
	})
}

// currentLeader returns the running leader with the newest epoch, or nil.
func (e *farScene) currentLeader() *server { return (&failover{World: e.World}).leader() }

// connect opens a session, or continues that of former, and calls then, which may be nil, if the server grants it.
func (e *farScene) connect(s *server, former *sceneConn, then func(*sceneConn)) *sceneConn {
	if former != nil {
		former.seen = max(former.seen, former.Zxid)
	}
	c := e.dial(s, sceneTimeout, former)
	if former != nil {
		c.seen = former.seen
	}
	c.onGranted = then
	e.dialed = append(e.dialed, c)
	return c
}

// newestSeen returns the highest zxid that any client has received.
func (e *farScene) newestSeen() (z messages.Zxid) {
	for _, c := range e.dialed {
		z = max(z, c.Zxid)
	}
	return z
}

// backup requests a backup from the leader, and returns a condition for its success.
func (e *farScene) backup() (taken func() bool) {
	done := false
	floor := e.newestSeen()
	if s := e.currentLeader(); s != nil && s.serving() {
		takeBackup(s, func(last messages.Zxid, err error) {
			done = err == nil
			if done && last < floor {
				e.problemf("the backup ends at %v, but clients had seen %v before it was requested", last, floor)
			}
		})
	}
	return func() bool { return done }
}

// powerOff stops a server, which loses its unsynced data and whatever it has sent that has not arrived yet.
func (e *farScene) powerOff(s *server) {
	e.kill(s)
	s.cutPower(true)
	s.setDiskFault(diskFault{})
}

// fill leaves servers too little space for another segment, and sends a write that exceeds their preallocated segments.
func (e *farScene) fill(servers ...*server) (done func() bool) {
	e.mayRefuse(messages.ErrNotReadOnly)
	e.full = append(e.full, servers...)
	for _, s := range servers {
		s.leaveFree(e.room)
	}
	if c := e.residents[e.observer]; c.usable() {
		return c.set("/", strings.Repeat("x", 4*int(e.plan.segmentBytes))).ended
	}
	return func() bool { return true }
}

// fillUnnoticed fills a disk just after a heartbeat, so that the leader offers the next write before it learns of that.
func (e *farScene) fillUnnoticed(s *server) {
	e.pass(sceneTick/2 - e.now()%(sceneTick/2))
	e.expect("the disk is full", sceneSync, e.fill(s))
	e.pass(oneWay)
}

func (e *farScene) freeDisks() {
	for _, s := range e.full {
		s.disk.Capacity = 0
	}
	e.full = nil
}

// expectWrites requires each of the servers to grant a new session and to acknowledge a write, for a client that retries.
func (e *farScene) expectWrites(when string, bound time.Duration, servers ...*server) {
	pending := len(servers)
	var try func(s *server)
	try = func(s *server) {
		var write *sceneCall
		c := e.connect(s, nil, func(c *sceneConn) {
			e.calls = append(e.calls, c.sync(), c.get("/n"))
			write = c.set("/", s.name)
		})
		var poll func()
		poll = func() {
			switch {
			case write != nil && write.succeeded():
				pending--
			case c.closed || (write != nil && write.answered):
				e.later(4*roundTrip, func() { try(s) })
			default:
				e.later(roundTrip, poll)
			}
		}
		poll()
	}
	for _, s := range servers {
		try(s)
	}
	e.expect("the members acknowledge writes "+when, bound, func() bool { return pending == 0 })
}

// finish judges the clients' history and the servers' logs, kills the servers, and returns the first problem or "".
func (e *farScene) finish() string {
	if violations := e.witnessed.Check().Violations; len(violations) > 0 {
		e.problem = violations[0].String() // it may explain a timeout
	}
	for line := range strings.Lines(e.log.String()) {
		if strings.Contains(line, "panic") || strings.Contains(line, "must exit") || strings.Contains(line, "digest mismatch") {
			e.problem = strings.TrimSpace(line)
			break
		}
	}
	e.kill(e.servers...)
	return e.problem
}
