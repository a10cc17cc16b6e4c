package history

import (
	"context"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Subtree holds a node and its descendants at some point in history, without ephemeral nodes.
type Subtree struct {
	Path string
	At   messages.Zxid // zxid of the deletion, or the requested transaction
	Tree *tree.Tree    // has the node; see archive.Part

	// The time and session of the deletion. Both are zero if a transaction was requested.
	TimeMs  int64
	Session messages.SessionID
	// Notes has sentences about earlier deletes of that session that may or may not belong to the deletion.
	Notes []string

	intact messages.Zxid // the last transaction before the deletion started, or At
}

// Listing is one page of the nodes of a Subtree.
type Listing struct {
	Path    string `json:"path"`
	Zxid    string `json:"zxid"`    // of the deletion
	TimeMs  int64  `json:"time_ms"` // of the deletion
	Session string `json:"session,omitempty"`
	Total   int    `json:"total"` // nodes on all pages
	// Nodes lists parents first, and siblings by name. Each entry describes a node's last value, and has a zxid at which Value finds it.
	Nodes []Change `json:"nodes"`
	Notes []string `json:"notes,omitempty"`
}

// List returns up to limit nodes, after skipping some.
func (s *Subtree) List(skip, limit int, decode Decode) *Listing {
	l := &Listing{Path: s.Path, Zxid: s.At.String(), TimeMs: s.TimeMs, Nodes: []Change{}, Notes: s.Notes}
	if s.Session != 0 {
		l.Session = s.Session.String()
	}
	top, _ := s.Tree.LookupString(s.Path)
	for path, n := range top.Sorted {
		if l.Total >= skip && len(l.Nodes) < limit {
			stat := n.Stat()
			c := Change{Zxid: max(stat.Mzxid, s.intact), TimeMs: stat.Mtime, Path: path, Change: Deleted, Version: stat.Version}
			data := messages.WithoutSecrets(path, n.Data())
			if decode != nil {
				data = decode(path, data)
			}
			c.complete(data)
			l.Nodes = append(l.Nodes, c)
		}
		l.Total++
	}
	return l
}

// ErrNotDeleted indicates that no deletion of the node was found.
var ErrNotDeleted = errors.New("no deletion of the node was found in this server's log")

// Find reconstructs the subtree at path as it was right after the given zxid. If the zxid is 0, Find returns the subtree as it was
// before its most recent deletion. That deletion includes the descendants that the same session deleted immediately before the node
// itself; see run.
func Find(ctx context.Context, s Source, path string, at messages.Zxid) (*Subtree, error) {
	r, err := s.open(ctx, at)
	if err != nil {
		return nil, err
	}
	defer r.release()
	if at != 0 {
		return r.subtree(path, &run{last: at})
	}
	return r.lastDeletion(path)
}

// subtree reconstructs the subtree at path as of the end of a run, without the deletes of that run.
func (r *reader) subtree(path string, d *run) (*Subtree, error) {
	part := archive.Part{Top: path, AcrossGaps: true, Undo: d.session, UndoFrom: d.first}
	state, err := archive.TreeAt(r.ctx, r.place(r.local), archive.When{Zxid: d.last, Part: part}, nil)
	if err != nil {
		return nil, err
	}
	if _, ok := state.Tree.LookupString(path); !ok {
		return nil, fmt.Errorf("%w: %s at %v, according to the files that this server still has", ErrNoValue, path, d.last)
	}
	intact := d.last
	if d.first != 0 {
		intact = d.first - 1
	}
	return &Subtree{Path: path, At: d.last, Tree: state.Tree, TimeMs: d.timeMs, Session: d.session, Notes: d.notes(), intact: intact}, nil
}

// lastDeletion returns the subtree before the run of deletes that most recently deleted the node.
func (r *reader) lastDeletion(path string) (*Subtree, error) {
	var last *run
	var missing gap
	runs := map[messages.SessionID]*run{}
	// An interrupted undelete can leave an empty container, which the server then sweeps. Its repetition must still find the deletion.
	putBack := false // the node is a container from a put, and no client has written to its subtree since
	v := visitor{
		timeout: lineage.LogTimeout,
		gap: func(g gap) {
			clear(runs)
			if onlyRestore := g.upto == g.after+1 && persistence.IsRestore(g.upto); !onlyRestore && g.upto > missing.upto {
				missing = g
			}
		},
		snapshot: func(lineage.Base, bool) error { clear(runs); return nil },
		txn: func(t *txn) error {
			eachChange(t, func(c Change, _ []byte) {
				if !messages.HasPathPrefix(c.Path, path) {
					return
				}
				if c.Path == path && c.Change == Created {
					putBack = c.PutBack && c.owner.IsContainer()
				} else if !c.PutBack && c.Swept == "" {
					putBack = false
				}
				switch {
				case c.Swept != "" && putBack && last != nil:
					return
				case c.Change != Deleted:
					delete(runs, t.Session)
					return
				case c.Ephemeral:
					return
				}
				now := runs[t.Session].add(t, c.Path)
				runs[t.Session] = now
				if c.Path == path {
					last = now
					delete(runs, t.Session)
				}
			})
			return nil
		},
	}
	var first messages.Zxid
	var err error
	for v.after, v.upto = range windows(r.starts, r.Upto) {
		clear(runs)
		if first, err = r.visit(v); err != nil || last != nil {
			break
		}
	}
	var found *Subtree
	var buildErr error
	var built run
	// The run may have started before the range that was read. The margin doubles, so that a long run takes few passes.
	for margin := int64(maxDeleteGapMs); err == nil && last != nil; margin *= 2 {
		if built != *last {
			built = *last
			found, buildErr = r.subtree(path, last)
		}
		if v.after == 0 || (buildErr == nil && found.hasAllCreated()) {
			break
		}
		if _, ms := r.firstAfter(v.after); ms != 0 && last.firstMs-ms > maxDeleteGapMs {
			break
		}
		clear(runs)
		v.after, v.upto = r.startAt(last.firstMs-margin, v.after+1), last.last
		_, err = r.visit(v)
	}
	switch {
	case err != nil:
	case last != nil && missing.upto > last.last: // an earlier deletion would bring back old values
		err = fmt.Errorf("%s was deleted at %v, and possibly again later: %v; use another member, or undo that deletion with --at %v",
			path, last.last, missing, last.first-1)
	case missing.unlogged:
		err = fmt.Errorf("the last deletion of %s is unknown: %v; try again or use another member", path, missing)
	case last == nil:
		err = fmt.Errorf("%s: %w, which starts at %v", path, ErrNotDeleted, first)
	default:
		return found, buildErr
	}
	return nil, err
}

// hasAllCreated reports whether s has every node that was ever created below its root, so that no earlier delete can matter.
func (s *Subtree) hasAllCreated() bool {
	top, _ := s.Tree.LookupString(s.Path)
	for _, n := range top.Sorted {
		if n.Creates() != int64(n.NumChildren()) {
			return false
		}
	}
	return true
}
