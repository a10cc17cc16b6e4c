package monitor

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/feature"
)

const (
	repairShown     = 24 * time.Hour
	truncationShown = 10 * time.Minute
	// The status is degraded after recurringRepairs repairs within recurringWindow.
	recurringRepairs = 10
	recurringWindow  = time.Hour
	// maxEntries limits the entries of each kind.
	maxEntries = 16
)

// journal is the part of the store that the reporter reads.
type journal interface {
	Repairs() (recent []persistence.Repair, total int64)
	Damage() (problems []string, failure error)
	Obstacle() error
	UnconfirmedLosses() (files []string)
	StoredID() (id int, ok bool)
}

// reporter adds the time to the store's repairs. It is safe for concurrent use.
type reporter struct {
	store journal
	now   func() time.Duration // monotonic
	id    *int                 // of this member; nil for a standalone server

	mu                   sync.Mutex
	seen                 int64
	repairs, truncations entries
}

type entries struct {
	recent []entry
	total  int64
}

type entry struct {
	persistence.Repair
	at time.Duration
}

// StartRepairs starts the verification, and reports the store's repairs.
func StartRepairs(env *feature.Env) feature.Parts {
	clock, rate := env.Runtime.Clock, env.Config.Data.VerifyRate
	r := &reporter{store: env.Store, now: func() time.Duration { return time.Duration(clock.MonoUs()) * time.Microsecond }}
	if e := env.Config.Ensemble; e.HasID && e.Distributed() {
		r.id = &e.MyID
	}
	var verified, lastPassMs atomic.Int64
	task := feature.StartTask(env.Runtime, feature.TaskOptions{Name: "verifier", Interval: time.Second, Run: func(context.Context) {
		r.update()
		if env.Runtime.DiskStall().Stalled {
			return
		}
		env.Store.Maintain(clock.MonoUs())
		if rate == 0 || withoutLog(env) {
			return
		}
		n, complete := env.Store.Verify(clock.MonoUs(), rate)
		verified.Add(n)
		if complete {
			lastPassMs.Store(clock.WallMs())
		}
	}})
	counter := func(name, text string, value func() int64) prometheus.Collector {
		o := prometheus.CounterOpts{Namespace: feature.Namespace, Name: name, Help: text}
		return prometheus.NewCounterFunc(o, func() float64 { return float64(value()) })
	}
	gauge := func(name, text string, value func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: feature.Namespace, Name: name, Help: text}, value)
	}
	return feature.Parts{Stop: task.Stop, Findings: r.findings, Metrics: []prometheus.Collector{
		counter("repairs_total", "Repairs of damaged or missing files in the data directory.", func() int64 {
			repairs, _ := r.update()
			return repairs.total
		}),
		counter("log_truncations_total", "Times that a leader's history replaced the end of this server's log.", func() int64 {
			_, truncations := r.update()
			return truncations.total
		}),
		gauge("damaged_files", "Damaged files that this running server has found and not repaired yet.", func() float64 {
			problems, _ := env.Store.Damage()
			return float64(len(problems))
		}),
		counter("verified_bytes_total", "Bytes of snapshots and log that the background verification has checked.", verified.Load),
		gauge("verify_last_pass_timestamp_seconds", "Unix time at which the background verification last completed a pass, or 0.",
			func() float64 { return float64(lastPassMs.Load()) / 1000 }),
	}}
}

// withoutLog reports whether this server is an observer that writes no snapshots, and therefore cannot repair any.
func withoutLog(env *feature.Env) bool {
	return !env.Config.Ensemble.SyncEnabled && env.Board != nil && env.Board.Status().State == messages.Observing
}

// update records the store's new entries and returns all of them.
func (r *reporter) update() (repairs, truncations entries) {
	r.mu.Lock()
	defer r.mu.Unlock()
	recent, total := r.store.Repairs()
	for _, repair := range recent[max(len(recent)-int(total-r.seen), 0):] {
		list := &r.repairs
		if repair.Routine {
			list = &r.truncations
		}
		list.recent = append(list.recent[max(len(list.recent)-maxEntries+1, 0):], entry{repair, r.now()})
		list.total++
	}
	r.seen = total
	return r.repairs, r.truncations
}

// within returns the entries that are younger than an age.
func (e entries) within(age, now time.Duration) []entry {
	return slices.DeleteFunc(slices.Clone(e.recent), func(e entry) bool { return now-e.at >= age })
}

func (r *reporter) findings() (all []feature.Finding) {
	add := func(code string, degraded bool, s string) {
		all = append(all, feature.Finding{Code: code, Degraded: degraded, Text: text.Printable(s)})
	}
	for _, file := range r.store.UnconfirmedLosses() {
		all = append(all, lossFinding(file))
	}
	if problems, failure := r.store.Damage(); len(problems) > 0 {
		text := problems[0] + "; the repair is pending"
		if failure != nil {
			text = problems[0] + "; the repair has failed and will be retried: " + failure.Error()
		}
		add("files_damaged", true, text)
	}
	if err := r.store.Obstacle(); err != nil {
		add("files_inaccessible", true, "it cannot access its files, so it could not take part in an election or restart: "+err.Error())
	}
	if id, ok := r.store.StoredID(); ok && r.id != nil && id != *r.id {
		add("id_changed", true, fmt.Sprintf("the file myid contains %d, but this server runs as %d; correct the file before the next start",
			id, *r.id))
	}
	repairs, truncations := r.update()
	now := r.now()
	if n := len(repairs.within(recurringWindow, now)); n >= recurringRepairs {
		add("damage_recurs", true, fmt.Sprintf("files were repaired %d times within an hour, so the disk may be failing", n))
	}
	for _, e := range repairs.within(repairShown, now) {
		add("files_repaired", false, e.text())
	}
	for _, e := range truncations.within(truncationShown, now) {
		add("log_truncated", false, e.text())
	}
	return all
}

// lossFinding returns the finding for the file that marks a loss. Its command works in any directory of the server's machine.
func lossFinding(file string) feature.Finding {
	if absolute, err := filepath.Abs(file); err == nil {
		file = absolute
	}
	file = text.Printable(text.ShellWord(file))
	return feature.Finding{
		Code: "writes_lost", Degraded: true, Next: "rm " + file,
		Text: "it has lost acknowledged writes, because its disk has failed or its files were copied while it was running: check the disk " +
			"and the applications' data. To confirm the loss, remove " + file + " on its machine",
	}
}

func (e entry) text() string {
	if e.Kept == "" {
		return e.Problem + "; " + e.Action
	}
	return e.Problem + "; " + e.Action + "; see " + e.Kept
}
