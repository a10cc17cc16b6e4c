package sim

import (
	"math/rand/v2"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// In a run with the full API, two thirds of the requests come from guarantees.Load. The other runs commit more writes, because fewer fail.

// WithKeeper returns the options of a run in which the servers have keeper.compatible, and clients also send Keeper's operations.
func WithKeeper(o Options) Options {
	o.tune = func(p *plan) { p.fullAPI, p.keeper = true, true }
	return o
}

// drawFullAPI gives every second run the full API, and a third of those Keeper's operations too.
func (p *plan) drawFullAPI(r *rand.Rand) {
	p.fullAPI = r.IntN(2) == 0
	p.keeper = p.fullAPI && r.IntN(3) == 0
}

// checksACLs reports whether the servers enforce ACLs. They must not if clients change members, because that needs the superuser.
func (w *World) checksACLs() bool { return w.plan.fullAPI && !w.plan.reconfig && w.operator == nil }

// startLoad gives a new connection its generator.
func (v *visit) startLoad() {
	w := v.c.w
	if !w.plan.fullAPI || v.c.idle || v.c.restartsXids || v.abandoned() {
		return
	}
	translated := v.c.foreign && w.abilities != nil // ClickHouse would receive other codes for the rejections of the stages
	v.load = guarantees.NewLoad(w.rand, guarantees.LoadOptions{
		Root: messages.RootPath, Name: v.c.name, TTL: 2 * time.Second, ReadOnly: v.c.reads, Quotas: w.abilities == nil,
		Keeper: w.plan.keeper && !translated && w.rand.IntN(4) > 0,
	})
	v.sendLoad()
}

func (v *visit) sendLoad() {
	for _, r := range v.load.Next() {
		q := question{op: r.Op, path: jute.PeekPath(r.Body), watch: r.Op == messages.OpAddWatch}
		if op := r.Op.Base(); op == messages.OpExists || op == messages.OpGetData || op == messages.OpGetChildren {
			q.watch = r.Body[len(r.Body)-1] != 0
		}
		v.ask(q, r.Body)
	}
}
