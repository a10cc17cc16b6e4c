package status

import (
	"context"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/metrics"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/feature/memory"
	"github.com/troupekeeper/troupe/server/feature/recovery"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	// sampleInterval is the time between samples of fast-changing values. Rates and latencies are measured over a window of between
	// loadInterval and 2*loadInterval.
	sampleInterval, loadInterval = time.Second, 10 * time.Second
	// callTimeout is how long the members may take to return their Facts. It is short because a user is waiting.
	callTimeout = 2 * time.Second
	// pipelineTimeout is how long a member waits for its own pipeline while it collects its Facts. It counts toward callTimeout.
	pipelineTimeout = time.Second
)

// callFacts is the name of the call that returns a member's Facts.
const callFacts = "status"

// Sources are the parts of a server that the status describes, besides its feature.Env.
type Sources struct {
	Memory   *memory.Monitor
	Recovery *recovery.Service
	Backups  *backup.Service
	Findings func() []feature.Finding // of all features
	Metrics  func() []byte            // returns all metrics in Prometheus format
	// ChangedFiles names the files that differ from those that the server has started with. It may block.
	ChangedFiles func() []string
	// SlowWrites runs the admin command slow_writes.
	SlowWrites func(access.Caller) ([]byte, error)

	Certificates   *tlsconfig.Uses
	Keeper         *stage.Keeper
	Uptime         func() time.Duration
	AdminAddress   func() string // returns "" if there is no such port
	SecureAddress  func() string // likewise
	RecentLog      func() []byte // returns the latest lines of the log; nil if they are not kept
	RecentWarnings func() []byte // returns log lines in JSON that include the latest warnings; nil if none are kept
}

// Collector gathers the Facts of one server and of its ensemble. It is safe for concurrent use.
type Collector struct {
	env     *feature.Env
	from    Sources
	bundles feature.Slots
	task    *feature.Task
	rounds  int       // rounds so far; only the periodic task uses rounds and stored
	stored  shortfall // the value on disk

	monitor     stageMonitor
	monitorTask *feature.Task // nil on a standalone server
	watchTask   *feature.Task

	recorder     recorder
	actorSamples actorSamples
	files        bounded[fileFacts]
	posture      bounded[*Security]
	shared       map[string]string // the settings that all members should share

	mu        sync.Mutex
	load      *load
	course    Course
	trail     trail
	disks     []disk
	zxid      messages.Zxid // the last zxid seen in the tree
	follow    followTrail
	shortfall shortfall
	voters    int // at the last count
}

// New creates a server's Collector and registers its handlers for calls from other members.
func New(env *feature.Env, from Sources) *Collector {
	c := &Collector{env: env, from: from, bundles: feature.NewSlots("support bundles", 1), course: newCourse()}
	c.shared = env.Config.SharedSettings()
	c.recorder.log.run, c.recorder.totals = rand.Uint64(), c.readTotals()
	self := env.Members.Self()
	c.record(record{Event: &event{Kind: eventStart, Subject: self, Text: serverName(self) + " started, release " + env.Build.Version}})
	c.loadShortfall()
	c.shortfall.configure(c.env.Config.Join.BootstrapExpect)
	c.warnOpen()
	c.load = newLoad(env.Runtime.Metrics, env.Runtime.Clock.MonoUs())
	data := env.Config.Data
	if data.Dir == data.LogDir {
		c.disks = []disk{c.newDisk("data", data.LogDir)}
	} else {
		c.disks = []disk{c.newDisk("log", data.LogDir), c.newDisk("snapshots", data.Dir)}
	}
	env.Members.Handle(callFacts, c.serveFacts)
	env.Members.Handle(callBundle, func(ctx context.Context, _ *members.Request, answer io.Writer) error {
		return c.writePart(ctx, answer)
	})
	env.Members.Handle(callStages, c.serveStages)
	env.Members.Handle(callSecurity, c.serveSecurity)
	members.HandleJSON(env.Members, callRecords, c.serveRecords)
	env.Members.Handle(callStopping, c.serveStopping)
	env.Members.Handle(callWarnings, c.serveWarnings)
	env.Members.Handle(callSlowWrites, c.serveSlowWrites)
	members.HandleJSON(env.Members, callActors, func(ctx context.Context, _ struct{}) (*Actors, error) { return c.actors(ctx, anyAge) })
	c.registerCourseCall()
	return c
}

// Start adds the routes and starts the monitoring.
func (c *Collector) Start() feature.Parts {
	env := c.env
	c.task = feature.StartTask(env.Runtime, feature.TaskOptions{
		Name: "status-collector", Interval: sampleInterval, Immediately: true, Run: c.round,
	})
	watch := &pipelineWatch{rt: env.Runtime}
	c.watchTask = feature.StartTask(env.Runtime, feature.TaskOptions{Name: "pipeline-watch", Interval: sampleInterval, Run: watch.round})
	if env.Board != nil {
		c.monitorTask = feature.StartTask(env.Runtime, feature.TaskOptions{
			Name: "stages-monitor", Interval: sampleInterval, Run: c.monitorStages,
		})
		c.recorder.copyTask = feature.StartTask(env.Runtime, feature.TaskOptions{
			Name: "chart-copier", Interval: sampleInterval, Run: c.copyRecords,
		})
	}
	return feature.Parts{Stop: c.stop, Routes: []feature.Route{
		env.Handle(getStatus, feature.Rule{Need: access.Viewer, Summary: true}, c.statusRoute),
		env.Handle(GetActors, feature.Rule{Need: access.Viewer}, c.actorsRoute),
		env.HandleRaw(getBundle, feature.Rule{Need: access.Operator, SameOrigin: true}, c.bundleRoute),
	}}
}

// absolute returns the absolute form of a path, or the path itself if that fails.
func absolute(path string) string {
	if full, err := filepath.Abs(path); err == nil {
		return full
	}
	return path
}

func (c *Collector) stop() {
	c.task.Stop()
	c.watchTask.Stop()
	c.recorder.copyTask.Stop()
	c.monitorTask.Stop()
	c.saveShortfall()
	c.announceStop()
}

// round takes the periodic measurements.
func (c *Collector) round(ctx context.Context) {
	n := c.rounds
	c.rounds++
	c.sample()
	c.countVoters()
	c.saveShortfall()
	c.recordChanges()
	if n == 1 { // the charts do not stay empty for a whole interval
		c.recordSample(ctx)
	}
	if n%int(loadInterval/sampleInterval) != 0 {
		return
	}
	if n > 0 {
		c.recordSample(ctx)
		c.markLoad()
	}
	c.sampleDisks()
}

func (c *Collector) markLoad() {
	now := c.env.Runtime.Clock.MonoUs()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.course.add(c.load.since(c.load.marks[1], now))
	c.load.mark(now)
}

// sample records the last zxid and the replication progress.
func (c *Collector) sample() {
	s, _ := c.env.Ensemble()
	last := c.env.View().LastZxid()
	c.mu.Lock()
	defer c.mu.Unlock()
	if last != 0 {
		c.zxid = last
	}
	c.follow.sample(c.env.Runtime.Clock.MonoUs(), s.Following)
	if s.State == messages.Leading && last != 0 {
		c.trail.sample(c.env.Runtime.Clock.MonoUs(), s.SinceUs, last, s.Learners)
		c.trail.commitWait(c.env.Runtime.Clock.MonoUs(), s.LeaderStatus)
	}
}

// Facts returns this server's Facts. It returns within about a second, even if the pipeline or the disk hangs.
func (c *Collector) Facts(ctx context.Context) *Facts {
	env := c.env
	readFiles, readSecurity := c.files.start(c.readFiles), c.posture.start(c.readSecurity)
	var watches *int64
	view := env.View()
	if view != nil {
		watches = c.watches(ctx)
	}
	files, security := readFiles(), readSecurity()
	c.sample()
	f := CoreFacts(env) // after the waits, so that it is current
	f.Watches, f.Responsive = watches, watches != nil || view == nil || view != env.View()
	f.Disks, f.Certificates = slices.Clone(files.disks), append([]Certificate{}, files.certificates...)
	f.findings = files.findings
	if f.Outage != nil {
		f.Outage.Reason = access.WithoutCause(f.Outage.Reason)
	}
	f.Host, _ = os.Hostname()
	f.ClientAddress = env.ClientAddress()
	f.AdminAddress = c.from.AdminAddress()
	f.SecureClientAddress = c.from.SecureAddress()
	f.Release, f.Commit, f.Version, f.Build = env.Build.Version, env.Build.Commit, env.Build.Text, env.Build.Module
	f.UptimeSeconds = int64(c.from.Uptime().Seconds())
	f.MemoryBytes = memoryBytes()
	f.Totals = c.totals()
	f.LongestPauseMs = env.Runtime.Metrics.LongestPauseMs.Load()
	f.FilesOpen, f.FilesAllowed = feature.OpenFiles()
	tree := env.Tree()
	f.Znodes, f.DataBytes, f.Ephemerals, f.Sessions = tree.Nodes, tree.Bytes, tree.Ephemerals, tree.Sessions
	limit := c.from.Memory.Lowest()
	if f.Znodes == 0 { // the server has no tree
		limit = memory.Limit{}
	}
	f.TreeMemory = &TreeMemory{UsedBytes: tree.Memory, LimitBytes: limit.Bytes, LimitMember: limit.Member}
	f.Connections, f.OutstandingRequests = int64(env.Runtime.Conns.Len()), max(env.Runtime.Outstanding(), 0)
	f.PurgeOff = env.Config.Purge.Interval <= 0
	f.Stages, _ = c.stages()
	f.Keeper, f.Backup, f.Security = c.keeper(), c.backup(), security
	f.BackupKeys = c.from.Backups.Keys.IDs()
	if _, member := env.Ensemble(); member {
		f.ID, f.ExpectedVoters = env.Members.Self(), c.ExpectedVoters()
		f.SecondLeaders = append(f.SecondLeaders, c.from.Recovery.SecondLeaders()...)
	} else {
		f.StateSeconds = f.UptimeSeconds
	}
	c.measured(f)
	return f
}

func (c *Collector) totals() Totals {
	rt := c.env.Runtime
	t := Totals{StartedMs: rt.StartedMs, AtUs: rt.Clock.MonoUs(), Writes: rt.Metrics.Commits.Load()}
	t.Fsyncs = totalOf(&rt.Metrics.FsyncTime).count
	t.CPUUs, t.WrittenBytes = processUsage()
	return t
}

// backup returns the state of the scheduled backups.
func (c *Collector) backup() (b Backup) {
	schedule := c.from.Backups.Schedule
	if schedule == nil {
		return b
	}
	b = Backup{Configured: true, EverySeconds: int64(backupInterval(c.env.Config.Backup) / time.Second), Failures: schedule.Failures()}
	if at, ok := schedule.Last(); ok {
		b.LastGood = new(at.UTC())
	}
	return b
}

// measured adds the values that are monitored over time: zxid, load and lag.
func (c *Collector) measured(f *Facts) {
	s, member := c.env.Ensemble()
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.env.Runtime.Clock.MonoUs()
	f.Zxid, f.Load = c.zxid.String(), c.load.last(now)
	if member {
		f.Following = c.follow.following(now, s.Following)
	}
	if f.State != Leader || s.State != messages.Leading || c.trail.started != s.SinceUs {
		return
	}
	connected := f.Learners
	f.Learners, f.CommitWaitSeconds = c.trail.all(now, c.zxid, s.Learners), c.trail.commitWait(now, s.LeaderStatus)
	for _, l := range connected {
		if i := slices.IndexFunc(f.Learners, func(x Learner) bool { return x.ID == l.ID }); i >= 0 {
			f.Learners[i].Silent, f.Learners[i].DiskFull, f.Learners[i].Address = l.Silent, l.DiskFull, l.Address
			f.Learners[i].MemberList = l.MemberList
		}
	}
}

// watches gets the number of watches from the final stage, which all requests pass through. It returns nil if the stage does not reply.
func (c *Collector) watches(ctx context.Context) *int64 {
	ctx, cancel := context.WithTimeout(ctx, pipelineTimeout)
	defer cancel()
	found := make(chan *int64, 1)
	go func() {
		report, err := c.env.Watches(false)
		if err != nil {
			found <- nil
			return
		}
		n := report.All
		found <- &n
	}()
	select {
	case n := <-found:
		return n
	case <-ctx.Done():
		return nil
	}
}

// backupInterval returns the time between two scheduled backups.
func backupInterval(b config.Backup) time.Duration {
	const daily = 24 * time.Hour
	if s, err := b.Schedule(); err == nil && s.Interval > 0 {
		return s.Interval
	}
	return daily
}

// memoryBytes returns the memory that the process holds from the operating system.
func memoryBytes() int64 {
	s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(s)
	return int64(s[0].Value.Uint64() - s[1].Value.Uint64())
}

// Report queries all members and assesses their responses. See also Redact.
func (c *Collector) Report(ctx context.Context) *Report {
	q := Question{Now: time.UnixMilli(c.env.Runtime.Clock.WallMs()).UTC()}
	if s, ok := c.env.Ensemble(); ok {
		q.Asked, q.Members = c.env.Members.Self(), s.Members
		if s.Alone {
			q.Members = messages.Membership{} // a standalone server has no id and no quorum address
		} else if len(q.Members.Members) == 0 {
			q.Members = c.env.Config.Ensemble.Membership
		}
	}
	answers := c.gather(ctx, c.env.Members.IDs())
	c.addSecurity(ctx, answers)
	r := Assess(q, answers)
	r.Findings = append(r.Findings, c.outliers()...) // notes come last and do not change the verdict
	return r
}

// recentContact reports whether the election link to a member was up within recoverAfter.
func (c *Collector) recentContact(id messages.ServerID) bool {
	if c.env.Board == nil {
		return false
	}
	contact, ok := c.env.Board.Contact(id)
	return ok && (contact.Up || c.env.Runtime.Clock.WallMs()-contact.AtMs < recoverAfter.Milliseconds())
}

// FactsOf returns the Facts of one member.
func (c *Collector) FactsOf(ctx context.Context, id messages.ServerID) (*Facts, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return members.Ask[*Facts](ctx, c.env.Members, id, callFacts, nil)
}
