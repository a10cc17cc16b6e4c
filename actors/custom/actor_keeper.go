package custom

import (
	"slices"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

const (
	subtreeRemedy     = "set Spec.Subtrees in the stage, or narrow its Filter"
	subtreeReadReason = "the listing also reads descendants, which the stage cannot check; read the nodes one at a time, " + subtreeRemedy
)

// present returns an item in the form that the stage receives.
func (g *gate) present(i Item) Item {
	if i.request != nil && i.keeper == nil && g.a.env.Options.Keeper.Enabled() {
		i.translate()
	}
	return i
}

// guardSubtrees keeps a request from deleting or reading descendants that the stage cannot check. Before prep, the descendants are not
// known, because other writes may precede the request. A removal is therefore limited to one node, after which ClickHouse deletes the nodes
// one at a time. A listing is replaced by a rejection.
func (g *gate) guardSubtrees(r *messages.Request) {
	a := g.a
	if a.stage.Subtrees || !a.env.Options.Keeper.Enabled() || !a.stage.RunsOn(a.env.Role) {
		return
	}
	parts := keeperParts(r)
	if !slices.ContainsFunc(parts, g.filter.reaches) {
		return
	}
	if r.Op.IsWrite() {
		r.Body = g.filter.confine(r.Op, parts)
		text := "stage " + a.stage.ID + " cannot check a recursive removal, which therefore fails if the node has children; " + subtreeRemedy
		if line := engine.Limited(a.env.Runtime).On(&a.env.Log, zerolog.InfoLevel, text); line != nil {
			line.Stringer("session", r.Session).Msg(text)
		}
		return
	}
	item := g.present(Item{request: r})
	item.Reject(messages.ErrNoAuth, subtreeReadReason)
	a.stats.reject([]*Item{&item}, a.env.Clock.WallMs())
	a.logRejections([]*Item{&item})
	*r = stage.RejectedBy(r, item.verdict, a.rejection(&item))
}
