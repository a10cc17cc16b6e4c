package server

import (
	"context"
	"time"

	"github.com/troupekeeper/troupe/actors/engine/timeline"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/server/admin"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/feature/console"
	"github.com/troupekeeper/troupe/server/feature/extensions"
	"github.com/troupekeeper/troupe/server/feature/join"
	"github.com/troupekeeper/troupe/server/feature/limits"
	"github.com/troupekeeper/troupe/server/feature/loglevel"
	"github.com/troupekeeper/troupe/server/feature/memory"
	"github.com/troupekeeper/troupe/server/feature/monitor"
	"github.com/troupekeeper/troupe/server/feature/prefer"
	"github.com/troupekeeper/troupe/server/feature/probes"
	"github.com/troupekeeper/troupe/server/feature/rebalance"
	"github.com/troupekeeper/troupe/server/feature/recovery"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/feature/takeover"
	"github.com/troupekeeper/troupe/server/feature/trace"
	"github.com/troupekeeper/troupe/server/feature/users"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// startFeatures is the list of the server's features, in the order of their start. They stop in reverse order, even if a later one fails to
// start.
//
// All features start after the data directory and the actor system, and before the listeners and the role actor. Every handler of a call
// is therefore registered before a member can call it, and probes work during a long recovery. All features stop while the server still
// serves, so a task can finish its request.
func (s *Server) startFeatures(env *feature.Env) error {
	keys, err := encryption.Load(s.config.Backup.KeyFile)
	if err != nil {
		return s.config.Wrong("backup.keyFile", err.Error())
	}
	initialUsers, err := users.ReadInitial(s.config)
	if err != nil {
		return err
	}

	s.atStop(s.closeCalls) // the features below call other members until they have stopped
	memoryLimits := memory.New(env, &s.options)
	s.add(memoryLimits.Start())
	recoveries := recovery.New(env)
	s.add(recoveries.Start())
	s.backups = backup.New(env, keys)
	s.add(s.backups.Start())
	s.add(backup.WatchKeys(env, keys))
	schedule, err := s.backups.StartSchedule()
	if err != nil {
		return err
	}
	s.add(schedule)
	s.clients = clients.New(env, s.options.LocalSessions)
	s.add(s.clients.Start())
	s.restores = restore.New(env, s.backups, s.clients, initialUsers)
	s.add(s.restores.Start())
	s.add(users.Start(env, initialUsers, s.clients))
	s.add(limits.Start(env))
	s.add(limits.StartQuotas(env))
	s.add(extensions.StartConsumers(env))
	s.add(extensions.StartCodecs(env))
	s.add(monitor.StartRepairs(env))
	s.add(monitor.StartJobs(env))
	s.add(monitor.StartCertificates(env, &s.certificates))
	s.add(monitor.StartPauses(env))
	s.add(loglevel.Start(env))
	s.add(rebalance.Start(env))
	s.add(join.StartRoute(env))
	// Add a new feature here.
	prober := probes.New(env, s.controls())
	s.add(prober.Start())
	s.add(takeover.Start(env, s.TakeOver))
	s.add(monitor.StartSymptoms(env, s.restores.Started))
	report := status.New(env, s.statusSources(memoryLimits, recoveries))
	s.add(report.Start())

	// The admin server finishes its requests before the features above stop, and after those below have closed their endless streams.
	s.admin = admin.New(s.commandEnvironment(memoryLimits, recoveries, prober, report), &s.features)
	s.atStop(s.admin.Close)
	s.add(console.Start(env, report, s.clients, s.inside.ConnectWatcher, s.o.Manual))
	s.add(extensions.StartFeed(s.feed))
	s.add(trace.Start(env))
	if err := s.admin.Open(); err != nil { // serves the routes and metrics of all features above
		return err
	}

	s.atStop(s.transferLeadership) // precedes the closing of any port, so that the others need not wait for a timeout
	// A member leaves the ensemble first, while it still votes and its leader can commit the change.
	if err := s.startMembership(report); err != nil {
		return err
	}
	s.atStop(s.stopServices)   // while this server still has its role, so that a service can finish its writes
	s.atStop(s.audit.Stopping) // records the request to stop even if a later step hangs
	return nil
}

func (s *Server) add(p feature.Parts) {
	if s.o.beforeFeature != nil {
		s.o.beforeFeature(s.env, &s.features, &p)
	}
	s.features.Add(p)
}

// atStop adds a feature that only calls stop when the server stops.
func (s *Server) atStop(stop func()) { s.add(feature.Parts{Stop: stop}) }

// closeCalls cancels the calls that this server is handling and closes its connections for calls.
func (s *Server) closeCalls() {
	s.members.Close()
	s.stopActor(s.calls)
}

func (s *Server) uptime() time.Duration { return time.Since(s.started) }

func (s *Server) controls() probes.Controls {
	c := probes.Controls{RecoveryUs: s.recoveryUs.Load, MoveLeader: s.moveLeader, CheckRestart: s.checkRestart}
	if s.restart != nil {
		c.Restart = s.restart.Ask
	}
	return c
}

func (s *Server) statusSources(memoryLimits *memory.Monitor, recoveries *recovery.Service) status.Sources {
	return status.Sources{
		Memory: memoryLimits, Recovery: recoveries, Backups: s.backups, Findings: s.features.Findings, ChangedFiles: s.watchFiles(),
		// Only a request calls these two, so the admin server exists by then.
		Metrics:      func() []byte { return s.admin.MetricsText() },
		SlowWrites:   func(by access.Caller) ([]byte, error) { return s.admin.SlowWrites(by) },
		Certificates: &s.certificates, Keeper: s.options.Keeper, Uptime: s.uptime,
		AdminAddress: s.AdminAddress, SecureAddress: s.SecureClientAddress, RecentLog: s.o.RecentLog, RecentWarnings: s.o.warningSource(),
	}
}

// watchFiles returns a function that names the files which only a restart would apply.
func (s *Server) watchFiles() func() []string {
	changed := s.config.WatchFiles()
	return func() []string {
		if s.restart.Outdated() {
			return append(changed(), "its binary")
		}
		return changed()
	}
}

// commandEnvironment returns what the four-letter words, the admin commands and the metrics see of this server.
func (s *Server) commandEnvironment(
	memoryLimits *memory.Monitor, recoveries *recovery.Service, prober *probes.Prober, report *status.Collector,
) *words.Environment {
	return &words.Environment{
		Env: *s.env, Zone: time.Local, Uptime: s.uptime, Sizes: s.store.Sizes, LastSnap: s.store.LastSnapshot,
		DiskFree:      func() (int64, error) { return s.o.FS.Free(s.config.Data.LogDir) },
		SecureAddress: s.SecureClientAddress, TLSHandshakes: s.client.handshakes.Running, Certificates: &s.certificates,
		Keeper: s.options.Keeper, KeeperFlags: s.options.KeeperFlags, MoveLeader: s.moveLeader,

		MemoryLimit: memoryLimits.LowestBytes, ExpectedVoters: report.ExpectedVoters, StageDifferences: report.StageDifferences,
		SecondLeaders: func() int { return len(recoveries.SecondLeaders()) },
		StageHolds:    func() []timeline.Hold { return trace.Holds(s.env) },
		HoldLeader: func(ctx context.Context, leader messages.ServerID) {
			prefer.HoldLeader(ctx, s.env, leader, prefer.AfterMove)
		},
		LeaderZxid: prober.LeaderZxid, RequestLeadership: prober.RequestLeadership,
		Snapshot: s.backups.Snapshot, Restore: s.restores.Command, StoredRootACL: s.backups.StoredRootACL,
	}
}

func (s *Server) startMembership(report *status.Collector) error {
	if !s.asMember() {
		return nil
	}
	process, err := s.process()
	if err != nil {
		return err
	}
	member := join.Server{Process: process, Own: s.ownMember, Shrunk: report.VotersRemoved, BeforeLeave: s.closeStageSessions}
	p, err := join.Start(s.env, member)
	s.add(p)
	return err
}
