package sim

import (
	"math/rand/v2"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/feature/status"
)

// WithDoubts returns the options of a run in doubt mode. The argument faults is a comma-separated list of causes, or "" for all.
func WithDoubts(o Options, faults string) Options {
	o.tune = func(p *plan) {
		p.drawDoubts(rand.New(rand.NewPCG(o.Seed, 70)), strings.FieldsFunc(faults, func(r rune) bool { return r == ',' }))
	}
	return WithOperator(o)
}

func readAdvice(at *server) string {
	if report := statusAt(at); report != nil && report.Verdict == status.Down {
		return findingsOf(report)
	}
	return ""
}

// statusText returns the findings that a server reports, whatever the verdict.
func statusText(at *server) string {
	if report := statusAt(at); report != nil {
		return findingsOf(report)
	}
	return ""
}

// statusAt returns nil if the run has failed.
func statusAt(at *server) *status.Report {
	var report *status.Report
	q := &asking{deployment: &deployment{World: at.w}}
	q.report(at, func(r *status.Report) { report = r })
	at.w.await("the status is reported", time.Minute, func() bool { return report != nil })
	return report
}

func findingsOf(report *status.Report) string {
	var lines []string
	for _, f := range report.Findings {
		lines = append(lines, f.Text, f.Next)
	}
	return strings.Join(lines, "\n")
}

// Each check of doubt mode finds a bug, in a run that passes without the bug.
func TestPlantedBugsInDoubts(t *testing.T) {
	slowtest.Mark(t)
	for _, bug := range []struct {
		name, cause, property string
		plant                 func(*commands, *joining)
	}{
		{"a doubt is stored", "the log volume is mounted late", doubtEnds, beforeStart(storeDoubt)},
		{"recover ignores members in doubt", "a small file is damaged", betterCopyKept, ignoreDoubters},
		{"recover does not fence", "a small file is unreadable", "total order", omitFence},
		{"the end of the log is not recorded", "the last block is damaged", "monotony", beforeStart(forgetLogEnd)},
	} {
		t.Run(bug.name, func(t *testing.T) {
			for seed := uint64(1); seed <= 40; seed++ {
				o := WithDoubts(Options{Seed: seed}, bug.cause)
				bug.plant(o.commands, nil)
				draw, hasty := o.tune, o.commands.unfenced
				o.tune = func(p *plan) {
					draw(p)
					p.hasty = hasty
				}
				r := Run(o)
				if r.Property != bug.property {
					continue
				}
				t.Logf("seed %d: %s", seed, r.Reason)
				if r = Run(WithOperator(o)); r.Property != "" {
					t.Errorf("seed %d violates %s without the bug: %s", seed, r.Property, r.Reason)
				}
				return
			}
			t.Errorf("no seed violates %q", bug.property)
		})
	}
}

func storeDoubt(s *server, o *cluster.Options) {
	if _, err := s.disk.Stat(o.Store.Dir().LogDir); err != nil {
		s.w.must(disk.WriteFileAtomic(s.disk, path.Join(troupeDir, "unsynced"), nil))
	}
}

func ignoreDoubters(c *commands, _ *joining) {
	c.ignores = func(s *server) bool { return s.excludedAs(cluster.ExcludedDamaged) }
}

func forgetLogEnd(s *server, _ *cluster.Options) { s.takeAway(path.Join(troupeDir, "endOfLog")) }

func omitFence(c *commands, _ *joining) { c.unfenced = true }
