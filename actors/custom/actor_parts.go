package custom

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// One request can have 200,000 parts (see parts.go), which need far more memory than the request. The parts are therefore created as the
// stage releases earlier ones. Until the last has entered the wrapper, the request and the later entries of its session wait outside it.

// maxPartsInside is the number of a session's entries in the wrapper from which no further part is created.
const maxPartsInside = maxBatch

// split holds the entries of a session that wait outside the wrapper. The session has entries inside it as long as the split exists.
type split struct {
	entries  []entry
	accesses []Access // of the first entry, for which no parts have been created yet
	started  bool     // accesses is valid
}

// admit passes an entry at BeforeRequest or BeforePrep to the wrapper, after its parts.
func (g *gate) admit(ctx actor.Context, e entry) {
	if len(g.splits) > 0 && g.splits[e.key] != nil {
		g.splits[e.key].entries = append(g.splits[e.key].entries, e)
		return
	}
	if !g.needsParts(&e) {
		g.enterWhole(ctx, e)
		return
	}
	if g.splits == nil {
		g.splits = map[uint64]*split{}
	}
	g.splits[e.key] = &split{entries: []entry{e}}
	g.continueSplit(ctx, e.key)
}

func (g *gate) needsParts(e *entry) bool {
	r := e.item.request
	return r != nil && hasParts(r.Op) && !g.a.stage.Subtrees && g.a.stage.RunsOn(g.a.env.Role)
}

func (g *gate) enterWhole(ctx actor.Context, e entry) {
	if g.enter(e); e.msg == nil && e.item.endsSession() {
		g.watchClose(ctx, &e)
	}
}

// continueSplit passes parts and entries of a session to the wrapper, until it has enough or none is left.
func (g *gate) continueSplit(ctx actor.Context, key uint64) {
	for s := g.splits[key]; len(s.entries) > 0; {
		e := &s.entries[0]
		if !s.started && g.needsParts(e) {
			if *g.inside.at(key) >= maxPartsInside {
				return
			}
			s.accesses, s.started = g.filter.selectedAccesses(e.item.sent()), true
		}
		for ; len(s.accesses) > 0; s.accesses = s.accesses[1:] {
			if *g.inside.at(key) >= maxPartsInside {
				return
			}
			for _, item := range g.filter.split(&e.item, s.accesses[0]) {
				g.enter(entry{item: item, key: key})
			}
		}
		g.enterWhole(ctx, *e)
		*e = entry{}
		*s = split{entries: s.entries[1:]}
	}
	delete(g.splits, key)
}

// splitting returns the keys of these entries that have a split.
func (g *gate) splitting(out []entry) (keys []uint64) {
	if len(g.splits) == 0 {
		return nil
	}
	for i := range out {
		if g.splits[out[i].key] != nil && !slices.Contains(keys, out[i].key) {
			keys = append(keys, out[i].key)
		}
	}
	return keys
}

// resumeSplits continues the splits of sessions whose entries have left the wrapper.
func (g *gate) resumeSplits(ctx actor.Context, keys []uint64) {
	for _, key := range keys {
		g.continueSplit(ctx, key)
	}
	if len(keys) > 0 {
		g.a.env.System.Root.Send(ctx.Self(), itemsReleased{}) // causes the step that gives the stage the new entries
	}
}

// dropSplit removes and returns the entries of a session that wait outside the wrapper.
func (g *gate) dropSplit(session messages.SessionID) []entry {
	s := g.splits[uint64(session)]
	if s == nil {
		return nil
	}
	delete(g.splits, uint64(session))
	return s.entries
}
