package custom

import (
	"slices"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const (
	subtreeRemedy = "set Spec.Subtrees in the stage, or narrow its Filter"
	scanReason    = "the stage cannot check the nodes that a walk or a page of children reads, so clients fall back to plain reads; " +
		subtreeRemedy
	subtreeReadReason = "the listing also reads descendants, which the stage cannot check; read the nodes one at a time, " + subtreeRemedy
)

// present returns an item in the form that the stage receives.
func (g *gate) present(i Item) Item {
	if i.request != nil && i.keeper == nil && g.a.env.Options.Keeper.Enabled() {
		i.translate()
	}
	return i
}

// guardScan answers a walk or a page of children that reaches the filter's nodes as ZooKeeper does, which lacks these operations. Clients
// then read the nodes one at a time, so the stage decides on each.
func (g *gate) guardScan(r *messages.Request) {
	list, _ := requestAccesses(r)
	if !slices.ContainsFunc(list, func(a Access) bool { return a.Scope != ScopeNode && g.filter.selects(a) }) {
		return
	}
	g.logGuard(r, "stage "+g.a.stage.ID+": "+scanReason)
	*r = stage.RejectedBy(r, messages.ErrUnimplemented, messages.NewRejection(g.a.stage.ID, scanReason))
}

func (g *gate) logGuard(r *messages.Request, text string) {
	if line := engine.Limited(g.a.env.Runtime).On(&g.a.env.Log, zerolog.InfoLevel, text); line != nil {
		line.Stringer("session", r.Session).Msg(text)
	}
}

// guardSubtrees keeps a request from deleting or reading descendants that the stage cannot check. Before prep, the descendants are not
// known, because other writes may precede the request. A removal is therefore limited to one node, after which ClickHouse deletes the nodes
// one at a time. A listing is replaced by a rejection.
func (g *gate) guardSubtrees(r *messages.Request) {
	a := g.a
	scan := r.Op == messages.OpWalk || r.Op == messages.OpChildrenPage
	if a.stage.Subtrees || !scan && !a.env.Options.Keeper.Enabled() || !a.stage.RunsOn(a.env.Role) {
		return
	}
	if scan {
		g.guardScan(r)
		return
	}
	parts := keeperParts(r)
	if !slices.ContainsFunc(parts, func(p jute.MultiOp) bool { return g.filter.reaches(new(p.Target())) }) {
		return
	}
	if r.Op.IsWrite() {
		r.Body = g.filter.confine(r.Op, parts)
		g.logGuard(r, "stage "+a.stage.ID+" cannot check a recursive removal, which therefore fails if the node has children; "+subtreeRemedy)
		return
	}
	item := g.present(Item{request: r})
	item.Reject(messages.ErrNoAuth, subtreeReadReason)
	a.stats.reject([]*Item{&item}, a.env.Clock.WallMs())
	a.logRejections([]*Item{&item})
	*r = stage.RejectedBy(r, item.verdict, a.rejection(&item))
}
