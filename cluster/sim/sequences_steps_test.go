package sim

import (
	"fmt"
	"io"
	"slices"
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
}

func (g origin) String() string {
	text := fmt.Sprint(g.size)
	for i, set := range []bool{g.reconfig, g.generated, g.reconfigured} {
		if set {
			text += [...]string{"+reconfig", "+generated", "+reconfigured"}[i]
		}
	}
	return text
}

func origins() (all []origin) {
	for _, size := range []int{1, 3, 5} {
		all = append(all, origin{size: size}, origin{size: size, reconfig: true}, origin{size: size, reconfig: true, generated: true})
	}
	return append(all, origin{size: 3, reconfig: true, reconfigured: true})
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
	w.checksAtEnd = true
	q := &sequence{
		operator: w.operator, origin: g, machines: w.servers, intended: g.size, enabled: g.reconfig,
		written: map[*server]messages.Membership{}, original: map[*server]messages.Membership{},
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
	return q
}

// list returns server.N lines for the first n machines.
func (q *sequence) list(n int) (m messages.Membership) {
	for _, s := range q.machines[:n] {
		m.Members = append(m.Members, s.ownLine())
	}
	return m
}

func (q *sequence) write(s *server, list messages.Membership) {
	q.written[s] = list
	s.configured = list
}

// launch starts stopped machines, and returns before they can hear from each other.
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
			s.kill("is killed for a restart")
			change(s)
		}
		q.launch(group)
		q.checkQuorums()
		q.settles(2 * time.Second)
	}
}

func (q *sequence) switchOnEmpty(machines []*server, list messages.Membership) {
	for _, s := range machines {
		s.disk, s.volume, s.off, s.applied, s.formerConfigs = disk.NewMemFS(), &volume{}, false, 0, nil
		q.write(s, list)
		q.original[s] = list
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
}

// voters returns the quorum of the leader, or "" if there is none.
func (q *sequence) voters() string {
	if leader := q.leader(); leader != nil {
		return quorum.Describe(leader.life.board.Status().Members)
	}
	return ""
}

// asIntended reports whether the intended voters serve at their addresses, and are the only voters.
func (q *sequence) asIntended() bool {
	return !slices.ContainsFunc(q.machines[:q.intended], func(s *server) bool {
		return !s.serving() || s.life.board.Status().Members.Lines() != q.list(q.intended).Lines()
	})
}

// edit writes the intended list on every machine, restarts those that run, and starts the new ones. It stops the removed ones once the
// list is in effect. That is the procedure in the manual.
func (q *sequence) edit(n int, together bool) {
	q.intended = n
	q.restart(q.servers, together, func(s *server) { q.write(s, q.list(n)) })
	q.switchOnEmpty(q.switchedOff(n), q.list(n))
	q.settleAndWrite()
	if q.asIntended() {
		q.stopRemoved()
	}
}

// switchedOff returns those of the first n machines that are switched off.
func (q *sequence) switchedOff(n int) []*server {
	return slices.DeleteFunc(slices.Clone(q.machines[:n]), func(s *server) bool { return slices.Contains(q.servers, s) })
}

func (q *sequence) stopRemoved() {
	q.switchOffFrom(q.intended)
	q.stopped = nil
	q.settles(20 * time.Second)
}

func (q *sequence) move(together bool) {
	for _, s := range q.machines {
		s.portOffset = 1 - s.portOffset
	}
	q.edit(q.intended, together)
}

// shrinkStoppingFirst stops two machines before it writes the shorter list.
func (q *sequence) shrinkStoppingFirst() {
	q.stopped = append(q.stopped, q.switchOffFrom(q.intended-2)...)
	q.edit(q.intended-2, false)
}

// growCutOff starts two new machines with the longer list, while they cannot reach the others.
func (q *sequence) growCutOff() {
	q.intended += 2
	added := q.switchedOff(q.intended)
	var names []string
	for _, s := range added {
		names = append(names, s.name)
	}
	q.net.Partition(names, q.names(func(*server) bool { return true }))
	q.switchOnEmpty(added, q.list(q.intended))
	q.pass(8 * time.Second)
	if slices.ContainsFunc(added, (*server).serving) {
		q.fail(bootstrapOnce, "new servers serve without any member of the ensemble")
	}
	q.net.HealAll()
	q.settleAndWrite()
}

func (q *sequence) toggle(together bool) {
	q.enabled = !q.enabled
	q.restart(q.servers, together, func(*server) {})
	q.settleAndWrite()
}

// rewrite gives some machines another list, which the operator does not intend.
func (q *sequence) rewrite(machines []*server, together bool, list func(*server) messages.Membership) {
	q.restart(machines, together, func(s *server) { q.write(s, list(s)) })
	q.settleAndWrite()
}

func (q *sequence) oldFile(s *server) messages.Membership { return q.original[s] }

func ownLineOnly(s *server) messages.Membership { return messages.Membership{}.With(s.ownLine()) }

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
	change.Expected = -1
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

// loseMajority destroys the last machines, and recovers. If they return, they are empty and have a list of all members.
func (q *sequence) loseMajority(theyReturn bool) {
	survivors, list := max((q.intended-1)/2, 1), q.leader().life.board.Status().Members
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
		obstacle = q.runRecover(q.servers[0], false, func(*persistence.RecoveryOrder) {})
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
	always := func(*sequence) bool { return true }
	serves := func(q *sequence) bool { return q.asIntended() && len(q.servers) == q.intended }
	mayReconfigure := func(q *sequence) bool { return q.enabled && serves(q) }
	all := []step{
		{"add", func(q *sequence) bool { return mayReconfigure(q) && q.intended < maxMachines },
			func(q *sequence) { q.reconfigure(q.intended + 1) }},
		{"remove", func(q *sequence) bool { return mayReconfigure(q) && q.intended > 1 }, func(q *sequence) { q.reconfigure(q.intended - 1) }},
		{"recover", func(q *sequence) bool { return serves(q) && q.intended > 1 }, func(q *sequence) { q.loseMajority(false) }},
		{"recover-and-return", func(q *sequence) bool { return serves(q) && q.intended > 1 }, func(q *sequence) { q.loseMajority(true) }},
		{"advice", func(q *sequence) bool { return !serves(q) }, (*sequence).followAllAdvice},
		{"old-file-on-few", func(q *sequence) bool { return len(q.servers) > 2 && q.hasOldFile(q.servers[0]) },
			func(q *sequence) { q.rewrite(q.servers[:(len(q.servers)-1)/2], true, q.oldFile) }},
		{"own-line-on-one", func(q *sequence) bool { return len(q.servers) > 1 },
			func(q *sequence) { q.rewrite(q.servers[:1], true, ownLineOnly) }},
		{"more-cut-off", func(q *sequence) bool { return serves(q) && q.intended+2 <= maxMachines }, (*sequence).growCutOff},
		{"fewer-stopped-first", func(q *sequence) bool { return q.intended > 2 }, (*sequence).shrinkStoppingFirst},
	}
	for _, together := range []bool{false, true} {
		how := map[bool]string{false: "-singly", true: "-together"}[together]
		for _, s := range []step{
			{"restart", always, func(q *sequence) { q.restart(q.servers, together, func(*server) {}); q.settleAndWrite() }},
			{"toggle", always, func(q *sequence) { q.toggle(together) }},
			{"more", func(q *sequence) bool { return q.intended+2 <= maxMachines }, func(q *sequence) { q.edit(q.intended+2, together) }},
			{"fewer", func(q *sequence) bool { return q.intended > 2 }, func(q *sequence) { q.edit(q.intended-2, together) }},
			{"move", serves, func(q *sequence) { q.move(together) }},
			{"old-file", func(q *sequence) bool { return slices.ContainsFunc(q.servers, q.hasOldFile) },
				func(q *sequence) { q.rewrite(q.servers, together, q.oldFile) }},
		} {
			applies := func(q *sequence) bool { return (together || len(q.servers) > 1) && s.applies(q) }
			all = append(all, step{s.name + how, applies, s.take})
		}
	}
	return all
}
