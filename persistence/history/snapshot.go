package history

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// fromSnapshot adds the changes that a snapshot contains and the log does not. For a subtree query, it adds only changes that fall into
// a gap in the log.
func (l *lister) fromSnapshot(f lineage.Base, first bool) error {
	clear(l.sweepable)
	if l.Below && first {
		return nil
	}
	if l.start != 0 && l.newest == 0 { // the snapshot must be compared with the state before the start
		l.newest, l.exists = l.start, true
		if !l.Below {
			v, err := l.valueAt(l.Path, l.start)
			l.newest = max(v.mzxid, 1)
			l.exists = err == nil
		}
	}
	present, err := l.addNodes(f, first)
	if ctx := l.ctx.Err(); ctx != nil {
		return ctx
	}
	if err != nil {
		l.notes = append(l.notes, err.Error())
		return nil
	}
	l.complete = l.complete || present || first
	if !first && l.Below {
		l.notes = append(l.notes, fmt.Sprintf("a restore or a snapshot from the leader replaced this server's data at %v: nodes deleted by it "+
			"are not listed", f.Zxid))
	}
	if !present && l.exists && !l.Below {
		l.add(Change{Zxid: f.Zxid, Path: l.Path, Change: Deleted, FromSnapshot: true}, nil)
	}
	l.exists = present
	return nil
}

// addNodes adds the nodes of a snapshot that the log does not explain, and reports whether the snapshot has the queried node. The records
// have no paths, so these are determined afterward, and only for the changes that remain in the list.
func (l *lister) addNodes(f lineage.Base, first bool) (present bool, err error) {
	if l.Deleted {
		return false, nil
	}
	selection, err := l.selectIn(f, l.Path)
	if err != nil {
		return false, err
	}
	was := l.newest
	err = selection.Each(l.Below, func(n *tree.NodeRecord) {
		present = true
		if (n.Mzxid == was && l.exists) || (l.Below && n.Mzxid < was) || (first && l.first != 0 && n.Mzxid >= l.first) {
			return
		}
		c := Change{
			Zxid: n.Mzxid, TimeMs: n.Mtime, Change: Changed, Version: n.Version, Ephemeral: n.Owner.IsEphemeral(), FromSnapshot: true, slot: n.Slot,
		}
		if n.Mzxid == n.Czxid {
			c.Change = Created
		}
		if restored := persistence.IsRestore(n.Mzxid); restored || (!first && n.Mzxid <= was) {
			c.TimeMs = 0
			c.PutBack = true
			if !restored { // a stored restore may have preserved the zxids
				c.Zxid = f.Zxid
			}
		}
		l.newest = max(l.newest, n.Mzxid)
		l.add(c, n.Data)
	})
	if err == nil {
		err = l.addPaths(selection)
	}
	l.found = slices.DeleteFunc(l.found, func(c Change) bool { return c.Path == "" })
	return present, err
}

// addPaths completes the changes that come from the selected records.
func (l *lister) addPaths(selection *tree.Selection) (err error) {
	var unnamed []*Change
	var slots []uint32
	for i := range l.found {
		if c := &l.found[i]; c.Path == "" {
			unnamed = append(unnamed, c)
			slots = append(slots, c.slot)
		}
	}
	paths := []string{l.Path}
	if l.Below && len(slots) > 0 {
		if paths, err = selection.Paths(slots); err != nil {
			return err
		}
	}
	for i, c := range unnamed {
		c.Path = paths[i]
		c.slot = 0
		if c.Path == messages.UsersTablePath { // see messages.WithoutSecrets
			c.complete(nil)
		}
	}
	return nil
}
