package zab

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/session"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/snapshot"
)

// TestLearnerActorScenarios runs testdata/learner_actor. The learner is server 2, and has an in-memory file system. Each message that
// makes a promise is printed with the state that a power failure would leave at the moment of sending it.
func TestLearnerActorScenarios(t *testing.T) {
	clock := actortest.NewClock()
	env := &Environment{
		Runtime: engine.NewRuntime(engine.World{Clock: clock}), Self: link.Identity{ID: 2}, Status: noStatus{}, Limits: testLimits,
	}
	known := commands[diskScene]{
		"learner": func(r *diskScene, s *step) { r.start(s, *env) },
		// fail file=PATTERN [full]: every later write to a matching file fails, with an I/O error or because the disk is full.
		"fail": func(r *diskScene, s *step) {
			err := disktest.ErrIO
			if s.flag("full") {
				err = disk.ErrFull
			}
			r.faults.Inject(disktest.Fault{Op: disktest.OpWrite, Pattern: s.text("file"), Err: err})
		},
		// fail-directory-sync: every later fsync of a directory fails.
		"fail-directory-sync": func(r *diskScene, _ *step) {
			r.faults.Inject(disktest.Fault{Op: disktest.OpSyncDir, Err: disktest.ErrIO})
		},
		"disk":           func(r *diskScene, s *step) { s.printf("%s", r.durable(s)) },
		"power-failures": (*diskScene).powerFailures,
		// wait ms=N: time passes, and then the learner checks its timeouts.
		"wait": func(r *diskScene, s *step) {
			clock.Advance(time.Duration(s.number("ms", 0))*time.Millisecond, func() {})
			r.deliver(s, learnerLook{})
			r.learner.timer.Stop()
		},
		// disk-wait ms=N: the oldest disk operation has this age.
		"disk-wait": func(_ *diskScene, s *step) {
			env.Runtime.SetDiskStall(engine.DiskStall{Age: time.Duration(s.number("ms", 0)) * time.Millisecond})
		},
		// pipeline: the peer has started the stages.
		"pipeline": func(r *diskScene, _ *step) {
			learner := r.learner
			learner.pongMoved = env.now()
			learner.links = &stage.Links{
				Sync: actor.NewPID("", "log"), Commit: actor.NewPID("", "commit"), Sessions: actor.NewPID("", "tracker"),
				LastZxid: func() messages.Zxid { return learner.core.applied },
			}
		},
	}
	for name, message := range learnerMessages {
		known[name] = func(r *diskScene, s *step) { r.deliver(s, message(r, s)) }
	}
	runScenarios(t, "testdata/learner_actor", known, nil)
}

// learnerMessages are the commands that deliver one message.
var learnerMessages = map[string]func(*diskScene, *step) any{
	"leader-info": func(_ *diskScene, s *step) any { return &messages.LeaderInfo{Epoch: s.epoch("epoch", 0)} },
	"truncate":    func(_ *diskScene, s *step) any { return &messages.Truncate{After: s.zxid("after", 0)} },
	"history":     func(_ *diskScene, s *step) any { return &messages.History{Items: transactions(s, "zxids", false)} },
	"snap-begin":  func(_ *diskScene, s *step) any { return &messages.SnapBegin{Zxid: s.zxid("zxid", 0)} },
	"snap-chunk":  snapshotChunk,
	// proposed-members voters=(IDS) version=Z: the leader's history contains this uncommitted reconfiguration.
	"proposed-members": func(_ *diskScene, s *step) any {
		return &messages.ProposedMembers{Members: scanMembers(s, s.zxid("version", 0)).String()}
	},
	// new-leader epoch=E last=Z [version=Z]: the version is that of the leader's membership.
	"new-leader": func(_ *diskScene, s *step) any {
		members := membership(s.zxid("version", 0), 1, 2, 3)
		return &messages.NewLeader{Epoch: s.epoch("epoch", 0), Last: s.zxid("last", 0), Config: members.Version, Members: members.String()}
	},
	// digest zxid=Z [different]: the leader's digest.
	"digest": func(r *diskScene, s *step) any {
		d := &messages.TreeDigest{Zxid: s.zxid("zxid", 0), Sum: r.learner.state.Tree.ReplicatedDigest()}
		if s.flag("different") {
			d.Sum++
		}
		return d
	},
	"roster":     func(*diskScene, *step) any { return &messages.RosterUpdate{Serial: 1} },
	"up-to-date": func(_ *diskScene, s *step) any { return &messages.UpToDate{Epoch: s.epoch("epoch", 0)} },
	"propose":    func(_ *diskScene, s *step) any { return &messages.Propose{Items: transactions(s, "zxids", false)} },
	"reconfig": func(_ *diskScene, s *step) any {
		m := scanMembers(s, s.zxid("version", 0))
		header := messages.TxnHeader{Zxid: m.Version, Op: messages.OpReconfig}
		return &messages.Propose{Items: []messages.Proposal{{Header: header, Body: messages.ReconfigTxn(m)}}}
	},
	"commit": func(_ *diskScene, s *step) any { return &messages.Commit{Zxid: s.zxid("zxid", 0)} },
	"offer":  func(_ *diskScene, s *step) any { return &messages.Offer{Zxid: s.zxid("zxid", 0)} },
	// logged zxid=Z: the learner's own log is durable up to Z.
	"logged": func(_ *diskScene, s *step) any { return &messages.Ack{Zxid: s.zxid("zxid", 0)} },
	// answer: the leader answers a sync.
	"answer": func(*diskScene, *step) any {
		return &messages.RemoteCompletions{Items: []messages.Completion{{Ticket: 1}}}
	},
	"ping": func(_ *diskScene, s *step) any {
		return &messages.Ping{Beat: uint64(s.number("beat", 0)), Heard: uint64(s.number("heard", 0)), Last: s.zxid("last", 0)}
	},
	// features own=N [list=(ID:FEATURES@VERSION,…)]: the leader's list of features.
	"features": func(_ *diskScene, s *step) any {
		return &messages.MemberFeatures{Own: messages.Features(s.number("own", 0)), Entries: scanFeatures(s)}
	},
	"fault-shared": func(*diskScene, *step) any { return &messages.DiskWait{Shared: true} },
	// dial-failed: no connection to the leader can be established.
	"dial-failed": func(*diskScene, *step) any { return link.Down{Reason: "no route to host", DialFailed: true} },
	// link-down: the link ends with a reason that quotes another server's problems.
	"link-down": func(*diskScene, *step) any {
		return link.Down{Reason: disk.ErrFull.Error() + " of server 1, and server 3 has been silent", Cause: link.DownRejected}
	},
	// log-full: the log of the running pipeline reports that the disk is full.
	"log-full":      func(*diskScene, *step) any { return stage.Tail{Err: fmt.Errorf("truncate the log: %w", disk.ErrFull)} },
	"members-saved": func(*diskScene, *step) any { return &MembersSaved{} },
	"disk-space":    func(_ *diskScene, s *step) any { return &messages.DiskSpace{Full: s.flag("full")} },
}

// diskScene is the state of one scenario file.
type diskScene struct {
	memory  *disk.MemFS
	faults  *disktest.FaultFS
	learner *learnerActor
}

func openStore(s *step, fs disk.FS) (*persistence.Store, *persistence.Recovered) {
	store, err := persistence.OpenStore(persistence.StoreOptions{
		FS: fs, DataDir: "/data", NewDatabaseID: 1, SegmentBytes: 64 << 10, Notice: func(string) {},
	})
	s.must(err)
	state, err := store.Recover(func() int64 { return 0 }, nil)
	s.must(err)
	return store, state
}

// start reads:
//
//	learner [log=(Z,…)] [accepted=E]
//	  [prepared=E] the files for that epoch were written in advance
//	  [nodes]      the transactions in the log create nodes; by default they only open sessions
//	  [full]       the disk has no space for a synchronization
//	  [digests]    the leader sends its digest
//	  [in-place]   clients have stayed connected since a leadership transfer
//	  [moves]      the previous leader has reported its session moves, so clients can wait for a successor
//	  [abstains]   the server may have lost data, so it does not vote
//	  [follower-commit]
func (r *diskScene) start(s *step, env Environment) {
	r.memory = disk.NewMemFS()
	r.faults = disktest.NewFaultFS(r.memory)
	store, state := openStore(s, r.faults)
	s.must(state.ApplyHistory(transactions(s, "log", s.flag("nodes"))))
	last := state.Tree.LastZxid()
	start := LearnerStart{Last: last, Current: last.Epoch(), Accepted: s.epoch("accepted", last.Epoch()), State: state, Moves: &MoveList{}}
	s.must(errors.Join(state.Log.Sync(), store.SetEpoch(persistence.AcceptedEpochFile, start.Accepted),
		store.SetEpoch(persistence.CurrentEpochFile, start.Current)))
	if epoch := s.epoch("prepared", 0); epoch != 0 {
		s.must(store.PrepareEpoch(epoch))
	}
	if s.flag("full") {
		state.Full = store.Shortage(state.Log, 0)
	}
	if s.flag("in-place") {
		start.InPlace, start.State = &stage.Links{}, nil
	}
	if s.flag("moves") {
		start.Moves.last = 1
	}
	if s.flag("abstains") {
		s.must(store.Dir().WithdrawVote())
	}
	if s.flag("follower-commit") {
		start.Features.Own = messages.FeatureFollowerCommit
	}
	env.Store = store
	r.learner = &learnerActor{
		env: &env, peer: actor.NewPID("", "peer"), link: actor.NewPID("", "leader"), leader: 1, start: start, state: start.State,
		observer: start.inMemory(), core: NewLearner(2, start.Accepted, start.Current, last),
		digests: learnerDigests{expected: s.flag("digests")}, age: dataAge{currentAt: env.now()}, leaderSupported: true,
	}
}

// transactions returns a transaction for each zxid in the argument key. Each creates a node or opens a session.
func transactions(s *step, key string, nodes bool) (items []messages.Proposal) {
	for _, z := range s.zxids(key) {
		p := messages.Proposal{
			Header: messages.TxnHeader{Zxid: z, Session: messages.SessionID(z)},
			Body:   &messages.CreateSessionTxn{Timeout: 1000, Password: make([]byte, messages.PasswordLength)},
		}
		if nodes {
			p.Body = &messages.CreateTxn{Path: "/n" + z.String(), ACL: messages.WorldACL(messages.PermAll), ParentCreates: int64(len(items) + 1)}
		}
		var err error
		p.Encoded, err = messages.EncodeTxn(&p.Header, p.Body)
		s.must(err)
		items = append(items, p)
	}
	return items
}

// snapshotChunk reads: snap-chunk zxids=(Z,…). It returns the complete snapshot of a leader with that history.
func snapshotChunk(_ *diskScene, s *step) any {
	store, state := openStore(s, disk.NewMemFS())
	s.must(state.ApplyHistory(transactions(s, "zxids", false)))
	s.must(store.WriteSnapshot(state.Tree))
	reader, err := store.OpenNewestSnapshot()
	s.must(err)
	chunk := &messages.SnapChunk{Last: true}
	for {
		kind, record, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return chunk
		}
		s.must(err)
		chunk.Records = snapshot.AppendRecord(chunk.Records, kind, record)
	}
}

// durable describes the state that a restart after a power failure would find.
func (r *diskScene) durable(s *step) string { return describeDisk(s, r.memory.CrashClone(nil)) }

// powerFailures prints the different states that power failures leave if they keep random parts of the unsynced changes.
func (r *diskScene) powerFailures(s *step) {
	states := map[string]bool{}
	for seed := range uint64(30) {
		states[describeDisk(s, r.memory.CrashClone(rand.New(rand.NewPCG(seed, 0))))] = true
	}
	for _, state := range slices.Sorted(maps.Keys(states)) {
		s.printf("%s", state)
	}
}

func describeDisk(s *step, fs disk.FS) string {
	store, state := openStore(s, fs)
	accepted, err1 := store.Epoch(persistence.AcceptedEpochFile)
	current, err2 := store.Epoch(persistence.CurrentEpochFile)
	s.must(errors.Join(err1, err2, state.Log.Close(), store.Close()))
	return fmt.Sprintf("on disk: acceptedEpoch %d, currentEpoch %d, history up to %s", accepted, current, zxidText(state.Tree.LastZxid()))
}

func (r *diskScene) deliver(s *step, msg any) {
	ctx := &manualContext{actor: r.learner, onSend: func(to *actor.PID, msg any) {
		text := describe(msg)
		switch m := msg.(type) {
		case *messages.SnapCredit, link.Close:
			return
		case session.TakeTouches:
			if r.learner.start.Features.Own == 0 {
				return
			}
		case *messages.EpochAck:
			text += fmt.Sprintf(" %s, currentEpoch %d, last %s; %s", when(m.Fresh, "new")+when(!m.Fresh, "repeated"), m.CurrentEpoch,
				zxidText(m.Last), r.durable(s))
		case *messages.NewLeaderAck:
			text += fmt.Sprintf(" epoch %d; %s", m.Epoch, r.durable(s))
		case *messages.Truncated:
			text += fmt.Sprintf(" to %s; %s", zxidText(m.Last), r.durable(s))
		case *messages.Ack:
			text += " " + zxidText(m.Zxid)
		case *messages.Pong:
			text += when(m.DiskFull, " disk full")
		case *messages.Proposals:
			text += " " + proposalsText(m.Items)
		case *AdoptMembers:
			text += " " + membersText(m.Current) + when(m.Proposed.Version != 0, ", proposed %s", membersText(m.Proposed))
		case *LearnerActive:
			text += fmt.Sprintf(" epoch %d, tree at %s", m.Epoch, zxidText(m.State.Tree.LastZxid())) + when(m.Lagging, ", lagging")
		case *messages.DiskWait:
			text += fmt.Sprintf(" %d ms", m.Ms)
		case SharedDiskFault:
			text += fmt.Sprintf(" %v", m.Shared)
		case *LearnerLags:
			text += fmt.Sprintf(" %v", m.Lagging)
		case *RoleEnded:
			// The details of disk errors belong to package persistence.
			if strings.Contains(m.Reason, disktest.ErrIO.Error()) || strings.HasSuffix(m.Reason, disk.ErrFull.Error()) {
				text = "RoleEnded " + causeTexts[m.Cause] + "(a write has failed)"
			}
		case *SaveRoster:
			text = typeName(m)
		}
		s.printf("%s: %s", to.Id, hexDigests.ReplaceAllString(remedies.Replace(text), "(digest)"))
	}}
	ctx.deliver(msg)
}

// hexDigests matches tree digests, which depend on the hash function.
var hexDigests = regexp.MustCompile(`\b[0-9a-f]{16}\b`)
