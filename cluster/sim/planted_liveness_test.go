package sim

import (
	"reflect"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// Each checker of the liveness mode finds a bug from what clients see, in a run that passes without the bug.
func TestPlantedBugsInLiveness(t *testing.T) {
	for _, c := range []struct {
		name, promise, reason, fault string
		bug                          interceptor
	}{
		{"a candidate that cannot lead is never passed over", majorityServes, "no write", "lost large packets", forgetFailedTerms},
		{"a learner keeps serving after it has lost its leader", slowIsFailed, "a read returned", "cut links", keepServing},
	} {
		t.Run(c.promise+"/"+c.name, func(t *testing.T) {
			findPlantedBug(t, c.promise, c.reason, c.bug, func(o Options) Options { return WithLiveness(o, c.fault) })
		})
	}
}

// findPlantedBug searches for a seed of a mode that violates a promise with the bug, and passes without it.
func findPlantedBug(t *testing.T, promise, reason string, bug interceptor, mode func(Options) Options) {
	for seed := uint64(1); seed <= 200; seed++ {
		o := mode(Options{Seed: seed})
		o.liveness.bug = bug
		r := Run(o)
		if r.Property != promise || !strings.Contains(r.Reason, reason) {
			continue
		}
		t.Logf("seed %d: %s", seed, r.Reason)
		o.liveness.bug = nil
		if r = Run(o); r.Property != "" {
			t.Errorf("seed %d violates %s without the bug: %s", seed, r.Property, r.Reason)
		}
		return
	}
	t.Errorf("no seed violates %s", promise)
}

// forgetFailedTerms starts every search as a bootstrap, in which no candidate is suspected.
func forgetFailedTerms(a *recorder, ctx actor.Context) bool {
	m, ok := ctx.Message().(election.Start)
	if !ok || m.Bootstrap {
		return false
	}
	m.Bootstrap = true
	ctx.Send(ctx.Self(), m)
	return true
}

// keepServing hides from a faulty learner and its peer everything that would make them close the client connections.
func keepServing(a *recorder, ctx actor.Context) bool {
	if !a.s.serving() || a.l.board.Status().State == messages.Leading || a.s.w.liveness.isHealthy(a.s) {
		return false
	}
	switch ctx.Message().(type) {
	case link.Down:
		return a.kind == "learner"
	case election.LeaderElsewhere:
		return true
	}
	return reflect.TypeOf(ctx.Message()).Name() == "learnerLook" // the learner's timer
}

// The check of L5 finds a bug in a run that passes without the bug.
func TestPlantedBugsInSharedFaults(t *testing.T) {
	for _, c := range []struct {
		name, reason, fault string
		bug                 interceptor
	}{
		{"the leader takes every follower's disk for empty", "elections", "filled by the data", ignoreFullFollowers},
		{"a learner withdraws although all disks are stalled", "disconnected a reader", "stalled while idle", ignoreSharedFault},
	} {
		t.Run(sharedIsNotWorse+"/"+c.name, func(t *testing.T) {
			findPlantedBug(t, sharedIsNotWorse, c.reason, c.bug, func(o Options) Options { return WithSharedFault(o, c.fault) })
		})
	}
}

func ignoreFullFollowers(_ *recorder, ctx actor.Context) bool {
	if m, ok := ctx.Message().(*messages.Pong); ok {
		m.DiskFull = false
	}
	return false
}

func ignoreSharedFault(_ *recorder, ctx actor.Context) bool {
	_, ok := ctx.Message().(zab.SharedDiskFault)
	return ok
}
