package sim

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/feature/join"
)

// plantedBug is a bug that the simulation injects into the production code from the outside.
type plantedBug struct {
	name      string
	invariant string
	procedure string
	grows     bool // start from a standalone server, without bootstrapExpect
	joins     bool // use an ensemble of five with --join instead of a configured list of three
	plant     func(*commands, *joining)
}

// beforeStart returns a bug that changes each member before its peer starts.
func beforeStart(change func(*server, *cluster.Options)) func(*commands, *joining) {
	return func(c *commands, _ *joining) {
		starting := c.starting
		c.starting = func(s *server, o *cluster.Options) {
			change(s, o)
			starting(s, o)
		}
	}
}

var plantedBugs = []plantedBug{
	{
		name: "standalone transactions pass for an ensemble's", invariant: dataIsKept, grows: true,
		plant: beforeStart(func(s *server, o *cluster.Options) {
			if err := o.Store.Replicated(); err != nil {
				s.mustEnd(s.life, err)
			}
		}),
	},
	{
		name: "a replaced directory presents itself as new and trusted", invariant: oneIdentity, procedure: "mount a replaced directory",
		plant: beforeStart(func(s *server, o *cluster.Options) {
			if _, retired := s.w.operator.retired[mountedVolume{s.id, s.volume}]; !retired {
				return
			}
			if err := o.Store.SetIdentity(persistence.Identity{Trusted: true}); err != nil {
				s.w.fail("harness", "%v", err)
			}
		}),
	},
	{
		name: "an edited list is ignored", invariant: guardsYield, procedure: "resize with a full stop",
		plant: beforeStart(func(_ *server, o *cluster.Options) { o.Reconfig = true }),
	},
	{
		name: "bootstrapExpect is ignored", invariant: bootstrapOnce,
		plant: beforeStart(func(_ *server, o *cluster.Options) { o.BootstrapExpect = 1 }),
	},
	{
		name: "automatic removal ignores bootstrapExpect", invariant: silenceIsNotDeath, procedure: "switch machines off", joins: true,
		plant: func(_ *commands, j *joining) { j.adjust = func(r *join.Reconciler) { r.BootstrapExpect = 0 } },
	},
	{
		name: "recover asks only the server that it is given", invariant: silenceIsNotDeath, procedure: "recover despite a leader",
		plant: func(c *commands, _ *joining) {
			c.recover = func(at *server, _ []*server) (*persistence.RecoveryOrder, bool) {
				return decideRecovery(at, []*server{at})
			}
		},
	},
	{
		name: "a cut-off follower outlasts the wait after a restore", invariant: countersAdvance, procedure: "restore",
		plant: beforeStart(func(s *server, o *cluster.Options) {
			if s.id != 3 { // server 3 usually leads, and the leader must keep its short wait
				o.SyncLimit *= 100
			}
		}),
	},
	{
		name: "a backup skips the quorum round", invariant: successIsVerified, procedure: "back up a deposed leader",
		plant: func(c *commands, _ *joining) {
			c.backup = func(s *server, done func(messages.Zxid, error)) { s.life.takeSnapshot(s.life.view.Load(), done) }
		},
	},
}

// Each invariant's check finds a bug that violates it, in a run that passes without the bug. Some bugs show in only a few of a hundred
// seeds, and any change to the protocol's messages changes which ones.
func TestPlantedBugs(t *testing.T) {
	slowtest.Mark(t)
	for _, bug := range plantedBugs {
		t.Run(bug.name, func(t *testing.T) {
			for seed := uint64(1); seed <= 400; seed++ {
				o := Options{Seed: seed, tune: bug.tune}
				j := newJoining()
				o.commands = j.commands()
				bug.plant(o.commands, j)
				r := Run(o)
				if r.Property != bug.invariant {
					continue
				}
				t.Logf("seed %d: %s", seed, r.Reason)
				if r = Run(WithOperator(o)); r.Property != "" {
					t.Errorf("seed %d violates %s without the bug: %s", seed, r.Property, r.Reason)
				}
				return
			}
			t.Errorf("no seed violates %q", bug.invariant)
		})
	}
}

// tune restricts the plan to one procedure and no faults, so that few seeds are needed.
func (b plantedBug) tune(p *plan) {
	p.voters, p.joins, p.removeAfter, p.faults, p.procedures, p.growth = 3, b.joins, 0, nil, nil, growth{}
	if b.joins {
		p.voters, p.reconfig, p.distrustEmpty, p.removeAfter = 5, true, true, time.Second
	}
	if p.bootstrapExpect = p.voters; b.procedure != "" {
		p.procedures = []string{b.procedure}
	}
	if b.invariant == guardsYield {
		p.reconfig = false
	}
	if b.grows {
		p.growth.enabled, p.bootstrapExpect = true, 0
	}
}
