package sim

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/clustertest"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// server is one member of the ensemble over all of its lives.
type server struct {
	w    *World
	id   messages.ServerID
	name string
	host *clustertest.Host
	disk *disk.MemFS
	// volume identifies the disk across power cuts, which replace it with a copy.
	volume *volume
	skew   int64
	rate   int64 // of its clock
	// configured is what its configuration says of the members.
	configured messages.Membership
	portOffset int           // added to its quorum and election ports
	lag        time.Duration // of its network
	slowDisk   time.Duration // the longest time that its peer and its learner take for a message
	diskFault  diskFault     // how its disk blocks
	access     access        // which files it cannot open
	standalone bool          // it starts as a standalone server
	mounted    *disk.MemFS   // the disk with its log, until it serves without, or refuses to; nil: it has its log

	writableConfig  bool                  // it rewrites its configuration after a reconfiguration
	withoutReconfig bool                  // its configuration lacks reconfigEnabled, regardless of the plan
	formerConfigs   []messages.Membership // the lists that it has overwritten, starting with the original

	// myid is the id that a server with --join asks for until it has joined; 0: any.
	myid messages.ServerID

	waiting    *process // of a server with --join that has no membership yet; it has no life then
	life       *life    // nil: it is down
	lives      int
	off        bool // the operator has switched it off, and no fault starts it again
	emptied    bool // its directory was emptied, and it has not served since, so the new directory may not be admitted yet
	damaged    bool // a file has been damaged at some time
	mayExit    bool // it has a fault for which it may exit or refuse to start
	unverified int  // passes of the verification until its last damage is known to be repaired
	vanished   bool // its machine was switched off without closing its connections
	applied    messages.Zxid

	trustEmpty bool  // snapshot.trust.empty
	exitErr    error // with which its last process has exited or refused to start, if it may exit
}

// life is one run of its process.
type life struct {
	detection
	process    *process
	fs         *disktest.FaultFS
	device     device
	unwind     []func() // end the coroutines of its actors
	rt         *engine.Runtime
	store      *persistence.Store
	board      *cluster.StatusBoard
	view       atomic.Pointer[actors.View]
	epoch      uint32       // that it has served in last
	generation int          // of the last view
	seen       *actors.View // the pipeline that was looked at last
	tree       *tree.Shared // of the pipeline that was there last
	listener   *actor.PID
	peer       *actor.PID
	options    stage.Options
	members    messages.Zxid // version of those that it goes by

	fatal    error // why the process must end
	excused  bool  // something was done to it that may end it
	cutting  bool  // its power is going to be cut amid its writes
	stopping bool
	armed    *armedPanic
	newest   map[string]*actor.PID // the actor of each kind that has started last
	cutSync  int                   // messages of a synchronisation until the power is cut; 0: it isn't
	change   loggedChange

	outage       *outage // nil while it has a leader
	recovering   bool    // a recovery order awaits its result
	recoveredAt  int64   // when its last outage ended
	transferring bool    // its role has ended with a leadership transfer, and it has no leader yet
}

// ports of every server.
const (
	quorumPort   = 2888
	electionPort = 3888
	clientPort   = 2181
)

func (s *server) address(port int) string { return fmt.Sprintf("%s:%d", s.name, port) }

// ownLine returns the server's entry in a membership, as a voter.
func (s *server) ownLine() messages.Member {
	at := messages.MemberAddress{Host: s.name, QuorumPort: quorumPort + s.portOffset, ElectionPort: electionPort + s.portOffset}
	return messages.Member{ID: s.id, Addresses: []messages.MemberAddress{at}, ClientAddress: s.name, ClientPort: clientPort}
}

func (s *server) up() bool { return s.life != nil }

// serving tells whether its pipeline runs, and is going to.
func (s *server) serving() bool {
	return s.life != nil && !s.life.stopping && s.life.view.Load() != nil && s.life.view.Load().Role != stage.RoleReadOnly
}

func (s *server) leads() bool {
	v := s.life
	return v != nil && v.seen != nil && v.seen.Role == stage.RoleLeader
}

// start begins a life with what is on disk.
func (s *server) start() {
	if s.life != nil || s.waiting != nil || s.off {
		return
	}
	s.lives++
	s.exitErr = nil
	if s.vanished {
		s.vanished = false
		s.host.Boot()
	}
	s.w.trace.say(s.name, "starts, incarnation %d", s.lives)
	p := &process{w: s.w, skew: s.skew, rate: s.rate}
	if s.w.plan.fullAPI {
		p.origin = s.w.rand.Int64N(time.Minute.Microseconds()) // the ticks of different processes are not aligned
	}
	if s.w.plan.joins && !s.standalone {
		if s.volume.id == 0 {
			s.waiting = p
			s.w.operator.commands.discover(s)
			return
		}
		s.id, s.configured = s.volume.id, s.volume.members
	}
	l := &life{process: p, fs: disktest.NewFaultFS(s.disk), board: &cluster.StatusBoard{}, newest: map[string]*actor.PID{}}
	s.life, l.device = l, device{s: s, process: p}
	s.w.hideFiles(l.fs)
	if err := s.assemble(l); errors.Is(err, disk.ErrFull) && !s.mayExit {
		s.kill("cannot start, its disk is full")
		s.startIn(time.Second)
	} else if err != nil && s.mayExit {
		s.exitErr = err
		s.kill("cannot start: " + err.Error())
		s.w.later(time.Second, s.start)
	} else if err != nil {
		s.w.fail("start", "%s cannot start: %v\n%s", s.name, err, disktest.Files(s.disk))
	}
}

// assemble puts the server together as package server does it.
func (s *server) assemble(l *life) (err error) {
	var key [32]byte
	binary.BigEndian.PutUint64(key[:], s.w.rand.Uint64())
	random := rand.NewChaCha8(key)
	l.rt = engine.NewRuntime(engine.World{
		Clock: l.process, Random: random, Dispatchers: s.dispatchers(l), Log: s.logger(),
		Fatal: func(err error) { s.mustEnd(l, err) }, EncodeMessages: s.w.encoded,
		Wrap: func(name string, inner actor.Actor) actor.Actor {
			return &recorder{Actor: inner, s: s, l: l, kind: name}
		},
	})
	client, err := s.host.Listen(s.address(clientPort))
	if err != nil {
		return err
	}
	digest, err := auth.NewDigest("", "")
	if err != nil {
		return err
	}
	reg, err := auth.NewRegistry(auth.IP{}, digest, actortest.Poison{})
	if err != nil {
		return err
	}
	reg.SkipACL(!s.w.checksACLs())
	p := &s.w.plan
	l.store, err = persistence.OpenStore(persistence.StoreOptions{
		FS: watchedFS{deviceFS{accessFS{l.fs, &s.access}, &l.device}, s}, DataDir: dataDir, LogDir: p.logDir(),
		NewDatabaseID: random.Uint64() | 1, SegmentBytes: p.segmentBytes, Compress: p.compress,
		TrustEmpty: s.trustEmpty, DistrustEmpty: p.distrustEmpty, Repairable: !s.standalone,
		Notice: func(text string) { s.w.trace.say(s.name, "notice: %s", text) },
	})
	if err != nil {
		return err
	}
	if p.verifies {
		s.verify(l)
	}
	if p.verifies || s.w.operator != nil {
		l.maintain()
	}
	l.options = p.actorOptions(s.id)
	l.options.Stages = s.w.stages
	l.options.FollowerCommit = s.followerCommit()
	root := l.rt.System.Root
	if l.listener, err = root.SpawnNamed(connection.NewListener(l.rt, client, connection.ListenerOptions{}), "listener"); err != nil {
		return err
	}
	if s.standalone {
		return s.startStandalone(l, reg)
	}
	return s.startPeer(l, reg, random.Uint64())
}

// startPeer starts the server as a member of an ensemble. The argument nonce distinguishes processes that start at the same time.
func (s *server) startPeer(l *life, reg *auth.Registry, nonce uint64) error {
	own, listed := s.configured.Member(s.id) // the peer expects the ports of this line to be open
	if !listed {
		own = s.ownLine()
	}
	quorum, err := s.host.Listen(s.address(own.Addresses[0].QuorumPort))
	if err != nil {
		return err
	}
	election, err := s.host.Listen(s.address(own.Addresses[0].ElectionPort))
	if err != nil {
		return err
	}
	p := &s.w.plan
	o := cluster.Options{
		Self: link.Identity{
			ID: s.id, Incarnation: uint64(l.process.WallMs())<<20 | nonce>>44,
		},
		Membership: s.configured, Reconfig: p.reconfig, Network: s.network(l), QuorumAcceptor: quorum, ElectionAcceptor: election,
		Tick: p.tick, InitLimit: p.initLimit, SyncLimit: p.syncLimit, HoldClients: p.holdTime(), LeaderTimeout: s.leaderTimeout(),
		CommitLogCount: p.commitLogCount, SnapshotFactor: p.snapshotFactor, ObserverLog: p.observerLog,
		MaxSnapSyncs: p.syncsAtOnce, MaxDiffSyncs: p.syncsAtOnce,
		ReadOnlyMode: p.readOnly, LeaderRefuses: p.leaderRefuses, LastCounter: p.lastCounter,
		Actors: &l.options, Auth: reg, Store: l.store, Listeners: []*actor.PID{l.listener, s.admission(l)}, Board: l.board,
		Failed: func(err error) { s.mustEnd(l, err) }, Lagging: func(view *actors.View) { s.w.lagging(s, view) },
	}
	if s.writableConfig && !p.joins {
		o.Files = configFiles{s}
	}
	if s.withoutReconfig {
		o.Reconfig, l.options.Prep.ReconfigEnabled = false, false
	}
	if !p.joins { // with --join a server has waited for the others before it became a member
		o.BootstrapExpect = p.bootstrapExpect
	}
	if op := s.w.operator; op != nil {
		o.SeekVote = p.joins
		op.commands.starting(s, &o)
	}
	l.peer, err = l.rt.System.Root.SpawnNamed(cluster.NewPeer(l.rt, o, &l.view), cluster.PeerName())
	return err
}

// mustEnd notes that the process can't go on. It ends when the present step is done.
func (s *server) mustEnd(l *life, err error) {
	if l.fatal == nil {
		l.fatal = err
		s.w.ending = true
		s.w.trace.say(s.name, "must exit: %v", err)
	}
}

// kill ends the process at once. The disk keeps what was written, synced or not.
func (s *server) kill(why string) {
	if s.waiting != nil {
		s.w.trace.say(s.name, "%s", why)
		s.waiting.dead, s.waiting = true, nil
	}
	l := s.life
	if l == nil {
		return
	}
	s.w.trace.say(s.name, "%s", why)
	l.process.dead = true
	l.endOutage()
	l.stopSilence()
	l.device.abandon()
	for _, unwind := range l.unwind {
		unwind()
	}
	if s.vanished {
		s.host.Vanish()
	} else {
		s.host.Crash()
	}
	if l.store != nil {
		if err := l.store.Close(); err != nil {
			s.w.fail("harness", "unlock: %v", err)
		}
	}
	s.life = nil
}

// cutPower ends the process and loses what was not synced, all of it or by chance some.
func (s *server) cutPower(strict bool) {
	s.kill("loses power")
	if strict {
		s.disk = s.disk.CrashClone(nil)
		return
	}
	s.disk = s.disk.CrashClone(rand.New(rand.NewPCG(s.w.rand.Uint64(), 1)))
}

// stop ends the process in good order, as package server does it.
func (s *server) stop(then func()) {
	l := s.life
	if l == nil || l.stopping {
		return
	}
	l.stopping = true
	s.w.trace.say(s.name, "is asked to stop")
	done := func() {
		if s.life == l {
			s.kill("has stopped")
			then()
		}
	}
	end := func() { l.whenGone(l.listener, func() { l.whenGone(l.peer, done) }) }
	if s.w.plan.transfers && s.leads() {
		s.transferLeadership(0)
		s.w.later(s.w.between(0, time.Second), func() { // package server waits until it is done, and not longer
			if s.life == l {
				end()
			}
		})
	} else {
		end()
	}
	s.w.later(s.w.plan.waitTimeout(), func() {
		if s.life == l && !l.process.paused {
			s.w.fail("stop", "%s was asked to stop %v ago and is still running", s.name, s.w.plan.waitTimeout())
		}
	})
}

// transferLeadership lets a server that leads transfer its leadership to another one; 0: to whoever is best.
func (s *server) transferLeadership(to messages.ServerID) {
	s.w.trace.say(s.name, "is asked to transfer leadership to %d", to)
	s.life.rt.System.Root.Send(s.life.peer, zab.TransferLeadership{To: to, Done: func(err error) {
		s.w.trace.say(s.name, "result of the leadership transfer: %v", err)
		if err == nil {
			s.w.stats.add("leadership transferred")
		}
	}})
}

// whenGone stops an actor and calls f when it has ended.
func (l *life) whenGone(pid *actor.PID, f func()) {
	props := actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			ctx.Watch(pid)
			ctx.Stop(pid)
		case *actor.Terminated:
			f()
		}
	}, actor.WithDispatcher(l.process))
	l.rt.System.Root.Spawn(props)
}

// startIn starts the server after a while, or at once when all faults have ended.
func (s *server) startIn(d time.Duration) {
	if !s.w.chaos {
		s.start()
		return
	}
	s.w.later(d, func() {
		if s.life == nil {
			s.start()
		}
	})
}
