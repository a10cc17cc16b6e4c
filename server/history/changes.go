package history

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/internal/lineage"
)

// What has happened to a node.
const (
	Created    = "created"
	Changed    = "changed" // its data
	Deleted    = "deleted"
	ChangedACL = "acl"
)

// Change is one line of a history. Times are milliseconds since 1970.
type Change struct {
	Zxid      messages.Zxid      `json:"-"`
	ZxidText  string             `json:"zxid"`
	TimeMs    int64              `json:"time_ms"` // 0: not known
	Path      string             `json:"path"`
	Change    string             `json:"change"`
	Version   int32              `json:"version"` // of the data, or with "acl" of the ACL; 0 with "deleted"
	Bytes     int                `json:"bytes"`   // of the data
	Text      string             `json:"text,omitempty"`
	Cut       bool               `json:"text_cut,omitempty"` // Text is only how the data begins; without a Text the data isn't text
	Ephemeral bool               `json:"ephemeral,omitempty"`
	Session   messages.SessionID `json:"-"`
	SessionID string             `json:"session,omitempty"` // "": the server itself, or not known
	User      string             `json:"user,omitempty"`
	Address   string             `json:"address,omitempty"`
	// PutBack tells that a restore or undelete has brought it, with the counters and times that the node had.
	PutBack bool `json:"put_back,omitempty"`
	// SessionEnded tells that the node went with its session.
	SessionEnded bool `json:"session_ended,omitempty"`
	// FromSnapshot tells that no log has the change: what is known is its result.
	FromSnapshot bool `json:"from_snapshot,omitempty"`
}

// Changes is a history.
type Changes struct {
	Path    string   `json:"path"`
	Changes []Change `json:"changes"` // the newest first
	More    bool     `json:"more"`    // there are older ones
	// Reach is where the log begins. What was before is known only by its last value.
	Reach   string   `json:"reaches_zxid"`
	ReachMs int64    `json:"reaches_time_ms"`
	Notes   []string `json:"notes,omitempty"`
}

// Query says what a history is to have.
type Query struct {
	Path    string
	Below   bool          // also what is under the path
	Limit   int           // how many changes at most, the newest
	SinceMs int64         // only what was made then or later, in milliseconds since 1970
	Since   messages.Zxid // only what has that zxid or a later one
}

// MostChanges is the highest Limit.
const MostChanges = 10_000

// Read finds the changes of a node.
func Read(ctx context.Context, s Source, q Query) (*Changes, error) {
	r, err := s.open(ctx)
	if err != nil {
		return nil, err
	}
	defer r.close()
	l := &lister{Query: q, reader: r}
	first, err := r.visit(visitor{snapshot: l.fromSnapshot, txn: l.txn, gap: l.noteGap})
	if err == nil && !q.Below && !l.complete && len(r.line.Bases) > 0 {
		err = l.fromSnapshot(r.line.Bases[0], true)
	}
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(l.found, func(a, b Change) int { return cmp.Compare(b.Zxid, a.Zxid) })
	l.trim(q.Limit)
	out := &Changes{Path: q.Path, Changes: l.found, More: l.more, Reach: cmp.Or(first, s.Upto).String(), ReachMs: l.firstMs, Notes: l.notes}
	if out.Changes == nil {
		out.Changes = []Change{}
	}
	return out, nil
}

// lister collects changes.
type lister struct {
	Query
	*reader
	found    []Change
	more     bool
	complete bool          // the oldest change that was found is the node's creation, or a snapshot's
	began    bool          // something was found in the log
	first    messages.Zxid // in the log …
	firstMs  int64         // … and when it was made
	notes    []string
	newest   messages.Zxid // of the changes of the data
	exists   bool          // the node, as far as is known
}

func (l *lister) txn(t *txn) error {
	if l.first == 0 {
		l.first, l.firstMs = t.Zxid, t.Seen
	}
	return eachChange(t, func(c Change, data []byte) error {
		if c.Path != l.Path && !(l.Below && messages.HasPathPrefix(c.Path, l.Path)) {
			return nil
		}
		if !l.began {
			l.began = true
			l.complete = l.complete || c.Change == Created
		}
		if c.Change != ChangedACL {
			l.newest, l.exists = c.Zxid, c.Change != Deleted
		}
		l.add(c, data)
		return nil
	})
}

// noteGap points out missing transactions. Those before the oldest log are not missing, nor are those that the log is about to get.
func (l *lister) noteGap(g gap) {
	if l.first != 0 && g.upto < l.Upto {
		l.notes = append(l.notes, g.String()+": their changes are not listed")
	}
}

// fromSnapshot adds what a snapshot has and the log hasn't. Below a path only the changes of a gap in the log are told.
func (l *lister) fromSnapshot(f lineage.Base, first bool) error {
	if l.Below && first {
		return nil
	}
	nodes, err := l.snapshotNodes(f, l.Path, l.Below)
	if ctx := l.ctx.Err(); ctx != nil {
		return ctx
	}
	if err != nil {
		l.notes = append(l.notes, err.Error())
		return nil
	}
	l.complete = l.complete || len(nodes) > 0 || first
	if !first && l.Below {
		l.notes = append(l.notes, fmt.Sprintf("a restore, or a snapshot of the leader's, has replaced this server's data at %v: "+
			"what that has deleted isn't listed", f.Zxid))
	}
	was := l.newest
	for i := range nodes {
		n := &nodes[i]
		if n.Mzxid == was && l.exists || l.Below && n.Mzxid < was || first && l.first != 0 && n.Mzxid >= l.first {
			continue
		}
		c := Change{
			Zxid: n.Mzxid, TimeMs: n.Mtime, Path: n.Path, Change: Changed, Version: n.Version, Ephemeral: n.Owner.IsEphemeral(), FromSnapshot: true,
		}
		if n.Mzxid == n.Czxid {
			c.Change = Created
		}
		if persistence.IsRestore(n.Mzxid) {
			c.TimeMs, c.PutBack = 0, true
		} else if !first && n.Mzxid <= was { // a restore of an earlier release has kept the zxids
			c.Zxid, c.TimeMs, c.PutBack = f.Zxid, 0, true
		}
		l.newest = max(l.newest, n.Mzxid)
		l.add(c, n.Data)
	}
	if len(nodes) == 0 && l.exists && !l.Below {
		l.add(Change{Zxid: f.Zxid, Path: l.Path, Change: Deleted, FromSnapshot: true}, nil)
	}
	l.exists = len(nodes) > 0
	return nil
}

// add keeps a change if it is wanted.
func (l *lister) add(c Change, data []byte) {
	if c.Zxid < l.Since || c.TimeMs != 0 && c.TimeMs < l.SinceMs {
		l.more = true
		return
	}
	c.complete(data)
	l.found = append(l.found, c)
	if len(l.found) >= 2*l.Limit {
		slices.SortStableFunc(l.found, func(a, b Change) int { return cmp.Compare(a.Zxid, b.Zxid) })
		l.found = append(l.found[:0], l.found[len(l.found)-l.Limit:]...)
		l.more = true
	}
}

func (l *lister) trim(limit int) {
	if len(l.found) > limit {
		l.found, l.more = l.found[:limit], true
	}
}

// mostText is how many bytes of a value a list of changes has.
const mostText = 240

// preview is how data begins, if it is text.
func preview(data []byte) (text string, cut bool) {
	if !utf8.Valid(data) || bytes.IndexByte(data, 0) >= 0 {
		return "", false
	}
	if len(data) <= mostText {
		return string(data), false
	}
	end := mostText
	for !utf8.RuneStart(data[end]) {
		end--
	}
	return string(data[:end]), true
}

// eachChange tells what a transaction has done to nodes, with the data that they have then.
func eachChange(t *txn, tell func(c Change, data []byte) error) error {
	c := Change{Zxid: t.Zxid, TimeMs: t.Seen, Session: t.Session, PutBack: t.Op == messages.OpPut}
	switch b := t.Body.(type) {
	case *messages.MultiTxn:
		ops := b.Ops
		if c.PutBack {
			ops = putOps(b)
		}
		for i := range ops {
			if err := tellOne(c, ops[i].Body, tell); err != nil {
				return err
			}
		}
		return nil
	case *messages.CloseSessionTxn:
		for _, path := range b.Paths {
			c.Path, c.Change, c.Ephemeral, c.SessionEnded = path, Deleted, true, true
			if err := tell(c, nil); err != nil {
				return err
			}
		}
		return nil
	}
	return tellOne(c, t.Body, tell)
}

// putOps is the operation of a put that has the node's data: what else it does is a part of that.
func putOps(m *messages.MultiTxn) []messages.MultiOp {
	return slices.DeleteFunc(messages.PutOps(m), func(op messages.MultiOp) bool {
		return op.Op == messages.OpDelete || op.Op == messages.OpSetACL
	})
}

func tellOne(c Change, body messages.TxnBody, tell func(c Change, data []byte) error) error {
	var data []byte
	switch b := body.(type) {
	case *messages.CreateTxn:
		c.Path, c.Change, c.Ephemeral, data = b.Path, Created, b.Owner.IsEphemeral(), b.Data
	case *messages.DeleteTxn:
		c.Path, c.Change = b.Path, Deleted
	case *messages.SetDataTxn:
		c.Path, c.Change, c.Version, data = b.Path, Changed, b.Version, b.Data
	case *messages.SetACLTxn:
		c.Path, c.Change, c.Version = b.Path, ChangedACL, b.Version
	default:
		return nil
	}
	return tell(c, data)
}

// ErrNoValue says that a node had no value at a moment.
var ErrNoValue = errors.New("there was no such node")

// Value finds the data that a node had right after a transaction, as it was.
func Value(ctx context.Context, s Source, path string, at messages.Zxid) ([]byte, error) {
	if at > s.Upto {
		return nil, fmt.Errorf("%v is not there yet: this server has applied %v", at, s.Upto)
	}
	r, err := s.open(ctx)
	if err != nil {
		return nil, err
	}
	defer r.close()
	if err := r.line.Abandoned(at); err != nil {
		return nil, err
	}
	var data []byte
	var missing *gap // the last one before at
	known, exists := false, false
	take := func(f lineage.Base) error {
		nodes, err := r.snapshotNodes(f, path, false)
		if known, exists = true, len(nodes) > 0; exists {
			data = nodes[0].Data
		}
		return err
	}
	first, err := r.visit(visitor{
		gap: func(g gap) {
			if g.after < at {
				known, exists, missing = false, false, &g
			}
		},
		snapshot: func(f lineage.Base, _ bool) error {
			if f.Zxid > at {
				return errDone
			}
			return take(f)
		},
		txn: func(t *txn) error {
			if t.Zxid > at {
				return errDone
			}
			return eachChange(t, func(c Change, now []byte) error {
				if c.Path == path && c.Change != ChangedACL {
					known, exists, data = true, c.Change != Deleted, bytes.Clone(now)
				}
				return nil
			})
		},
	})
	if err == nil && !known { // unchanged since the log began: any snapshot has it whose node is old enough
		data, known, err = r.unchangedValue(path, at, missing)
		exists = known
	}
	switch {
	case err != nil:
		return nil, err
	case !known && at < first:
		return nil, fmt.Errorf("%w: %s at %v; this server's log begins with %v", ErrNoValue, path, at, first)
	case !known && missing != nil && missing.after != 0:
		return nil, fmt.Errorf("the value of %s at %v is unknown: %v", path, at, missing)
	case !exists:
		return nil, fmt.Errorf("%w: %s at %v", ErrNoValue, path, at)
	}
	return data, nil
}

// unchangedValue looks for a snapshot whose node was last changed at or before a zxid. Snapshots before a gap are outdated.
func (r *reader) unchangedValue(path string, at messages.Zxid, missing *gap) (data []byte, found bool, err error) {
	for _, f := range r.line.Bases {
		if missing != nil && f.Zxid <= missing.after {
			continue
		}
		nodes, err := r.snapshotNodes(f, path, false)
		if err != nil {
			return nil, false, err
		}
		if len(nodes) > 0 && nodes[0].Mzxid <= at {
			return nodes[0].Data, true, nil
		}
	}
	return nil, false, nil
}
