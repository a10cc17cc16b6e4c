package status

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/command"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/feature"
	"github.com/troupekeeper/troupe/server/internal/periodic"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/recovery"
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

// Collector gathers the Facts of one server and of its ensemble. It is safe for concurrent use.
type Collector struct {
	env     *command.Environment
	metrics func() []byte // returns all metrics in Prometheus format; may be nil
	admin   atomic.Value  // the admin port's address, as a string
	task    *periodic.Task
	rounds  int       // rounds so far; only the periodic task uses rounds and stored
	stored  shortfall // the value on disk

	monitor     stageMonitor
	monitorTask *periodic.Task // nil on a standalone server
	inferred    sync.Map       // *inferredStages by server id

	recorder     recorder
	actorSamples actorSamples

	mu        sync.Mutex
	load      *load
	course    Course
	trail     trail
	disks     []disk
	zxid      messages.Zxid // the last zxid seen in the tree
	follow    followTrail
	shortfall shortfall
}

// disk is a directory whose free space is monitored.
type disk struct {
	Disk
	free  func() (int64, error)
	trend trend
}

// Start monitors a server until Close, and handles status calls from other members. metrics returns all metrics in Prometheus format
// and may be nil.
func Start(env *command.Environment, metrics func() []byte) *Collector {
	c := &Collector{env: env, metrics: metrics, course: newCourse()}
	c.recorder.log.run = rand.Uint64()
	c.record(record{Event: &event{Kind: eventStart, Subject: c.self(), Text: serverName(c.self()) + " started, release " + env.Build.Version}})
	c.loadShortfall()
	c.admin.Store("")
	c.load = newLoad(env.Runtime.Metrics, env.Runtime.Clock.MonoUs())
	data := env.Config.Data
	c.disks = []disk{{Disk: Disk{Holds: "data", Path: absolute(data.LogDir)}, free: env.DiskFree}}
	if env.SnapshotFree != nil {
		c.disks[0].Holds = "log"
		c.disks = append(c.disks, disk{Disk: Disk{Holds: "snapshots", Path: absolute(data.Dir)}, free: env.SnapshotFree})
	}
	if env.Members != nil {
		env.Members.Handle(callFacts, func(ctx context.Context, r *members.Request, answer io.Writer) error {
			f := factsResponse{c.Facts(ctx), feature.FindingsOf(&env.Features)}
			if f.Following != nil && f.Following.Reason != "" && !r.FromMember(ctx) { // the reason may name a node
				f.Following.Reason = "see that server's log"
			}
			if len(f.Findings) > 0 && !r.FromMember(ctx) {
				for i := range f.Findings {
					f.Findings[i].Text, f.Findings[i].Next = "it has the finding "+f.Findings[i].Code, watchCommand
				}
			}
			return json.NewEncoder(answer).Encode(f)
		})
		env.Members.Handle(callBundle, func(ctx context.Context, _ *members.Request, answer io.Writer) error {
			return c.writePart(ctx, answer)
		})
		env.Members.Handle(callStages, c.serveStages)
		env.Members.Handle(callRecords, c.serveRecords)
		env.Members.Handle(callWarnings, c.serveWarnings)
		env.Members.Handle(callSlowWrites, c.serveSlowWrites)
		env.Members.Handle(callActors, c.serveActors)
		c.registerCourseCall()
	}
	c.task = periodic.Start(env.Runtime, periodic.Options{Name: "status-collector", Interval: sampleInterval, Immediately: true, Run: c.round})
	if env.Members != nil && env.Board != nil {
		c.monitorTask = periodic.Start(env.Runtime, periodic.Options{Name: "stages-monitor", Interval: sampleInterval, Run: c.monitorStages})
		c.recorder.copyTask = periodic.Start(env.Runtime, periodic.Options{Name: "chart-copier", Interval: sampleInterval, Run: c.copyRecords})
	}
	return c
}

// absolute returns the absolute form of a path, or the path itself if that fails.
func absolute(path string) string {
	if full, err := filepath.Abs(path); err == nil {
		return full
	}
	return path
}

// SetAdmin records the address of the server's admin port.
func (c *Collector) SetAdmin(address string) { c.admin.Store(address) }

// Close stops the monitoring.
func (c *Collector) Close() {
	c.task.Stop()
	c.recorder.copyTask.Stop()
	if c.monitorTask != nil {
		c.monitorTask.Stop()
	}
	c.saveShortfall()
}

// round takes the periodic measurements.
func (c *Collector) round(context.Context) {
	n := c.rounds
	c.rounds++
	c.sample()
	c.countVoters()
	c.saveShortfall()
	c.recordChanges()
	if n == 1 { // the charts do not stay empty for a whole interval
		c.recordSample()
	}
	if n%int(loadInterval/sampleInterval) != 0 {
		return
	}
	if n > 0 {
		c.recordSample()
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
	}
}

func (c *Collector) sampleDisks() {
	minute := c.env.Runtime.Clock.MonoUs() / time.Minute.Microseconds()
	for i := range c.disks {
		if free, err := c.disks[i].free(); err == nil {
			c.addToTrend(&c.disks[i].trend, minute, free)
		}
	}
}

func (c *Collector) addToTrend(t *trend, minute, free int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t.sample(minute, free)
}

// Facts returns this server's Facts. It returns within about a second, even if the pipeline hangs.
func (c *Collector) Facts(ctx context.Context) *Facts {
	c.sample()
	env, clock := c.env, c.env.Runtime.Clock
	host, _ := os.Hostname()
	tree := env.Tree()
	f := &Facts{
		Host: host, ClientAddress: env.ClientAddress(), AdminAddress: c.admin.Load().(string), Release: env.Build.Version,
		Commit: env.Build.Commit, Version: env.Build.Text, Build: env.Build.Module,
		UptimeSeconds: int64(env.Uptime().Seconds()), State: State(env.State()), Serving: env.View() != nil, Responsive: true,
		Learners: []Learner{}, Znodes: tree.Nodes, DataBytes: tree.Bytes, Ephemerals: tree.Ephemerals, Sessions: tree.Sessions,
		Connections: int64(env.Runtime.Conns.Len()), OutstandingRequests: max(env.Runtime.Outstanding(), 0),
		MemoryBytes: memoryBytes(), Certificates: []Certificate{},
	}
	f.LogFull = env.Runtime.Metrics.DiskFull.Load()
	f.TreeMemory = &TreeMemory{UsedBytes: tree.Memory, LimitBytes: tree.Limit.Bytes, LimitMember: tree.Limit.Member}
	f.Stages, _ = c.stages()
	c.identity(f)
	if env.SecureAddress != nil {
		f.SecureClientAddress = env.SecureAddress()
	}
	f.StateSeconds = f.UptimeSeconds
	f.FilesOpen, f.FilesAllowed = command.OpenFiles()
	if f.Serving {
		f.Watches = c.watches(ctx)
		f.Responsive = f.Watches != nil
	}
	for _, e := range env.Certificates.Expires() {
		f.Certificates = append(f.Certificates, Certificate{UsedFor: e.Use, Kind: kindOf(e.What), File: e.File, Ends: e.Ends.UTC()})
	}
	if env.LastBackup != nil {
		f.Backup.Configured, f.Backup.EverySeconds = true, int64(backupInterval(env.Config.Backup)/time.Second)
		if env.BackupFailures != nil {
			f.Backup.Failures = env.BackupFailures()
		}
		if at, ok := env.LastBackup(); ok {
			at = at.UTC()
			f.Backup.LastGood = &at
		}
	}
	c.measured(f)
	f.Keeper = c.keeper()
	if s, ok := env.Ensemble(); ok {
		now := clock.MonoUs()
		f.ID, f.Phase, f.Leader, f.Epoch = env.Members.Self(), s.Phase.String(), s.Leader, s.Epoch
		f.StateSeconds, f.Membership = (now-s.SinceUs)/1e6, s.Members.String()
		c.mu.Lock()
		f.Following = c.follow.following(now, s.Following)
		c.mu.Unlock()
		if s.State == messages.Leading {
			c.mu.Lock()
			f.Learners = c.trail.all(now, c.zxid, s.Learners)
			c.mu.Unlock()
		}
	}
	return f
}

// identity adds the server's ensemble id and its conflicts with other servers.
func (c *Collector) identity(f *Facts) {
	f.EnsembleID, f.Refusals, f.SecondLeaders = idText(c.env.EnsembleID()), []Refusal{}, []recovery.SecondLeader{}
	s, ok := c.env.Ensemble()
	if !ok {
		return
	}
	f.ExpectedVoters, f.ReconfigDisabled = c.ExpectedVoters(), !c.env.Config.Ensemble.ReconfigEnabled
	f.AwaitsBootstrap = c.env.Config.Join.BootstrapExpect > 0 && s.Ensemble == 0 && s.Candidacy != nil && s.Candidacy.Current == 0
	if s.Excluded != nil {
		f.Excluded = &Exclusion{Kind: string(s.Excluded.Kind), Reason: s.Excluded.Reason}
	}
	for _, r := range c.env.Refusals() {
		f.Refusals = append(f.Refusals, Refusal{Server: r.Server, EnsembleID: idText(r.Ensemble), Reason: r.Reason})
	}
	f.SecondLeaders = append(f.SecondLeaders, c.env.Recovery.SecondLeaders()...)
}

func idText(id messages.EnsembleID) string {
	if id == 0 {
		return ""
	}
	return id.String()
}

// measured adds the monitored values: zxid, load and disks.
func (c *Collector) measured(f *Facts) {
	snapshots, logs := c.env.Sizes()
	c.mu.Lock()
	defer c.mu.Unlock()
	f.Zxid = c.zxid.String()
	f.Load = c.load.last(c.env.Runtime.Clock.MonoUs())
	for i := range c.disks {
		d := &c.disks[i]
		one := d.Disk
		switch one.Holds {
		case "data":
			one.UsedBytes = snapshots + logs
		case "log":
			one.UsedBytes = logs
		default:
			one.UsedBytes = snapshots
		}
		free, err := d.free()
		if err != nil {
			continue
		}
		one.FreeBytes = free
		one.HistorySeconds = d.trend.history() * 60
		if growth, known := d.trend.growth(); known {
			one.GrowthBytesPerHour = &growth
			if growth > 0 {
				hours := float64(free) / float64(growth)
				one.FullInHours = &hours
			}
		}
		f.Disks = append(f.Disks, one)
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

func kindOf(what error) string {
	switch {
	case errors.Is(what, tlsconfig.ErrTrust):
		return Trust
	case errors.Is(what, tlsconfig.ErrCRL):
		return Revocations
	}
	return Key
}

// memoryBytes returns the memory that the process holds from the operating system.
func memoryBytes() int64 {
	s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(s)
	return int64(s[0].Value.Uint64() - s[1].Value.Uint64())
}

// Report queries all members and assesses their responses. See also Redact.
func (c *Collector) Report(ctx context.Context) *Report { return c.report(ctx, true) }

// report implements Report. See gather for inspect.
func (c *Collector) report(ctx context.Context, inspect bool) *Report {
	q := Question{Now: time.UnixMilli(c.env.Runtime.Clock.WallMs()).UTC()}
	if s, ok := c.env.Ensemble(); ok {
		q.Asked, q.Members = c.env.Members.Self(), s.Members
		if s.Alone {
			q.Members = messages.Membership{} // a standalone server has no id and no quorum address
		} else if len(q.Members.Members) == 0 {
			q.Members = c.env.Config.Ensemble.Membership
		}
	}
	r := Assess(q, c.gather(ctx, c.env.Members.IDs(), inspect))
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
