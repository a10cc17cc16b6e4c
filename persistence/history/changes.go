package history

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/messages"
)

// The kinds of change to a node.
const (
	Created    = "created"
	Changed    = "changed" // the data changed
	Deleted    = "deleted"
	ChangedACL = "acl"
)

// Change is one entry in a history. Times are in Unix milliseconds.
type Change struct {
	Zxid      messages.Zxid      `json:"-"`
	ZxidText  string             `json:"zxid"`
	TimeMs    int64              `json:"time_ms"` // 0 if unknown
	Path      string             `json:"path"`
	Change    string             `json:"change"`
	Version   int32              `json:"version"` // data version, or ACL version for "acl"; 0 for "deleted"
	Bytes     int                `json:"bytes"`   // size of the data
	Text      string             `json:"text,omitempty"`
	Cut       bool               `json:"text_cut,omitempty"` // Text is only a prefix of the data; binary data has no Text
	Ephemeral bool               `json:"ephemeral,omitempty"`
	Session   messages.SessionID `json:"-"`
	SessionID string             `json:"session,omitempty"` // "" if unknown or if the server made the change
	User      string             `json:"user,omitempty"`
	Address   string             `json:"address,omitempty"`
	// Remembered indicates that User and Address come from the memory of a member, and not from an audit log.
	Remembered bool `json:"remembered,omitempty"`
	// PutBack indicates that a restore or undelete wrote the node, using its former counters and timestamps.
	PutBack bool `json:"put_back,omitempty"`
	// SessionEnded indicates that the node was deleted because its session ended.
	SessionEnded bool `json:"session_ended,omitempty"`
	// FromSnapshot indicates that no log contains the change, so only its result is known.
	FromSnapshot bool `json:"from_snapshot,omitempty"`
	// Swept is set if the server has deleted the node by itself: "ttl" if its TTL had expired, "container" if it was an empty container,
	// or "unknown" if it was one of the two.
	Swept string `json:"swept,omitempty"`

	owner  messages.Owner // of a created node
	slot   uint32         // in a snapshot, while Path is still empty
	stored *[]byte        // the data, until Query.Decode has been applied
}

// Changes is the history of a node or subtree.
type Changes struct {
	Path      string   `json:"path"`
	Changes   []Change `json:"changes"`                  // newest first
	More      bool     `json:"more"`                     // older changes exist, unless Uncertain is set
	Uncertain bool     `json:"more_uncertain,omitempty"` // More is set only because older logs were not searched
	// Reach is the zxid at which the log starts. For the time before that zxid, only the node's last value is known.
	Reach   string   `json:"reaches_zxid"`
	ReachMs int64    `json:"reaches_time_ms"`
	Notes   []string `json:"notes,omitempty"`
}

// Query selects the changes to list.
type Query struct {
	Path  string
	Below bool // include descendants of the path
	// Deleted selects only the latest deletion of each child. It omits the children that were restored, or deleted with their session.
	Deleted bool
	Limit   int           // maximum number of changes; the newest are kept
	SinceMs int64         // only changes made at or after this time, in Unix milliseconds
	Since   messages.Zxid // only changes with this zxid or a later one
	Decode  Decode
}

// Decode returns the form in which a stored value is shown. A nil Decode shows values as they are stored.
type Decode func(path string, stored []byte) []byte

// MostChanges is the maximum value of Query.Limit.
const MostChanges = 10_000

// Read returns the changes that match q.
func Read(ctx context.Context, s Source, q Query) (*Changes, error) {
	r, err := s.open(ctx, 0)
	if err != nil {
		return nil, err
	}
	defer r.release()
	q.Below = q.Below || q.Deleted
	l := &lister{Query: q, reader: r, found: []Change{}, sweepable: map[string]messages.Owner{}, notes: r.unavailable}
	node, original := r.present(q.Path)
	if original {
		l.start = slices.Max(r.startsBefore(node.Czxid))
	}
	omit := l.findStart(&node)
	if l.start != 0 {
		l.first, l.firstMs = r.firstAfter(0)
	}
	v := visitor{after: l.start, upto: s.Upto, omit: omit, snapshot: l.fromSnapshot, txn: l.txn, gap: l.noteGap, timeout: listTimeout}
	_, err = r.visit(v)
	if err == nil && l.start == 0 && !q.Below && !l.complete && len(r.line.Bases) > 0 {
		err = l.fromSnapshot(r.line.Bases[0], true)
	}
	if err != nil {
		return nil, err
	}
	l.dropSuperseded()
	slices.SortStableFunc(l.found, func(a, b Change) int { return cmp.Compare(b.Zxid, a.Zxid) })
	more, uncertain := l.more || len(l.found) > q.Limit, false
	if !more && l.start != 0 && (!original || node.Czxid <= l.start) {
		createdBefore := node.Czxid != 0 && node.Czxid <= l.start && (!q.Below || node.Czxid >= l.first) // a subtree's list omits snapshots
		existedBefore := !q.Below && l.began && !l.complete
		more, uncertain = true, !createdBefore && !existedBefore
	}
	l.found = l.found[:min(len(l.found), q.Limit)]
	l.decodeFound()
	return &Changes{
		Path: q.Path, Changes: l.explainSweeps(l.found), More: more, Uncertain: uncertain,
		Reach: cmp.Or(l.first, s.Upto).String(), ReachMs: l.firstMs, Notes: l.notes,
	}, nil
}

// lister collects changes.
type lister struct {
	Query
	*reader
	start    messages.Zxid // the position after which the logs are read
	found    []Change
	more     bool
	complete bool          // the oldest change found is the node's creation or comes from a snapshot
	began    bool          // the log contained a matching change
	first    messages.Zxid // first transaction in the log
	firstMs  int64         // time of that transaction
	notes    []string
	newest   messages.Zxid // zxid of the newest data change
	exists   bool          // whether the node exists, as far as is known
	held     int           // bytes copied since the last decodeFound

	sweepable map[string]messages.Owner // the containers and TTL nodes that were created since the last gap
}

// findStart advances l.start. It searches backward until it has passed enough changes, and returns the ranges that have none.
func (l *lister) findStart(node *messages.Stat) (omit map[messages.Zxid]txn) {
	l.start = max(l.start, slices.Max(l.startsBefore(l.Since)))
	if l.SinceMs > 0 {
		l.start = max(l.start, l.startAt(l.SinceMs, l.Upto))
	}
	omit = map[messages.Zxid]txn{}
	changes, end := 0, l.Upto
	// The limit of Query.Deleted counts each name once.
	deleted := map[string]bool{}
	unchanged := l.starts[len(l.startsBefore(max(node.Mzxid, l.line.Current().Start))):] // an ACL change or a restore can keep the mzxid
	if !l.Below && node.Mzxid != 0 && node.Aversion == 0 && len(unchanged) > 0 {
		end = max(unchanged[0], l.start)
		omit[end] = txn{TxnHeader: messages.TxnHeader{Zxid: l.Upto}}
	}
	for after, upto := range windows(l.startsBefore(end), end) {
		if after <= l.start || l.ctx.Err() != nil {
			break
		}
		before, last, unbroken := changes, txn{TxnHeader: messages.TxnHeader{Zxid: upto}}, true
		_, err := l.visit(visitor{after: after, upto: upto, gap: func(gap) { unbroken = false }, txn: func(t *txn) error {
			eachChange(t, func(c Change, _ []byte) {
				if !l.matches(c.Path) || !l.selects(&c) {
					return
				}
				changes++
				if l.Deleted && len(deleted) < l.Limit {
					deleted[strings.Clone(c.Path)] = true
				}
			})
			last.Zxid, last.Seen = t.Zxid, t.Seen
			return nil
		}})
		if changes == before && unbroken && err == nil { // the caller reads the range again, and reports the error
			omit[after] = last
		}
		if changes >= l.Limit && (!l.Deleted || len(deleted) == l.Limit) {
			l.start = after
		}
	}
	for l.start != 0 && l.line.TimeAfter(l.start) == 0 { // an undelete has the time of the transaction before it
		l.start = slices.Max(l.startsBefore(l.start))
	}
	return omit
}

func (l *lister) matches(path string) bool {
	if l.Deleted {
		return path != l.Path && messages.ParentPath(path) == l.Path
	}
	return path == l.Path || (l.Below && messages.HasPathPrefix(path, l.Path))
}

// selects reports whether the query needs a change of a matching node. Query.Deleted needs restores only for dropSuperseded.
func (l *lister) selects(c *Change) bool {
	return !l.Deleted || (c.Change == Deleted && !c.SessionEnded) || (c.Change == Created && c.PutBack)
}

// dropSuperseded removes the changes that Query.Deleted omits because of a later one. It needs the changes of each node in their order.
func (l *lister) dropSuperseded() {
	if !l.Deleted {
		return
	}
	latest := map[string]messages.Zxid{}
	for i := range l.found {
		latest[l.found[i].Path] = l.found[i].Zxid
	}
	l.found = slices.DeleteFunc(l.found, func(c Change) bool { return c.Change != Deleted || c.Zxid != latest[c.Path] })
}

func (l *lister) txn(t *txn) error {
	if l.first == 0 {
		l.first, l.firstMs = t.Zxid, t.Seen
	}
	eachChange(t, func(c Change, data []byte) {
		if !l.matches(c.Path) {
			return
		}
		if !l.began {
			l.began = true
			l.complete = l.complete || c.Change == Created
		}
		if c.Change != ChangedACL {
			l.newest, l.exists = c.Zxid, c.Change != Deleted
		}
		l.add(l.trackOwner(c), data)
	})
	return nil
}

// listTimeout is how long a list waits for the log. It is short, because a list is useful without the newest changes.
const listTimeout = time.Second

// noteGap adds a note about missing transactions. Transactions that precede the oldest log do not count as missing.
func (l *lister) noteGap(g gap) {
	clear(l.sweepable)
	if g.unlogged || l.first != 0 {
		l.notes = append(l.notes, g.String()+": their changes are not listed")
	}
}

// add records a change if it matches the query.
func (l *lister) add(c Change, data []byte) {
	if !l.selects(&c) {
		return
	}
	if c.Zxid < l.Since || c.TimeMs != 0 && c.TimeMs < l.SinceMs {
		l.more = true
		return
	}
	c.complete(data)
	if l.Decode != nil && (c.Change == Created || c.Change == Changed) {
		c.stored = new(bytes.Clone(data))
		l.held += len(data)
	}
	l.found = append(l.found, c)
	if l.held > maxHeldBytes {
		l.decodeFound()
	}
	if len(l.found) < 2*l.Limit {
		return
	}
	l.dropSuperseded()
	if len(l.found) > l.Limit {
		slices.SortStableFunc(l.found, func(a, b Change) int { return cmp.Compare(a.Zxid, b.Zxid) })
		l.found = append(l.found[:0], l.found[len(l.found)-l.Limit:]...)
		l.more = true
	}
}

// maxHeldBytes limits the values whose decoding is postponed. A codec may be slow, and most changes drop out of the list again.
const maxHeldBytes = 16 << 20

// decodeFound decodes the values of the changes whose path is known.
func (l *lister) decodeFound() {
	l.held = 0
	for i := range l.found {
		if c := &l.found[i]; c.stored != nil && c.Path != "" && l.ctx.Err() == nil {
			c.complete(l.Decode(c.Path, messages.WithoutSecrets(c.Path, *c.stored)))
			c.stored = nil
		}
	}
}

// complete fills in the text forms of the ids, the data size and the data preview.
func (c *Change) complete(data []byte) {
	c.ZxidText = c.Zxid.String()
	if c.Session != 0 {
		c.SessionID = c.Session.String()
	}
	c.Bytes = len(data)
	c.Text, c.Cut = preview(data)
}

// maxTextBytes is the maximum number of bytes of a value included in a list of changes.
const maxTextBytes = 240

// preview returns a prefix of data if it is text, and reports whether it was truncated.
func preview(data []byte) (text string, cut bool) {
	if !utf8.Valid(data) || bytes.IndexByte(data, 0) >= 0 {
		return "", false
	}
	if len(data) <= maxTextBytes {
		return string(data), false
	}
	end := maxTextBytes
	for !utf8.RuneStart(data[end]) {
		end--
	}
	return string(data[:end]), true
}

// eachChange calls emit for each node change in a transaction, with the node's resulting data.
func eachChange(t *txn, emit func(c Change, data []byte)) {
	c := Change{Zxid: t.Zxid, TimeMs: t.Seen, Session: t.Session, PutBack: t.Op == messages.OpPut}
	if t.Op == messages.OpDeleteContainer && t.Session == 0 { // clients can send that operation too, for any node
		c.Swept = sweptUnknown
	}
	switch b := t.Body.(type) {
	case *messages.MultiTxn:
		ops := b.Ops
		if c.PutBack {
			ops = putOps(b)
		}
		for i := range ops {
			emitOne(c, ops[i].Body, emit)
		}
	case *messages.CloseSessionTxn:
		for _, path := range b.Paths {
			c.Path, c.Change, c.Ephemeral, c.SessionEnded = path, Deleted, true, true
			emit(c, nil)
		}
	default:
		emitOne(c, t.Body, emit)
	}
}

// putOps returns the operations of a put that carry the node's data. The put's deletes and ACL changes are omitted, because they are
// only intermediate steps.
func putOps(m *messages.MultiTxn) []messages.MultiOp {
	return slices.DeleteFunc(messages.PutOps(m), func(op messages.MultiOp) bool {
		return op.Op == messages.OpDelete || op.Op == messages.OpSetACL
	})
}

func emitOne(c Change, body messages.TxnBody, emit func(c Change, data []byte)) {
	var data []byte
	switch b := body.(type) {
	case *messages.CreateTxn:
		c.Path, c.Change, c.Ephemeral, data = b.Path, Created, b.Owner.IsEphemeral(), messages.WithoutSecrets(b.Path, b.Data)
		c.owner = b.Owner
	case *messages.DeleteTxn:
		c.Path, c.Change = b.Path, Deleted
	case *messages.SetDataTxn:
		c.Path, c.Change, c.Version, data = b.Path, Changed, b.Version, messages.WithoutSecrets(b.Path, b.Data)
	case *messages.SetACLTxn:
		c.Path, c.Change, c.Version = b.Path, ChangedACL, b.Version
	default:
		return
	}
	emit(c, data)
}
