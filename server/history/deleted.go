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
	r, err := s.open(ctx, at)
	if err != nil {
		return nil, err
	}
	defer r.release()
	if at != 0 {
		return r.subtree(path, &run{first: at + 1, last: at})
	}
	return r.lastDeletion(path)
}

// subtree reconstructs the subtree at path as of the end of a run, without the deletes of that run.
func (r *reader) subtree(path string, d *run) (*Subtree, error) {
	found := &Subtree{Path: path, At: d.last, TimeMs: d.timeMs, Session: d.session}
	b := &builder{path: path, nodes: map[string]*Node{}, deletion: d}
	if path == messages.RootPath { // no transaction creates the root
		b.put(&Node{Path: path, ACL: messages.WorldACL(messages.PermAll)})
	}
	if err := r.build(b, d.first-1); err != nil {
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
	session         messages.SessionID
	first, last     messages.Zxid
	firstMs, timeMs int64 // of the first and the last delete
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
				now := runs[t.Session]
				if now == nil || t.Seen-now.timeMs > maxDeleteGapMs {
					now = &run{session: t.Session, first: t.Zxid, firstMs: t.Seen}
					runs[t.Session] = now
				}
				now.last, now.timeMs = t.Zxid, t.Seen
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
	// The run may have started before the range that was read. The margin doubles, so that a long run takes few passes.
	for margin := int64(maxDeleteGapMs); err == nil && last != nil; margin *= 2 {
		found, buildErr = r.subtree(path, last)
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
	created := 1
	for i := range s.Nodes {
		created += int(s.Nodes[i].Creates)
	}
	return created == len(s.Nodes)
}

// builder maintains a subtree while transactions are replayed onto it.
type builder struct {
	path     string
	nodes    map[string]*Node
	bytes    int64
	deletion *run // its deletes are ignored
	missing  gap  // the last gap that no snapshot has filled; zero if there is none
}

// build starts from the newest readable snapshot at or before upto, or from an empty subtree, and replays the log up to b.deletion.last.
func (r *reader) build(b *builder, upto messages.Zxid) error {
	nodes, after := r.newestNodes(upto, b.path, true)
	if after != 0 {
		b.replace(nodes)
	}
	_, err := r.visit(visitor{
		after: after, upto: b.deletion.last, timeout: lineage.LogTimeout,
		gap: func(g gap) {
			b.replace(nil) // the subtree is complete only if it was created after the gap
			b.missing = g
		},
		snapshot: func(f lineage.Base, _ bool) error {
			nodes, err := r.snapshotNodes(f, b.path, true)
			b.replace(nodes)
			return err
		},
		txn: func(t *txn) error {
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
		if t.Zxid < b.deletion.first || t.Session != b.deletion.session || t.Op == messages.OpPut {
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

// The log does not record whether a swept node had a TTL or was a container. That follows from its creation, or from a snapshot.
const (
	sweptUnknown    = "unknown"
	maxSweepLookups = 3 // in one list, because each may read a snapshot
)

func sweptAs(o messages.Owner) string {
	switch {
	case o.IsContainer():
		return "container"
	case o.TTL() > 0:
		return "ttl"
	}
	return sweptUnknown
}

// trackOwner follows the kinds of nodes through consecutive changes, and completes the change of a swept node.
func (l *lister) trackOwner(c Change) Change {
	if c.Swept != "" {
		c.Swept = sweptAs(l.sweepable[c.Path])
	}
	if sweptAs(c.owner) != sweptUnknown {
		l.sweepable[strings.Clone(c.Path)] = c.owner
	} else if c.Change == Created || c.Change == Deleted {
		delete(l.sweepable, c.Path)
	}
	return c
}

// explainSweeps looks up the newest swept nodes whose creation precedes the changes that were read.
func (l *lister) explainSweeps(changes []Change) []Change {
	for i, lookups := 0, 0; i < len(changes) && lookups < maxSweepLookups; i++ {
		if c := &changes[i]; c.Swept == sweptUnknown {
			lookups++
			if before, err := l.subtree(c.Path, &run{first: c.Zxid, last: c.Zxid - 1}); err == nil {
				c.Swept = sweptAs(before.Nodes[0].Owner)
			}
		}
	}
	return changes
}
