package history

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/internal/lineage"
)

// Subtree holds a node and its descendants at some point in history, without ephemeral nodes.
type Subtree struct {
	Path  string
	At    messages.Zxid // zxid of the deletion, or the requested transaction
	Nodes []Node        // parents before their children
	Bytes int64         // total size of paths and data

	// The time and session of the deletion. Both are zero if a transaction was requested.
	TimeMs  int64
	Session messages.SessionID
}

// ErrNotDeleted indicates that no deletion of the node was found.
var ErrNotDeleted = errors.New("no deletion of the node was found in this server's log")

// MostBytes is the maximum total size of paths and data in a subtree that Find reconstructs.
const MostBytes = 512 << 20

// maxDeleteGapMs is the longest pause, in milliseconds, between two deletes that belong to the deletion of one subtree. A client
// deletes a subtree node by node, children first, while other clients may keep working.
const maxDeleteGapMs = 60_000

// Find reconstructs the subtree at path as it was right after the given zxid. If the zxid is 0, Find returns the subtree as it was
// before its most recent deletion. That deletion includes the descendants that the same session deleted immediately before the node
// itself.
func Find(ctx context.Context, s Source, path string, at messages.Zxid) (*Subtree, error) {
	r, err := s.open(ctx)
	if err != nil {
		return nil, err
	}
	defer r.close()
	found := &Subtree{Path: path, At: at}
	begun := at + 1 // the first transaction of the deletion
	if at == 0 {
		run, err := r.lastDeletion(path)
		if err != nil {
			return nil, err
		}
		begun, found.At, found.TimeMs, found.Session = run.first, run.last, run.timeMs, run.session
	} else if at > s.Upto {
		return nil, fmt.Errorf("transaction %v has not been applied yet: this server is at %v", at, s.Upto)
	} else if err := r.line.Abandoned(at); err != nil {
		return nil, err
	}
	b := &builder{path: path, nodes: map[string]*Node{}, deletion: found, begun: begun}
	if path == messages.RootPath { // no transaction creates the root
		b.put(&Node{Path: path, ACL: messages.WorldACL(messages.PermAll)})
	}
	if err := r.build(b, begun-1); err != nil {
		return nil, err
	}
	if path == messages.RootPath {
		b.drop(messages.SystemPath) // the loop drops its descendants
	}
	for _, name := range slices.Sorted(maps.Keys(b.nodes)) {
		if name != path && b.nodes[messages.ParentPath(name)] == nil {
			b.drop(name) // another session deleted its parent
			continue
		}
		found.Nodes = append(found.Nodes, *b.nodes[name])
	}
	found.Bytes = b.bytes
	if len(found.Nodes) == 0 || found.Nodes[0].Path != path {
		if b.missing.after != 0 || b.missing.unlogged {
			return nil, fmt.Errorf("%s at %v cannot be rebuilt: %v; restore the subtree from a backup instead", path, found.At, b.missing)
		}
		return nil, fmt.Errorf("%w: %s at %v, according to the files that this server still has", ErrNoValue, path, found.At)
	}
	return found, nil
}

// run is an unbroken sequence of deletes below a path by one session.
type run struct {
	session     messages.SessionID
	first, last messages.Zxid
	timeMs      int64
}

// lastDeletion returns the run of deletes that most recently deleted the node.
func (r *reader) lastDeletion(path string) (*run, error) {
	var last *run
	var missing gap
	runs := map[messages.SessionID]*run{}
	first, err := r.visit(visitor{
		needs: r.Upto, timeout: lineage.LogTimeout,
		gap: func(g gap) {
			clear(runs)
			if onlyRestore := g.upto == g.after+1 && persistence.IsRestore(g.upto); !onlyRestore {
				missing = g
			}
		},
		snapshot: func(lineage.Base, bool) error { clear(runs); return nil },
		txn: func(t *txn) error {
			return eachChange(t, func(c Change, _ []byte) error {
				switch {
				case !messages.HasPathPrefix(c.Path, path):
					return nil
				case c.Change != Deleted:
					delete(runs, t.Session)
					return nil
				case c.Ephemeral:
					return nil
				}
				now := runs[t.Session]
				if now == nil || t.Seen-now.timeMs > maxDeleteGapMs {
					now = &run{session: t.Session, first: t.Zxid}
					runs[t.Session] = now
				}
				now.last, now.timeMs = t.Zxid, t.Seen
				if c.Path == path {
					ended := *now
					last = &ended
					delete(runs, t.Session)
				}
				return nil
			})
		},
	})
	switch {
	case err != nil:
	case last != nil && missing.upto > last.last: // an earlier deletion would bring back old values
		err = fmt.Errorf("%s was deleted at %v, and possibly again later: %v; use another member, or undo that deletion with --at %v",
			path, last.last, missing, last.first-1)
	case missing.unlogged:
		err = fmt.Errorf("the last deletion of %s is unknown: %v; try again or use another member", path, missing)
	case last == nil:
		err = fmt.Errorf("%s: %w, which starts at %v", path, ErrNotDeleted, first)
	}
	return last, err
}

// builder maintains a subtree while transactions are replayed onto it.
type builder struct {
	path     string
	nodes    map[string]*Node
	bytes    int64
	deletion *Subtree
	begun    messages.Zxid // from this zxid on, deletes by the deleting session are ignored
	missing  gap           // the last gap that no snapshot has filled; zero if there is none
}

// build starts from the newest readable snapshot at or before upto, or from an empty subtree, and replays the log up to b.deletion.At.
func (r *reader) build(b *builder, upto messages.Zxid) error {
	var after messages.Zxid
	for _, f := range slices.Backward(r.line.Bases) {
		if f.Zxid > upto {
			continue
		}
		nodes, err := r.snapshotNodes(f, b.path, true)
		if r.ctx.Err() != nil {
			return r.ctx.Err()
		}
		if err == nil {
			after = f.Zxid
			b.replace(nodes)
			break
		}
	}
	_, err := r.visit(visitor{
		after: after, needs: b.deletion.At, timeout: lineage.LogTimeout,
		gap: func(g gap) {
			if g.after < b.deletion.At { // the subtree is complete only if it was created after the gap
				b.replace(nil)
				b.missing = g
			}
		},
		snapshot: func(f lineage.Base, _ bool) error {
			if f.Zxid > b.deletion.At {
				return errDone
			}
			nodes, err := r.snapshotNodes(f, b.path, true)
			b.replace(nodes)
			return err
		},
		txn: func(t *txn) error {
			if t.Zxid > b.deletion.At {
				return errDone
			}
			b.apply(t, t.Body)
			if b.bytes > MostBytes {
				return fmt.Errorf("%s held more than %d MiB: select a smaller subtree, or use a backup", b.path, MostBytes>>20)
			}
			return nil
		},
	})
	return err
}

func (b *builder) replace(nodes []Node) {
	clear(b.nodes)
	b.bytes, b.missing = 0, gap{}
	for i := range nodes {
		if n := &nodes[i]; !n.Owner.IsEphemeral() {
			b.put(n)
		}
	}
}

func (b *builder) put(n *Node) {
	b.drop(n.Path)
	b.nodes[n.Path] = n
	b.bytes += int64(len(n.Path) + len(n.Data))
}

func (b *builder) drop(path string) {
	if n := b.nodes[path]; n != nil {
		b.bytes -= int64(len(n.Path) + len(n.Data))
		delete(b.nodes, path)
	}
}

func (b *builder) apply(t *txn, body messages.TxnBody) {
	switch m := body.(type) {
	case *messages.MultiTxn:
		for i := range m.Ops {
			b.apply(t, m.Ops[i].Body)
		}
	case *messages.CreateTxn:
		if parent := b.nodes[messages.ParentPath(m.Path)]; parent != nil {
			parent.Creates, parent.ExcessCreates = max(parent.Creates, m.ParentCreates), max(parent.ExcessCreates, m.ExcessCreates)
		}
		if messages.HasPathPrefix(m.Path, b.path) && !m.Owner.IsEphemeral() {
			b.put(&Node{
				Path: strings.Clone(m.Path), Data: bytes.Clone(messages.WithoutSecrets(m.Path, m.Data)), ACL: m.ACL, Owner: m.Owner,
				Czxid: t.Zxid, Mzxid: t.Zxid,
				Ctime: t.Time, Mtime: t.Time,
			})
		}
	case *messages.DeleteTxn:
		if t.Zxid < b.begun || t.Session != b.deletion.Session || t.Op == messages.OpPut {
			b.drop(m.Path)
		}
	case *messages.SetDataTxn:
		if n := b.nodes[m.Path]; n != nil {
			changed := *n
			changed.Data = bytes.Clone(messages.WithoutSecrets(m.Path, m.Data))
			changed.Version, changed.Mzxid, changed.Mtime = m.Version, t.Zxid, t.Time
			b.put(&changed)
		}
	case *messages.SetACLTxn:
		if n := b.nodes[m.Path]; n != nil {
			n.ACL, n.Aversion = m.ACL, m.Version
		}
	}
}
