package sim

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// maxMachines limits the size of an ensemble in a sequence.
const maxMachines = 6

// origin is the state in which a sequence starts.
type origin struct {
	size         int
	reconfig     bool // reconfigEnabled at the first start
	generated    bool // zoo.cfg is generated at each start, as in a container, so the server's changes to it do not last
	reconfigured bool // the last two members were added by a reconfiguration
	of04         bool // the directories are as release 0.4 has left them
	turnedOff    bool // 0.4 has last run without reconfigEnabled
}

func (g origin) String() string {
	text := fmt.Sprint(g.size)
	for i, set := range []bool{g.reconfig, g.generated, g.reconfigured, g.of04, g.turnedOff} {
		if set {
			text += [...]string{"+reconfig", "+generated", "+reconfigured", "+0.4", "+off"}[i]
		}
	}
	return text
}

func origins() (all []origin) {
	for _, size := range []int{1, 3, 5} {
		all = append(all, origin{size: size}, origin{size: size, reconfig: true}, origin{size: size, reconfig: true, generated: true},
			origin{size: size, reconfig: true, of04: true}, origin{size: size, reconfig: true, of04: true, turnedOff: true})
	}
	return append(all, origin{size: 3, reconfig: true, reconfigured: true, of04: true},
		origin{size: 3, reconfig: true, reconfigured: true, of04: true, turnedOff: true})
}

// sequence is an ensemble with server.N lines, and what its operator knows and wants. World.servers has the machines that are switched on.
type sequence struct {
	*operator
	origin   origin
	machines []*server
	intended int // the voters are meant to be the servers from 1 to this one
	enabled  bool
	written  map[*server]messages.Membership // the list that the operator has last written on a machine
	original map[*server]messages.Membership // the first such list since the machine was emptied
	stopped  []*server                       // were switched off to remove them, and still have their data
	// byEdit has the quorums that the ensemble has left by an edit.
	byEdit    map[string]bool
	ranStatic map[*server]bool   // has run with reconfigEnabled off, on the list in its configuration
	restored  map[*server]bool   // an old file is the last one that the operator has written
	before    map[*server]string // the quorum that a machine has used before its restart
	changed   bool               // a reconfiguration or a recovery has changed the voters
	advice    []string
	accepted  string // the rule that excuses the outcome, and ends the sequence
}

func newSequence(g origin, log io.Writer) *sequence {
	o := WithOperator(Options{Seed: 1, serverLog: log})
	o.tune = func(p *plan) {
		*p = plan{
			voters: maxMachines, tick: 2 * time.Second, initLimit: 300, syncLimit: 5, commitLogCount: 500, snapshotFactor: 0.33,
			snapCount: 100_000, segmentBytes: 4 << 10, buffer: 64 << 10, delay: 200 * time.Microsecond, reconfig: true,
		}
		if spread(hashOf(g.String()))%2 == 0 {
			p.followerCommit = keyOnAll
		}
	}
	w := newWorld(o)
	w.checksAtEnd, w.operator.edited = true, true
	q := &sequence{
		operator: w.operator, origin: g, machines: w.servers, intended: g.size, enabled: g.reconfig,
		written: map[*server]messages.Membership{}, original: map[*server]messages.Membership{}, byEdit: map[string]bool{},
		ranStatic: map[*server]bool{}, restored: map[*server]bool{}, before: map[*server]string{},
	}
	w.servers = nil
	for _, s := range q.machines {
		q.named[s.id], s.writableConfig = true, true
	}
	if g.reconfigured {
		q.intended -= 2
	}
	q.switchOnEmpty(q.machines[:q.intended], q.list(q.intended))
	q.settleAndWrite()
	if g.reconfigured {
		q.reconfigure(g.size)
	}
	if g.of04 {
		q.enabled = !g.turnedOff
		q.restart(q.servers, true, q.leaveAs04)
		q.settleAndWrite()
	}
	return q
}

// leaveAs04 removes what later releases record in the membership file.
func (q *sequence) leaveAs04(s *server) {
	name := path.Join(troupeDir, persistence.MembershipFile)
	text, _, _ := bytes.Cut(s.contents(name), []byte("# "))
	q.must(disk.WriteFileAtomic(s.disk, name, fmt.Appendf(nil, "%scrc32c=%08x\n", text, crc32.Checksum(text, disk.Castagnoli))))
}

// list returns server.N lines for the first n machines.
func (q *sequence) list(n int) (m messages.Membership) {
	for _, s := range q.machines[:n] {
		m.Members = append(m.Members, s.ownLine())
	}
	return m
}

func (q *sequence) write(s *server, list messages.Membership) {
	q.written[s], s.configured, q.restored[s] = list, list, false
}

// launch starts stopped machines, and checks their quorums before they can hear from each other.
func (q *sequence) launch(machines []*server) {
	for _, s := range machines {
		if q.origin.generated {
			s.configured = q.written[s]
		}
		s.withoutReconfig = !q.enabled
		s.start()
	}
	q.pass(q.plan.delay / 4)
}

// restart changes each machine while it is stopped.
func (q *sequence) restart(machines []*server, together bool, change func(*server)) {
	size := 1
	if together {
		size = max(len(machines), 1)
	}
	for group := range slices.Chunk(slices.Clone(machines), size) {
		for _, s := range group {
			q.before[s] = quorum.Describe(s.life.board.Status().Members)
			if s.withoutReconfig && q.before[s] == quorum.Describe(s.configured) {
				q.ranStatic[s] = true
			}
			s.kill("is killed for a restart")
			change(s)
		}
		q.launch(group)
		q.checkQuorums(group)
		q.settles(2 * time.Second)
	}
}

func (q *sequence) switchOnEmpty(machines []*server, list messages.Membership) {
	for _, s := range machines {
		s.disk, s.volume, s.off, s.applied, s.formerConfigs = disk.NewMemFS(), &volume{}, false, 0, nil
		q.write(s, list)
		q.original[s], q.ranStatic[s] = list, false
	}
	q.stopped = slices.DeleteFunc(q.stopped, func(s *server) bool { return slices.Contains(machines, s) })
	q.servers = append(slices.Clone(q.servers), machines...)
	q.launch(machines)
}

// switchOffFrom stops the machines from an index on, and returns them.
func (q *sequence) switchOffFrom(index int) (off []*server) {
	for _, s := range q.servers {
		if int(s.id) > index {
			s.kill("is switched off")
			s.off, off = true, append(off, s)
		}
	}
	q.servers = slices.DeleteFunc(slices.Clone(q.servers), func(s *server) bool { return s.off })
	return off
}

// settles reports whether all machines serve within a time.
func (q *sequence) settles(d time.Duration) bool {
	return (&faultTrial{incident: incident{operator: q.operator}}).settleWithin(d)
}

// settleAndWrite ends a step. The write is acknowledged, so every later leader must have it.
func (q *sequence) settleAndWrite() {
	q.settles(20 * time.Second)
	q.pass(300 * time.Millisecond)
	if q.leader() != nil && !q.failed() {
		q.createNodes(1)
	}
	q.readAdvice()
}

// voters returns the quorum of the leader, or "" if there is none.
func (q *sequence) voters() string {
	if leader := q.leader(); leader != nil {
		return quorum.Describe(leader.life.board.Status().Members)
	}
	return ""
}

// asIntended reports whether every machine serves, and uses the intended voters.
func (q *sequence) asIntended() bool {
	return !slices.ContainsFunc(q.servers, func(s *server) bool {
		return !s.serving() || quorum.Describe(s.life.board.Status().Members) != quorum.Describe(q.list(q.intended))
	})
}

// relist writes a list of n machines, in the order of the manual: it stops the removed ones first, and starts the added ones last.
func (q *sequence) relist(n int, together, move bool) {
	before, from := q.voters(), q.intended
	if move {
		for _, s := range q.machines {
			s.portOffset = 1 - s.portOffset
		}
	}
	q.intended, q.byEdit[before] = n, true
	q.stopped = append(q.stopped, q.switchOffFrom(n)...)
	q.restart(q.servers, together, func(s *server) { q.write(s, q.list(n)) })
	if n > from {
		q.switchOnEmpty(q.machines[from:n], q.list(n))
	}
	q.settleAndWrite()
	if q.voters() == before {
		delete(q.byEdit, before)
	}
}

func (q *sequence) toggle(together bool) {
	before := q.voters()
	q.enabled = !q.enabled
	q.restart(q.servers, together, func(*server) {})
	q.settleAndWrite()
	if before != "" && q.voters() != before && q.asIntended() { // an edit that was overruled has now taken effect
		q.byEdit[before] = true
	}
}

// putBack restores the first list on some machines.
func (q *sequence) putBack(machines []*server, together bool) {
	q.restart(machines, together, func(s *server) {
		q.write(s, q.original[s])
		q.restored[s] = true
	})
	q.settleAndWrite()
}

func (q *sequence) hasOldFile(s *server) bool {
	return quorum.Describe(q.original[s]) != quorum.Describe(q.written[s]) || quorum.Describe(q.original[s]) != quorum.Describe(s.configured)
}

// request sends a reconfiguration to the leader, and waits for its result.
func (q *sequence) request(change messages.MembershipChange) {
	leader, done := q.leader(), false
	if leader == nil {
		q.fail(hasNextStep, "there is no leader for the reconfiguration %+v", change)
		return
	}
	delete(q.byEdit, q.voters())
	q.changed, change.Expected = true, -1
	leader.life.changeMembers(change, func(_ messages.Membership, err error) {
		done = true
		if err != nil {
			q.fail(hasNextStep, "the reconfiguration %+v fails: %v", change, err)
		}
	})
	q.await("the reconfiguration is done", time.Minute, func() bool { return done })
	q.settles(20 * time.Second)
	q.pass(300 * time.Millisecond)
}

func (q *sequence) add(s *server) {
	q.request(messages.MembershipChange{Joining: fmt.Sprintf("server.%d=%s", s.id, q.addressOf(s))})
}

// addressOf returns the line that the operator has written for a machine on that machine.
func (q *sequence) addressOf(s *server) messages.Member {
	line, _ := q.written[s].Member(s.id)
	return line
}

// reconfigure adds or removes one voter after another, until there are n.
func (q *sequence) reconfigure(n int) {
	for ; q.intended < n && !q.failed(); q.intended++ {
		s := q.machines[q.intended]
		list := q.leader().life.board.Status().Members.With(s.ownLine())
		q.switchOnEmpty([]*server{s}, messages.Membership{Members: list.Members})
		q.settles(20 * time.Second)
		q.add(s)
	}
	for ; q.intended > n && !q.failed(); q.intended-- {
		q.request(messages.MembershipChange{Leaving: fmt.Sprint(q.intended)})
		q.switchOffFrom(q.intended - 1)
	}
	q.settleAndWrite()
}

// addAtOnce makes all machines that are switched on voters. The reconfiguration is a term's first transaction, so its version looks like
// the one that a leader gives to a list.
func (q *sequence) addAtOnce() {
	if q.asIntended() {
		q.switchOnEmpty(q.machines[q.intended:q.intended+2], q.list(q.intended+2))
		q.intended += 2
		q.settleAndWrite()
	}
	q.restart([]*server{q.leader()}, true, func(*server) {})
	var lines []string
	for _, s := range q.servers {
		lines = append(lines, fmt.Sprintf("server.%d=%s", s.id, q.addressOf(s)))
	}
	q.request(messages.MembershipChange{Joining: strings.Join(lines, ",")})
	q.settleAndWrite()
}

// mayAddAtOnce requires three voters, because two empty servers would form an ensemble of their own next to one.
func (q *sequence) mayAddAtOnce() bool {
	voters := len(strings.Fields(q.voters()))
	overruled := voters < q.intended && len(q.names((*server).serving)) == q.intended
	return q.enabled && voters >= 3 && (overruled || (q.asIntended() && q.intended+2 <= maxMachines))
}

// loseMajority destroys the last machines, and recovers. If they return, they are empty and have a list of all members.
func (q *sequence) loseMajority(theyReturn bool) {
	survivors, list := max((q.intended-1)/2, 1), q.leader().life.board.Status().Members
	delete(q.byEdit, q.voters())
	lost := q.switchOffFrom(survivors)
	q.stopped = nil
	q.await("the survivors stop serving", time.Minute, func() bool { return !slices.ContainsFunc(q.servers, (*server).serving) })
	q.recoverQuorum()
	if theyReturn {
		q.switchOnEmpty(lost, messages.Membership{Members: list.Members})
		q.pass(3 * time.Second)
	} else {
		q.intended = survivors
	}
	q.settleAndWrite()
}

func (q *sequence) recoverQuorum() {
	obstacle := ""
	for attempt := 0; attempt < 10 && q.leader() == nil && !q.failed(); attempt++ {
		q.pass(time.Second)
		obstacle = q.runRecover(q.servers[0], false, func(*persistence.RecoveryOrder) { q.changed = true })
		q.settles(5 * time.Second)
	}
	if q.leader() == nil {
		q.fail(hasNextStep, "troupe recover does not help: %s", obstacle)
	}
}

// step is one action of the operator.
type step struct {
	name    string
	applies func(*sequence) bool
	take    func(*sequence)
}

func operatorSteps() []step {
	always, serves := func(*sequence) bool { return true }, (*sequence).asIntended
	mayReconfigure := func(q *sequence) bool { return q.enabled && q.asIntended() }
	all := []step{
		{"add", func(q *sequence) bool { return mayReconfigure(q) && q.intended < maxMachines },
			func(q *sequence) { q.reconfigure(q.intended + 1) }},
		{"add-at-once", (*sequence).mayAddAtOnce, (*sequence).addAtOnce},
		{"remove", func(q *sequence) bool { return mayReconfigure(q) && q.intended > 1 }, func(q *sequence) { q.reconfigure(q.intended - 1) }},
		{"recover", func(q *sequence) bool { return serves(q) && q.intended > 1 }, func(q *sequence) { q.loseMajority(false) }},
		{"recover-and-return", func(q *sequence) bool { return serves(q) && q.intended > 1 }, func(q *sequence) { q.loseMajority(true) }},
		{"advice", func(q *sequence) bool { return !serves(q) }, (*sequence).followAllAdvice},
		{"old-file-on-few", func(q *sequence) bool { return len(q.servers) > 2 && q.hasOldFile(q.servers[0]) },
			func(q *sequence) { q.putBack(q.servers[:(len(q.servers)-1)/2], true) }},
	}
	for _, together := range []bool{false, true} {
		how := map[bool]string{false: "-singly", true: "-together"}[together]
		for _, s := range []step{
			{"restart", always, func(q *sequence) { q.restart(q.servers, together, func(*server) {}); q.settleAndWrite() }},
			{"toggle", always, func(q *sequence) { q.toggle(together) }},
			{"more", func(q *sequence) bool { return q.intended+2 <= maxMachines }, func(q *sequence) { q.relist(q.intended+2, together, false) }},
			{"fewer", func(q *sequence) bool { return q.intended > 2 }, func(q *sequence) { q.relist(q.intended-2, together, false) }},
			{"move", serves, func(q *sequence) { q.relist(q.intended, together, true) }},
			{"old-file", func(q *sequence) bool { return slices.ContainsFunc(q.servers, q.hasOldFile) },
				func(q *sequence) { q.putBack(q.servers, together) }},
		} {
			applies := func(q *sequence) bool { return (together || len(q.servers) > 1) && s.applies(q) }
			all = append(all, step{s.name + how, applies, s.take})
		}
	}
	return all
}
