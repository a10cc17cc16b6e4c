//go:build unix

package workload

import (
	"context"
	"slices"

	"github.com/troupekeeper/troupe/bench/internal/owned"
)

func (r *runner) newConn() *owned.Conn {
	return &owned.Conn{Servers: r.cfg.Servers, Access: r.cfg.Access, Timeout: r.cfg.ReplyTimeout, Progress: func(replies int) {
		r.replies += int64(replies)
		r.showProgress()
	}}
}

// setUp creates the run's root and its tree.
func (r *runner) setUp(ctx context.Context) error {
	r.startStage("creating nodes", 0)
	conn, trail := r.newConn(), owned.TrailOf(ctx)
	defer conn.Close()
	err := conn.MakeRoot(owned.WithTrail(ctx, trail), r.root)
	if slices.Contains(trail.Roots(), r.root) {
		r.created = &owned.Tree{Conn: conn}
	}
	if err != nil {
		return err
	}
	for _, t := range r.trees {
		if err := r.createTree(ctx, t); err != nil {
			return err
		}
	}
	return r.created.Finish(ctx)
}

func (r *runner) createTree(ctx context.Context, t *tree) error {
	if r.w.hasShortValues(t.treeSpec) { // the tag replaces an entry, if there is one to spare
		t.acl = owned.WithTag(encodeACL(max(1, t.aclEntries-1)))
	}
	dirs := slices.Clone(t.upper)
	for _, n := range t.parents {
		if n.dir.initial > 0 {
			dirs = append(dirs, n.path)
		}
	}
	for _, dir := range dirs {
		if err := r.created.Create(ctx, dir, []byte(owned.Marker), t.acl); err != nil {
			return err
		}
	}
	for _, n := range t.leaves {
		value, _ := appendValue(nil, n.id, 0, t.size.draw(r.random))
		if err := r.created.Create(ctx, n.path, value[4:], t.acl); err != nil {
			return err
		}
	}
	return nil
}

// hasShortValues reports whether a node of the subtree can have a value that does not identify it as a benchmark's.
func (w *Workload) hasShortValues(t *treeSpec) bool {
	short := func(s sizes) bool {
		return slices.ContainsFunc(s.ranges, func(r sizeRange) bool { return owned.NeedsTag(r.low) })
	}
	seen := map[*opSpec]bool{} // an operation can be its own reaction
	var writesShort func(*opSpec) bool
	writesShort = func(o *opSpec) bool {
		if seen[o] {
			return false
		}
		seen[o] = true
		return o.tree != nil && o.tree.index == t.index && short(o.size) ||
			slices.ContainsFunc(o.parts, writesShort) || slices.ContainsFunc(o.reactions, writesShort)
	}
	return short(t.size) || slices.ContainsFunc(w.phases, func(ph *phaseSpec) bool {
		return slices.ContainsFunc(ph.activities, func(a *activitySpec) bool { return slices.ContainsFunc(a.ops, writesShort) })
	})
}

// cleanUp removes the nodes that the run created. It reports whether the run's root remains because it contains other nodes.
func (r *runner) cleanUp(ctx context.Context) (remains bool, err error) {
	if r.created == nil {
		return false, nil
	}
	r.startStage("removing nodes", 0)
	conn := r.created.Conn
	defer conn.Close()
	for _, t := range r.trees {
		paths := make([]string, len(t.leaves))
		for i, n := range t.leaves {
			paths[i] = n.path
		}
		if err := r.created.Remove(ctx, paths); err != nil {
			return false, err
		}
	}
	removed, err := conn.Remove(ctx, r.root)
	return removed.Foreign > 0, err
}

// generated reports whether the run can have created the child of parent with the given origin and number.
func (r *runner) generated(parent *node, origin byte, number uint64) bool {
	switch origin {
	case originSetup:
		return number < uint64(parent.dir.initial)
	case originCreate:
		return number <= uint64(r.serial) && parent.dir.creates > 0
	}
	return parent.dir.creates > 0
}
