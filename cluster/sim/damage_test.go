package sim

import (
	"errors"
	"math/rand/v2"
	"path"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// WithDamage returns the options of a run in damage mode.
func WithDamage(o Options) Options {
	o.tune = func(p *plan) {
		p.drawDamage(rand.New(rand.NewPCG(o.Seed, 60)))
		p.drawDetection(rand.New(rand.NewPCG(o.Seed, 42)))
	}
	return o
}

// cutAndVote is the obvious but wrong repair: it truncates the log at the damage, and lets the member vote with the rest.
func cutAndVote(s *server) {
	_, err := persistence.Inspect(s.disk.CrashClone(nil), dataDir, "", func(string) {})
	damage, found := errors.AsType[*disk.DamageError](err)
	if !found {
		return
	}
	id, _ := persistence.ReadDatabaseID(s.disk, dataDir)
	if _, err := txnlog.Cut(s.disk, damage.File, damage.Offset, id); err == nil {
		_ = s.disk.Remove(path.Join(troupeDir, "endOfLog"))
	}
}

// A member that votes after it has forgotten transactions makes the ensemble lose them, in a run that passes with the real repair.
func TestPlantedBugInRepair(t *testing.T) {
	slowtest.Mark(t)
	run := func(seed uint64, repair func(*server)) Result {
		return Run(Options{Seed: seed, Moves: 150, tune: func(p *plan) {
			p.drawDamage(rand.New(rand.NewPCG(seed, 60)))
			p.faults = []*fault{{"one of two copies is damaged", func(w *World) bool { return w.damageLastCopy(repair) }}}
		}})
	}
	for seed := uint64(1); seed <= 100; seed++ {
		r := run(seed, cutAndVote)
		if r.Property == "" {
			continue
		}
		t.Logf("seed %d violates %s: %s", seed, r.Property, r.Reason)
		if r.Property != "durability" {
			t.Errorf("want a violation of durability")
		}
		if r = run(seed, func(*server) {}); r.Property != "" {
			t.Errorf("seed %d violates %s without the bug: %s", seed, r.Property, r.Reason)
		}
		return
	}
	t.Error("no seed shows the bug")
}

// A member must not vote with a shortened log if the record that would reveal that is damaged too.
func TestDamagedRecordOfAShortenedLog(t *testing.T) {
	injected := 0
	hideLoss := func(s *server) {
		logs := s.files("log")
		if len(logs) > 0 {
			s.w.must(overwrite(s.disk, logs[len(logs)-1], nil))
			s.w.must(overwrite(s.disk, path.Join(troupeDir, "endOfLog"), []byte("damaged")))
			injected++
		}
	}
	for seed := uint64(1); seed <= 6; seed++ {
		r := Run(Options{Seed: seed, Moves: 150, tune: func(p *plan) {
			p.drawDamage(rand.New(rand.NewPCG(seed, 60)))
			p.faults = []*fault{{"one of two copies is damaged", func(w *World) bool { return w.damageLastCopy(hideLoss) }}}
		}})
		if r.Property != "" {
			t.Errorf("seed %d violates %s: %s", seed, r.Property, r.Reason)
		}
	}
	if injected == 0 {
		t.Error("no seed injected the damage")
	}
}
