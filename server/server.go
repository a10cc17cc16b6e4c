package server

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/admin"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/internal/loopback"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/process"
	"github.com/troupekeeper/troupe/server/stages"
)

// Options are what a server is made from. Only Config is required.
type Options struct {
	Config    *config.Config
	Log       zerolog.Logger                        // the zero value writes nothing
	FS        disk.FS                               // the disk; nil: the real one
	Clock     engine.Clock                          // nil: the machine's
	Random    io.Reader                             // nil: crypto/rand
	Providers []auth.Provider                       // authentication schemes beside ip and digest
	Progress  func(persistence.Progress)            // hears how far a long recovery has come; may be nil
	Listen    func(string) (engine.Acceptor, error) // nil: TCP
	Network   link.Network                          // between servers; nil: TCP, or TLS if so configured
	Restore   string                                // a backup with which a server without data begins; "": without data
	Tune      func(*cluster.Options)                // is shown the settings of a member before it starts; may be nil
	// Stages run beside those that the key stages names, behind them at each place. Their settings are those of Config.
	Stages []custom.Spec
	// Wrap is given each new actor under the name of its kind and returns what runs in its place; nil: nothing is
	// wrapped. It is for tests that record messages or inject panics.
	Wrap func(name string, inner actor.Actor) actor.Actor
	// RecentLog returns the latest lines of Log, for support bundles and, if they are JSON, the console's warnings. It may be nil.
	RecentLog func() []byte
	// Manual has the manual's pages in Markdown, for the console; nil: it says where to read them.
	Manual fs.FS
	// RestoreAt and RestoreEnsemble apply if Restore is a backup directory or a prefix in a bucket. By default, the server starts with
	// the newest state of the only ensemble there.
	RestoreAt       archive.When
	RestoreEnsemble messages.EnsembleID

	restoreSource *restoreSource // nil unless Serve has opened Restore
	warnings      func() []byte  // returns the latest warnings as JSON lines; nil unless Serve has opened the log
	ownsLog       bool           // Serve has opened Log, so its level may be raised

	moved []messages.Member // set by Join; see cluster.Options.Moved

	beforeFeature func(*feature.Env, *feature.Set, *feature.Parts) // lets tests edit and add features; may be nil
	dispatchers   engine.Dispatchers                               // lets tests run the actors; nil means the server's own loops
}

// Server is one Troupe server. New makes it, Start lets it serve, Stop ends it.
type Server struct {
	o         Options
	config    *config.Config
	log       zerolog.Logger
	logLevel  *engine.LogLevel // nil unless Options.ownsLog is set
	runtime   *engine.Runtime
	options   stage.Options
	store     *persistence.Store
	client    *clientPorts
	ports     quorumPorts // of a member of an ensemble
	following following
	admin     *admin.Server
	view      atomic.Pointer[actors.View]
	board     *cluster.StatusBoard // what the peer and its roles tell; nil on a server that runs alone
	members   *members.Calls       // what the members of an ensemble ask each other for operators
	env       *feature.Env         // what features see of this server
	features  feature.Set
	clients   *clients.Service
	backups   *backup.Service
	restores  *restore.Service

	started time.Time
	restart *process.Restarter // nil: this server is a part of another program

	recoveryUs atomic.Int64 // when a recovery last told how far it is; 0: never

	feed  *stages.Feed // nil unless the stage feed runs
	audit *stages.AuditTrail

	certificates tlsconfig.Uses // of all ports

	stopLoops        func()
	listener         *actor.PID
	inside           loopback.Listener // accepts in-process clients
	loopbackListener *actor.PID        // the actor that serves in-process clients
	role             *actor.PID
	commands         *actor.PID
	calls            *actor.PID
	diskMonitor      *actor.PID // nil on a member of an ensemble

	once sync.Once

	stopping atomic.Bool // Stop has been called
	failed   chan error  // the first error that ends the server
	ready    chan struct{}
}

// complete fills in what was left open.
func (o Options) complete() Options {
	if o.Config == nil {
		o.Config = config.Default()
	}
	if o.FS == nil {
		o.FS = disk.OSFS{}
	}
	if o.Clock == nil {
		o.Clock = engine.RealClock()
	}
	if o.Random == nil {
		o.Random = rand.Reader
	}
	if o.Listen == nil {
		o.Listen = clientSockets(o.Config).Listen
	}
	return o
}

var errNotJoined = errors.New("this server has no ensemble yet: call Join first and pass the options that it returns to New")

// New checks the configuration and makes a server; nothing is opened yet.
func New(o Options) (*Server, error) {
	o = o.complete()
	if o.Config.Pending() {
		return nil, errNotJoined
	}
	s := &Server{
		o: o, config: o.Config, log: o.Log, started: time.Now(),
		failed: make(chan error, 1), ready: make(chan struct{}),
	}
	if o.ownsLog {
		s.logLevel, s.log = engine.NewLogLevel(o.Log, o.Clock)
	}
	s.options = actorOptions(o.Config, fourLetterWords(o.Config))
	active, err := o.Config.ActiveStages(o.Stages)
	if err != nil {
		return nil, err
	}
	s.ownFeed(active)
	s.audit = stages.NewAuditTrail(active, o.Log, o.Clock)
	s.enableStages(active)
	if o.Config.Ensemble.Distributed() || len(o.Config.Follow.Servers) > 0 {
		s.board = &cluster.StatusBoard{}
	}
	s.members = members.New(s.callOptions())
	return s, nil
}

// Start opens the data folder and the ports, recovers the state and serves. It returns when clients are served, or
// with the reason why they can't be; nothing is left open then. A member of an ensemble returns at once: it serves when
// there is a quorum, see Ready.
func (s *Server) Start() error {
	err := s.start()
	s.audit.Started(err != nil)
	if err != nil {
		s.Stop()
	}
	return err
}

func (s *Server) start() (err error) {
	reached := func(client string, err error) {
		engine.Limited(s.runtime).On(&s.log, zerolog.InfoLevel, "credentials").Str("client", client).
			Msg("credentials rejected: " + err.Error())
	}
	schemes, err := s.schemes()
	if err != nil {
		return err
	}
	reg, err := authRegistry(s.config, reached, schemes...)
	if err != nil {
		return err
	}
	if err := checkAuditFiles(s.config, s.activeStages(), false); err != nil {
		return err
	}
	// Ports come first: the commonest mistake is a second server, and the error should name the port.
	if s.client, err = s.openClientPorts(); err != nil {
		return err
	}
	if s.config.Ensemble.Distributed() {
		if err := s.openQuorumPorts(); err != nil {
			return err
		}
	} else if len(s.config.Follow.Servers) > 0 {
		if err := s.openNetwork(); err != nil {
			return err
		}
	}
	if err := s.openStore(); err != nil {
		return err
	}
	if err := s.loadFollowing(); err != nil {
		return err
	}
	if err := s.startFromBackup(); err != nil {
		return err
	}
	if err := s.identifyStandalone(); err != nil {
		return err
	}
	s.startRuntime()
	for _, port := range s.client.all() {
		port.runtime = s.runtime
	}
	s.env = s.environment(reg)
	if err := s.startFeatures(s.env); err != nil {
		return err
	}
	if s.commands, err = s.runtime.System.Root.SpawnNamed(s.admin.FourLetterWords(), "commands"); err != nil {
		return err
	}
	return s.startRole()
}

func (s *Server) openStore() (err error) {
	var id [8]byte
	if _, err := io.ReadFull(s.o.Random, id[:]); err != nil {
		return fmt.Errorf("generate a database id: %w", err)
	}
	imports, err := s.prepareDataDir()
	if err != nil {
		return err
	}
	c := s.config
	segment, grow := logSizes(c)
	s.store, err = persistence.OpenStore(persistence.StoreOptions{
		FS: s.o.FS, DataDir: c.Data.Dir, LogDir: c.Data.LogDir,
		NewDatabaseID: binary.BigEndian.Uint64(id[:]) | 1,
		TrustEmpty:    c.Data.SnapTrustEmpty,
		// An observer's acknowledgements don't count, and who has joined an ensemble had data.
		DistrustEmpty: c.Ensemble.Distributed() && (!c.Data.Autocreate || c.Ensemble.Observer || c.Join.Joined),
		Repairable:    c.Ensemble.Distributed(),
		MustExist:     !c.Data.DirAutocreate,
		SegmentBytes:  segment,
		GrowBytes:     grow,
		NoSync:        !c.Log.ForceSync,
		Compress:      c.Data.SnapCompression != "",
		Notice:        func(text string) { s.log.Warn().Str("component", "recovery").Msg(text) },
		Import:        imports,
		ValidJoined:   validJoined,
	})
	if err != nil || c.IsSet("snapSizeLimitInKb") {
		return err
	}
	s.options.SnapByTreeSize = !c.IsSet("snapCount") && s.options.SnapCount == stage.DefaultOptions().SnapCount
	// On a small disk snapshots come sooner, so that there is something to purge before it is full.
	room, err := s.store.Room()
	if errors.Is(err, fs.ErrNotExist) {
		return nil // a member waits for its log directory
	}
	s.options.SnapSizeLimit = min(s.options.SnapSizeLimit, max(room/16, 1<<20))
	return err
}

func (s *Server) startRuntime() {
	loops := s.o.dispatchers
	if loops == nil {
		loops, s.stopLoops = engine.NewLoops(connLoops(runtime.GOMAXPROCS(0)))
	}
	s.runtime = engine.NewRuntime(engine.World{
		Clock: s.o.Clock, Random: s.o.Random, Dispatchers: loops, Log: s.log, LogLevel: s.logLevel, Fatal: s.fatal,
		Library: NewSlogBridge(s.o.Log), Wrap: s.o.Wrap, EncodeMessages: s.config.Actors.Encoding == "msgpack",
	})
	custom.SetDialer(s.runtime, s.dialForStage)
}

// environment is what the features see of this server.
func (s *Server) environment(reg *auth.Registry) *feature.Env {
	return &feature.Env{
		Config: s.config, Runtime: s.runtime, View: s.view.Load, Board: s.board, Members: s.members, Auth: reg, Audit: s.audit,
		Store: s.store, FS: s.o.FS, Connect: s.inside.Connect, ClientAddress: s.ClientAddress, Stages: s.activeStages(),
		Build: feature.Build{Version: Version, ZooKeeper: CompatVersion, Commit: Commit(), Text: VersionText(), Module: BuildModule()},
	}
}

// startRole spawns downstream first: the listener that fills the pipeline, then the role that builds it.
func (s *Server) startRole() (err error) {
	root := s.runtime.System.Root
	c := s.config.Client
	limits := connection.ListenerOptions{PerHost: c.MaxPerIP, Total: c.MaxTotal, Sessionless: c.MaxSessionless}
	if s.config.Admin.OnClientPort {
		limits.Operator = &connection.OperatorHandler{Serve: s.admin.ServeClientPort()}
	}
	if s.listener, err = root.SpawnNamed(connection.NewListener(s.runtime, s.client, limits), "listener"); err != nil {
		return err
	}
	props := connection.NewListener(s.runtime, &s.inside, connection.ListenerOptions{})
	if s.loopbackListener, err = root.SpawnNamed(props, "insiders"); err != nil {
		return err
	}
	if s.asMember() {
		return s.startPeer()
	}
	return s.startStandalone()
}

func (s *Server) startStandalone() (err error) {
	if err := s.store.Synced(); err != nil { // there is nobody else to copy anything from
		return err
	}
	if err := s.monitorStandaloneDisk(); err != nil {
		return err
	}
	root := s.runtime.System.Root
	var once sync.Once
	role := actors.Standalone{
		Options: &s.options, Auth: s.env.Auth, Store: s.store, Listeners: []*actor.PID{s.listener, s.loopbackListener}, Commands: s.commands,
		Progress: s.recoveryProgress,
		Ready:    func() { once.Do(func() { close(s.ready) }) },
		Failed:   s.fatal,
	}
	if s.role, err = root.SpawnNamed(actors.NewStandalone(s.runtime, role, &s.view), actors.StandaloneName()); err != nil {
		return err
	}
	select {
	case <-s.ready:
		return nil
	case err := <-s.failed:
		s.failed <- err
		return err
	}
}

// fatal notes the first error that the server can't go on after.
func (s *Server) fatal(err error) {
	s.log.Error().Err(err).Msg("fatal error; the server cannot continue")
	select {
	case s.failed <- err:
	default:
	}
}

// Failed delivers the error that ends a running server: the disk failed, or an invariant broke. The process must
// end then without answering clients any more; the next start finds out what is on disk.
func (s *Server) Failed() <-chan error { return s.failed }

// ClientAddress is where clients connect to: host:port. It is the port for TLS if there is no other.
func (s *Server) ClientAddress() string { return s.client.Addr() }

// AdminAddress is where the commands answer over HTTP, "" when that is off.
func (s *Server) AdminAddress() string {
	if s.admin == nil {
		return ""
	}
	return s.admin.Address()
}
