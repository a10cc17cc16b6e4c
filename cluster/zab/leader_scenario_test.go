package zab

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// TestLeaderScenarios runs testdata/leader. The leader is server 1, and the commands play all other parties. The output lists the
// messages that the leader sends, each after its receivers: learners by id, or this server's peer or one of its stages.
func TestLeaderScenarios(t *testing.T) {
	runScenarios(t, "testdata/leader", leaderCommands, (*leaderScene).printSent)
}

// leaderScene is the state of one scenario file.
type leaderScene struct {
	*term
	rosters  map[string]messages.Roster
	recovery *messages.RecoveryMark
	requests messages.RequestID // the last request id
}

var leaderCommands = commands[leaderScene]{
	// Setup. The methods document their arguments.
	"leader":   (*leaderScene).elect,
	"roster":   (*leaderScene).defineRoster,
	"recovery": (*leaderScene).defineRecovery,
	"join":     (*leaderScene).join,
	// passed-over IDS: the election has rejected these servers as leaders.
	"passed-over": forServers(func(r *leaderScene, _ *step, id messages.ServerID) { r.l.passedOver = append(r.l.passedOver, id) }),

	// Discovery and synchronization.
	"connect": func(r *leaderScene, s *step) { r.connect(r.learnersOf(s)...) },
	// saved acceptedEpoch|currentEpoch [epoch=E]: the leader's epoch file is durable.
	"saved": func(r *leaderScene, s *step) {
		file := persistence.CurrentEpochFile
		if !s.flag(file) && s.flag(persistence.AcceptedEpochFile) {
			file = persistence.AcceptedEpochFile
		}
		r.l.EpochSaved(&EpochSaved{File: file, Epoch: s.epoch("epoch", r.l.Epoch())}, r.now)
	},
	// promise IDS [current=E] [last=Z] [repeated]: EpochAck. A repeated promise is for an epoch that the learner had already accepted.
	"promise": forServers(func(r *leaderScene, s *step, id messages.ServerID) {
		r.l.EpochAck(id, &messages.EpochAck{Fresh: !s.flag("repeated"), CurrentEpoch: s.epoch("current", 0), Last: s.zxid("last", 0)}, r.now)
	}),
	// report IDS moves=Z [session=N] [in-place]: the list of session moves ends at Z. With N, that session has last moved to the learner.
	"report": forServers(func(r *leaderScene, s *step, id messages.ServerID) {
		m := &messages.SessionMoves{Last: s.zxid("moves", 0), InPlace: s.flag("in-place")}
		if s.has("session") {
			m.Items = []messages.SessionMove{{Position: m.Last, Session: messages.SessionID(s.number("session", 0)), Server: id}}
		}
		r.l.movesReported(id, m)
	}),
	// synced IDS [epoch=E]: NewLeaderAck.
	"synced": forServers(func(r *leaderScene, s *step, id messages.ServerID) {
		r.l.NewLeaderAck(id, &messages.NewLeaderAck{Epoch: s.epoch("epoch", r.l.Epoch())}, r.now)
	}),
	"disconnect": forServers(func(r *leaderScene, _ *step, id messages.ServerID) { r.l.LearnerGone(id) }),
	// want-slot IDS [snapshot] [last=Z]: the sync sender is ready to send transactions, or a snapshot.
	"want-slot": forServers(func(r *leaderScene, s *step, id messages.ServerID) {
		kind := syncDiff
		if s.flag("snapshot") {
			kind = syncSnapshot
		}
		r.l.WantSlot(id, kind, s.zxid("last", 0))
	}),
	"sync-planned": forServers(func(r *leaderScene, s *step, id messages.ServerID) {
		r.l.syncPlanned(id, s.number("snapshot-mb", 0)*1e6)
	}),
	"sync-advanced": forServers(func(r *leaderScene, _ *step, id messages.ServerID) { r.l.syncAdvanced(id, r.now) }),
	"sync-sent":     forServers(func(r *leaderScene, _ *step, id messages.ServerID) { r.l.SyncEnded(id) }),

	// Broadcast.
	"propose":  (*leaderScene).proposeNext,
	"reconfig": (*leaderScene).proposeMembers,
	"members-saved": func(r *leaderScene, s *step) {
		r.l.MembersSaved(&MembersSaved{Version: s.zxid("version", 0)}, r.now)
	},
	// ack IDS zxid=Z: the logs of these servers, which may include the leader, are durable up to Z.
	"ack": forServers(func(r *leaderScene, s *step, id messages.ServerID) {
		r.l.Ack(&messages.Ack{Server: id, Zxid: s.zxid("zxid", 0)}, r.now)
	}),
	// reattach ID session=N: a client continues its session at this server.
	"reattach": forServers(func(r *leaderScene, s *step, id messages.ServerID) {
		r.l.sessionMoved(messages.SessionID(s.number("session", 0)), id)
	}),
	// revalidate session=N: a client asks to continue its session.
	"revalidate": func(r *leaderScene, s *step) {
		r.l.offers.revalidate(&messages.Revalidate{Session: messages.SessionID(s.number("session", 0))})
	},
	// reply IDS: the prep stage completes a request from each of these servers without a transaction.
	"reply": forServers(func(r *leaderScene, _ *step, id messages.ServerID) {
		r.requests++
		r.l.Answers(&messages.RemoteCompletions{Server: id, Items: []messages.Completion{{Origin: id, Ticket: r.requests, After: r.l.proposed}}})
	}),
	// reject IDS: the prep stage rejects a write from each of these servers.
	"reject": forServers(func(r *leaderScene, _ *step, id messages.ServerID) {
		if r.requests++; id == r.l.self {
			id = 0
		}
		rejection := messages.Completion{Origin: id, Ticket: r.requests, After: r.l.proposed, Err: messages.ErrNodeExists}
		r.l.rejected(&messages.RemoteCompletions{Server: id, Items: []messages.Completion{rejection}}, r.now)
	}),

	// Reads, heartbeats and time.
	"read": func(r *leaderScene, s *step) { r.requestSyncs(s, 0) },
	"sync": func(r *leaderScene, s *step) { r.requestSyncs(s, r.l.proposed) },
	"confirm": func(r *leaderScene, s *step) {
		r.l.confirm(ConfirmLeadership{Done: func(committed messages.Zxid, err error) {
			r.l.send(ToPeer, 0, confirmed{committed, err})
		}}, r.now)
	},
	// pong IDS [beat=N] [full]: replies to a heartbeat, by default the latest. The flag reports a full disk.
	"pong": forServers(func(r *leaderScene, s *step, id messages.ServerID) {
		r.l.Pong(&messages.Pong{Server: id, Beat: uint64(s.number("beat", int64(r.l.syncs.beat))), DiskFull: s.flag("full")}, r.now)
		r.l.completeConfirmations()
	}),
	"heard": forServers(func(r *leaderScene, _ *step, id messages.ServerID) { r.l.Heard(id, r.now) }),
	"heard-within": forServers(func(r *leaderScene, s *step, id messages.ServerID) {
		s.printf("%d: %v", id, r.l.HeardWithin(id, r.now, s.number("ms", 0)))
	}),
	"wait": (*leaderScene).wait,
	"load": (*leaderScene).load,
	// sleep ms=N: time passes, and the leader does not check its timeouts.
	"sleep": func(r *leaderScene, s *step) { r.now += s.number("ms", 0) },
	// stall ms=N: time passes, and only then does the leader check its timeouts.
	"stall": func(r *leaderScene, s *step) { r.tick(s.number("ms", 0)) },

	// Roster, digests and features.
	// stored IDS [serial=N]: a roster update, by default the latest, is durable on these servers, which may include the leader.
	"stored": forServers(func(r *leaderScene, s *step, id messages.ServerID) {
		r.l.roster.stored(id, &messages.RosterAck{Serial: uint64(s.number("serial", int64(r.l.roster.published.Serial)))}, r.now)
	}),
	// digest zxid=Z sum=N: the leader's pipeline reports its digest.
	"digest": func(r *leaderScene, s *step) { r.l.digests.ownReported(scanDigest(s)) },
	// mismatch IDS zxid=Z sum=N: learners report that their digest differs from the leader's.
	"mismatch": forServers(func(r *leaderScene, s *step, id messages.ServerID) { r.l.digests.learnerDiffers(id, scanDigest(s)) }),
	// features IDS own=N [list=(ID:FEATURES@VERSION,…)]: learners reply to the leader's list of features.
	"features": forServers(func(r *leaderScene, s *step, id messages.ServerID) {
		r.l.features.reported(id, &messages.MemberFeatures{Own: messages.Features(s.number("own", 0)), Entries: scanFeatures(s)})
	}),

	// The end of a term.
	"transfer": func(r *leaderScene, s *step) {
		s.refused(r.l.TransferLeadership(messages.ServerID(s.number("to", 0)), r.now))
	},
	// prep-held [owners=(IDS)]: the prep stage has paused. Each listed server owns one session.
	"prep-held": func(r *leaderScene, s *step) {
		var owners []messages.SessionOwnership
		for i, id := range s.ids("owners") {
			owners = append(owners, messages.SessionOwnership{Session: messages.SessionID(i + 1), Server: id})
		}
		r.l.PrepHeld(owners)
	},
	"serves":        func(r *leaderScene, _ *step) { r.l.Serves(r.now) },
	"transfer-over": func(r *leaderScene, _ *step) { r.l.TransferOver() },
	"limits": func(r *leaderScene, s *step) {
		s.printf("transfer %v, stragglers %d ms", r.l.transferLimit(), r.l.pace.stragglerWait(&r.l.limits, movesWaitMs))
	},
	"disk-full": func(r *leaderScene, _ *step) { r.l.DiskFull(r.now) },
	// disk-stalled ms=N: the oldest disk operation has this age; 0 ends the stall.
	"disk-stalled": func(r *leaderScene, s *step) { r.l.health.diskStalled(s.number("ms", 0)) },
	// disk-wait IDS ms=N: learners report that their oldest disk operation has this age.
	"disk-wait": forServers(func(r *leaderScene, s *step, id messages.ServerID) {
		r.l.health.diskWaitReported(id, &messages.DiskWait{Ms: s.number("ms", 0)})
	}),
	// own [applied=Z] [full] [resignations=N]: the leader's actor reports the state of its own server.
	"own": func(r *leaderScene, s *step) {
		own := &r.l.health
		own.serves, own.applied = s.has("applied"), s.zxid("applied", 0)
		own.full, own.resignations = s.flag("full"), int(s.number("resignations", 0))
	},
	// unable IDS: these preferred members report that they cannot lead.
	"unable": func(r *leaderScene, s *step) { r.unable = s.servers() },
	// hold [off]: an operator's task keeps the leadership here.
	"hold":    func(r *leaderScene, s *step) { r.held = !s.flag("off") },
	"restore": func(r *leaderScene, s *step) { s.refused(r.l.Finish(r.now)) },

	"state":  (*leaderScene).printState,
	"status": (*leaderScene).printStatus,
}

// forServers returns a command that calls f with the same arguments for each of the listed servers.
func forServers(f func(*leaderScene, *step, messages.ServerID)) func(*leaderScene, *step) {
	return func(r *leaderScene, s *step) {
		ids := s.servers()
		args := s.args
		for _, id := range ids {
			s.args = args
			f(r, s, id)
		}
	}
}

// elect starts a term:
//
//	leader MEMBERS [version=Z] [accepted=E] [current=E] [last=Z]
//	  [proposed=(IDS)]                      the last transaction is a reconfiguration to these voters
//	  [CREDENTIALS] [expect=N]              the leader maintains a roster; a new ensemble gets the id 9, and the tree's digest is 1
//	  [roll-call]                           the term starts with a roll call
//	  [standalone-after=Z]                  the leader has committed the transactions after Z standalone
//	  [features=N] [list=(…)]               the leader maintains a list of features
//	  [moves=Z]                             the leader replicates session moves, and its list ends at Z; 0.0 means that it has restarted
//	  [applied=Z]                           the pipeline has kept running, and its tree is at Z
//	  [again]                               the process of the previous term leads again
//	  [recovered]                           the tree has the mark that the command recovery has defined
//	  [window=N] [window-bytes=N] [snap-syncs=N] [diff-syncs=N] [last-counter=N] [init-limit=MS]      these override testLimits
func (r *leaderScene) elect(s *step) {
	last, limits := s.zxid("last", 0), testLimits
	var proposed messages.Membership
	if s.has("proposed") {
		proposed = membership(last, s.ids("proposed")...)
	}
	m := leaderMembers(s.t, scanMembers(s, s.zxid("version", 0)), proposed)
	if c := r.scanCredentials(s, 1); c != nil {
		m.Identity = &LeaderIdentity{
			Credentials: *c, NewID: 9, NowMs: 1234, Expect: int(s.number("expect", 0)), Digest: 1, RollCall: s.flag("roll-call"),
			Features: messages.MemberFeatures{Own: messages.Features(s.number("features", 0)), Entries: scanFeatures(s)},
		}
	}
	if s.has("standalone-after") {
		after := s.zxid("standalone-after", 0)
		m.Identity.Standalone = &persistence.StandaloneRun{After: after, Epoch: after.Epoch()}
	}
	if s.flag("recovered") {
		m.Recovery = r.recovery
	}
	limits.Window, limits.WindowBytes = int(s.number("window", int64(limits.Window))), s.number("window-bytes", limits.WindowBytes)
	limits.SnapSyncs, limits.DiffSyncs = int(s.number("snap-syncs", 0)), int(s.number("diff-syncs", 0))
	limits.LastCounter, limits.InitLimit = uint32(s.number("last-counter", 0)), s.number("init-limit", limits.InitLimit)
	current := s.epoch("current", last.Epoch())
	before := r.term
	r.term, r.requests = newTermOf(s.t, limits, m, s.epoch("accepted", current), current, last), 0
	if s.flag("again") {
		r.now = before.now
		r.l = NewLeader(1, limits, m, current, current, last, r.now)
		r.l.preference.backoffs = before.l.preference.backoffs
	}
	if s.has("moves") {
		end := s.zxid("moves", 0)
		r.l.moves = &MoveList{floor: end, last: end}
	}
	if s.has("applied") {
		r.l.startBehind(s.zxid("applied", 0))
	}
}

// scanMembers reads MEMBERS: voters=(IDS) [observers=(IDS)] [moved=(IDS)] [no-address=(IDS)] [weightless=(IDS)]. The lists moved and
// no-address add voters with another address, or with none. The last one names voters that have the weight 0.
func scanMembers(s *step, version messages.Zxid) messages.Membership {
	m := membership(version, s.ids("voters")...)
	for _, id := range s.ids("observers") {
		observer := member(id)
		observer.Role = messages.Observer
		m = m.With(observer)
	}
	for _, id := range s.ids("moved") {
		moved := member(id)
		moved.Addresses[0].Host = "elsewhere"
		m = m.With(moved)
	}
	for _, id := range s.ids("no-address") {
		m = m.With(messages.Member{ID: id})
	}
	if weightless := s.ids("weightless"); len(weightless) > 0 {
		m.Groups = []messages.MemberGroup{{ID: 1, Members: m.Voters()}}
		for _, id := range m.Voters() {
			weight := messages.MemberWeight{Member: id}
			if !slices.Contains(weightless, id) {
				weight.Weight = 1
			}
			m.Weights = append(m.Weights, weight)
		}
	}
	return m
}

// scanCredentials reads CREDENTIALS: roster=NAME [directory=N] [member] [admitted] [empty] [trusted]. The roster "none" is empty, and the
// default directory of server 2 is 22. The result is nil without a roster. A leader then maintains none, and a learner presents
// memberCredentials.
func (r *leaderScene) scanCredentials(s *step, id messages.ServerID) *messages.Credentials {
	if !s.has("roster") {
		return nil
	}
	name := s.text("roster")
	known, ok := r.rosters[name]
	if !ok && name != "none" {
		s.must(fmt.Errorf("unknown roster %s", name))
	}
	return &messages.Credentials{
		Server: id, Roster: known, Directory: messages.DirectoryID(s.number("directory", 11*int64(id))),
		Member: s.flag("member"), Admitted: s.flag("admitted"), Empty: s.flag("empty"), Trusted: s.flag("trusted"),
	}
}

// defineRoster names a roster for later commands. The listed epoch wrote all entries, and a "?" marks a directory that is not admitted:
//
//	roster name=NAME ensemble=N epoch=E [unconfirmed] [entries=(ID:DIRECTORY[?],…)]
func (r *leaderScene) defineRoster(s *step) {
	defined := messages.Roster{
		Ensemble: messages.EnsembleID(s.number("ensemble", 0)), Epoch: s.epoch("epoch", 0), Confirmed: !s.flag("unconfirmed"),
	}
	for i, text := range s.list("entries") {
		text, pending := strings.CutSuffix(text, "?")
		server, directory, _ := strings.Cut(text, ":")
		id := messages.ServerID(s.parseNumber(server))
		defined.Entries = append(defined.Entries, messages.RosterEntry{
			Server: id, Address: member(id).Addresses[0].String(), Directory: messages.DirectoryID(s.parseNumber(directory)),
			Admitted: !pending, Version: messages.MakeZxid(defined.Epoch, uint32(i+1)),
		})
	}
	if r.rosters == nil {
		r.rosters = map[string]messages.Roster{}
	}
	r.rosters[s.text("name")] = defined
}

// defineRecovery reads: recovery epoch=E fork=Z survivors=(IDS).
func (r *leaderScene) defineRecovery(s *step) {
	fork := s.zxid("fork", 0)
	r.recovery = &messages.RecoveryMark{Epoch: s.epoch("epoch", 0), Server: 1, LastEpoch: fork.Epoch(), LastZxid: fork}
	for _, id := range s.ids("survivors") {
		r.recovery.Survivors = append(r.recovery.Survivors, int(id))
	}
}

// learnersOf reads the arguments of connect and join: IDS [observer] [accepted=E] [version=Z] [CREDENTIALS] [features=N]. A learner reports
// its features during a join.
func (r *leaderScene) learnersOf(s *step) (learners []testLearner) {
	forServers(func(r *leaderScene, s *step, id messages.ServerID) {
		learners = append(learners, testLearner{
			LearnerInfo: messages.LearnerInfo{
				Server: id, Observer: s.flag("observer"), AcceptedEpoch: s.epoch("accepted", 0), Config: s.zxid("version", 0),
			},
			credentials: r.scanCredentials(s, id), features: messages.Features(s.number("features", 0)),
		})
	})(r, s)
	return learners
}

// join connects learners and replies to the leader for them until they are up to date, or with the flag syncing until their
// synchronization has started. It prints only the resulting state. The learners have already used their initLimit for catching up, except
// with the flag catching-up.
func (r *leaderScene) join(s *step) {
	syncing := s.flag("syncing")
	catchingUp := s.flag("catching-up")
	learners := r.learnersOf(s)
	r.term.join(!syncing, learners...)
	for _, x := range learners {
		if state := r.l.learners[x.Server]; state != nil && !catchingUp {
			state.lag.syncedFor -= r.l.limits.InitLimit
		}
	}
	r.printState(s)
}

// proposeNext reads: propose [count=N] [bytes=N] [zxid=Z] [session=N] [opens]. The default is the next transaction, with a size of one
// byte. With the flag, it opens the session.
func (r *leaderScene) proposeNext(s *step) {
	first := s.zxid("zxid", r.nextZxid())
	items := proposals(first.Epoch(), int(first.Counter()), int(first.Counter())+int(s.number("count", 1))-1)
	encoded := make([]byte, s.number("bytes", 1))
	for i := range items {
		items[i].Encoded = encoded
	}
	items[0].Header.Session = messages.SessionID(s.number("session", 0))
	if s.flag("opens") {
		items[0].Header.Op = messages.OpCreateSession
	}
	r.l.Propose(items, r.now)
}

// proposeMembers reads: reconfig MEMBERS [version=Z].
func (r *leaderScene) proposeMembers(s *step) {
	r.reconfigure(scanMembers(s, s.zxid("version", r.nextZxid())))
}

// requestSyncs submits a sync or a linearizable read for a client of each listed server. Requests are numbered from 1.
func (r *leaderScene) requestSyncs(s *step, after messages.Zxid) {
	m := &messages.SyncRequests{}
	for _, id := range s.servers() {
		if id == r.l.self {
			id = 0
		}
		r.requests++
		m.Items = append(m.Items, messages.SyncRequest{Server: id, Ticket: r.requests, After: after})
	}
	r.l.Syncs(m, r.now)
	for _, item := range m.Items {
		if item.After != after {
			s.printf("the leader has modified a message that it received")
		}
	}
}

// wait reads: wait ms=N [alive=(IDS)] [full=(IDS)]. The leader checks its timeouts every 100 ms and at the end. Before each check, the
// alive learners reply to the latest heartbeat, and so do the learners with a full disk. Heartbeats are not printed.
func (r *leaderScene) wait(s *step) {
	alive, full := s.ids("alive"), s.ids("full")
	var sent []LeaderSend
	for left := s.number("ms", 0); left > 0; left -= 100 {
		r.now += min(left, 100)
		for i, id := range append(alive, full...) {
			r.l.Pong(&messages.Pong{Server: id, Beat: r.l.syncs.beat, DiskFull: i >= len(alive)}, r.now)
		}
		r.tick(0)
		for _, m := range r.l.Flush() {
			if _, ping := m.Msg.(*messages.Ping); !ping {
				sent = append(sent, m)
			}
		}
	}
	printSends(s, sent)
}

func scanDigest(s *step) messages.TreeDigest {
	return messages.TreeDigest{Zxid: s.zxid("zxid", 0), Sum: uint64(s.number("sum", 0))}
}

func scanFeatures(s *step) (entries []messages.FeatureEntry) {
	for _, text := range s.list("list") {
		server, rest, _ := strings.Cut(text, ":")
		features, version, _ := strings.Cut(rest, "@")
		entries = append(entries, messages.FeatureEntry{
			Server: messages.ServerID(s.parseNumber(server)), Features: messages.Features(s.parseNumber(features)), Version: s.parseZxid(version),
		})
	}
	return entries
}
