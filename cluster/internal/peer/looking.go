package peer

import (
	"cmp"
	"time"

	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/messages"
)

// looking is the state in which an election determines this server's role. The new role will start from the data on disk.
type looking struct{ *Machine }

// look starts looking for a leader, unless this server follows ZooKeeper. It may wait.
func (m *Machine) look() {
	if m.following.active() {
		m.following.start()
		return
	}
	m.rivals.yield()
	m.then(
		func() {
			m.state = &looking{m}
			m.search.start()
		},
		m.search.deliverHeld,
	)
}

func (s *looking) handle(event Event) {
	switch e := event.(type) {
	case election.Restarted:
		s.search.start()
	case *messages.Elected:
		if !s.identity.barred() {
			s.join(e)
		}
	case Recover:
		s.recoverEnsemble(e)
	case readOnlyDue:
		if e.search == s.status.Looking && s.status.Excluded == nil && s.following.awaited == 0 {
			s.serveReads()
		}
	default:
		s.outdated(event)
	}
}

// pausing is the state in which the next search is delayed, either because the cause of the last role's failure may persist, or because
// many observers have lost their leader at the same time.
type pausing struct{ *Machine }

// pauseOver is the timer event that ends the delay.
type pauseOver struct{}

func (s *pausing) handle(event Event) {
	if _, ok := event.(pauseOver); ok {
		s.look()
		return
	}
	s.outdated(event)
}

// search starts elections, and holds what an election and the roles before and after it pass to each other.
type search struct {
	m *Machine

	startedMs int64 // when the last search started
	lostMs    int64 // when the first search since this server last served clients started; 0 while it serves
	// backoff delays the next election. It grows each time that a role ends before it has served clients.
	backoff time.Duration

	passedOver []messages.ServerID // of the last election; see election.PassedOver
	stalled    bool                // of the last role; see election.Start
	importedAt messages.Zxid       // the end of the history that this process has imported from ZooKeeper, or 0
	held       []Event             // events that need the state looking, which follows the current one
}

// importTimeout is how long members that have just imported ZooKeeper's data wait for each other in their first election. Any majority
// has every acknowledged transaction, but a member outside that majority may have additional transactions, and members with larger data
// directories take longer to load them.
const importTimeout = 5 * time.Second

// start starts an election. The resulting role will start from the data on disk. It may wait.
func (s *search) start() {
	s.prepare(s.m.data.Tree.LastZxid(), func(start election.Start) { s.m.send(Election, start) })
}

// prepare announces a search, and passes the message that starts its election to send. last is this server's last zxid. It may wait.
func (s *search) prepare(last messages.Zxid, send func(election.Start)) {
	m := s.m
	m.status.become(messages.Looking, 0)
	s.begin()
	m.status.Looking++
	m.identity.beforeElection(last)
	m.then(func() { send(s.candidacy(last)) })
}

// begin does what an election has in common with the search for ZooKeeper's leader.
func (s *search) begin() {
	s.m.members.updatePorts()
	s.m.members.announceChanges()
	s.startedMs = s.m.nowMs()
	if s.lostMs == 0 {
		s.lostMs = s.startedMs
	}
}

// candidacy publishes what this server brings to an election, and returns the message that starts the election.
func (s *search) candidacy(last messages.Zxid) election.Start {
	m, self := s.m, s.m.config.Self
	why := m.abstention()
	abstain := why.has(^fullDisk)
	m.status.Candidacy = &Candidacy{
		Accepted: m.epochs.Accepted, Current: m.epochs.Current, Last: last, Abstains: abstain, Proposed: m.members.Proposed(),
		Standalone: m.identity.standalone,
	}
	if c, doubt := m.status.Candidacy, m.identity.damage; doubt != nil {
		c.Accepted, c.Current, c.Last, c.Doubt = doubt.Accepted, doubt.Current, doubt.Last, doubt
		m.status.Recovery = cmp.Or(doubt.Mark, m.status.Recovery)
	}
	m.status.show()
	m.log(Info, "looking for a leader", "epoch", m.epochs.Current, "zxid", last)
	m.scheduleReadOnly()
	if own, _ := m.members.Current().Member(self); why.has(unsyncedData) && own.Role != messages.Observer {
		m.log(Warn, "this server's data is missing or incomplete, so it does not vote until it has synchronized with a leader "+
			"(db.autocreate); check that dataDir and dataLogDir are mounted. If a majority has lost its data, run troupe recover. "+
			"Only if the ensemble has never had data, create a file named initialize in dataDir and restart", "server", self)
	}

	start := election.Start{
		Vote: messages.Vote{Leader: self, Zxid: last, Epoch: m.epochs.Current}, Abstain: abstain,
		AwaitFollower: m.following.awaited, Bootstrap: m.identity.knowsNoEnsemble(), Stalled: s.stalled,
	}
	s.passedOver, s.stalled = nil, false
	m.attendance.answer(&start)
	start.Abstain = start.Abstain || why.has(fullDisk) // even in a roll call
	// Founding members that discovered each other with --join start at slightly different times, so their first election waits for the
	// founder that starts last.
	founder := m.config.SeekVote && m.epochs.Current == 0 && m.members.Current().Version == 0
	if founder || (last != 0 && last == s.importedAt) {
		start.PatienceMs = importTimeout.Milliseconds()
	}
	return start
}

func (s *search) deliverHeld() {
	for _, event := range s.held {
		s.m.send(Self, event)
	}
	s.held = nil
}
