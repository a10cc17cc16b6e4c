package history

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// ErrNoValue indicates that a node did not exist at the requested point in history.
var ErrNoValue = errors.New("the node did not exist")

// Value returns the exact data that a node had right after a transaction.
func Value(ctx context.Context, s Source, path string, at messages.Zxid) ([]byte, error) {
	r, err := s.open(ctx, at)
	if err != nil {
		return nil, err
	}
	defer r.release()
	v, err := r.valueAt(path, at)
	return v.data, err
}

// value is the data of a node, with the transaction that wrote it.
type value struct {
	data  []byte
	mzxid messages.Zxid
}

// valueAt returns the value that a node had right after a transaction. Unlike a state, a value needs no transactions from before its last
// change.
func (r *reader) valueAt(path string, at messages.Zxid) (value, error) {
	var found *value // nil if the node does not exist
	var missing *gap // the last gap before the requested zxid
	known := false
	v := visitor{
		after: slices.Max(r.startsBefore(at)), upto: at, timeout: lineage.LogTimeout,
		gap: func(g gap) {
			known = false
			found = nil
			missing = &g
		},
		snapshot: func(f lineage.Base, _ bool) (err error) {
			known = true
			found, err = r.valueIn(f, path)
			return err
		},
		txn: func(t *txn) error {
			eachChange(t, func(c Change, data []byte) {
				if c.Path != path || c.Change == ChangedACL {
					return
				}
				known = true
				found = nil
				if c.Change != Deleted {
					found = &value{bytes.Clone(data), c.Zxid}
				}
			})
			return nil
		},
	}
	_, err := r.visit(v)
	if err == nil && !known && v.after != 0 { // the node was last changed in an earlier segment
		found, v.after = r.newestValue(at, path)
		known = v.after != 0
		missing = nil
		v.timeout = 0
		_, err = r.visit(v)
	}
	// Without a change in the log, any snapshot with an old enough version has the value. One from before a gap may be outdated.
	for _, f := range r.line.Bases {
		if err == nil && !known && (missing == nil || f.Zxid > missing.after) {
			found, err = r.valueIn(f, path)
			known = found != nil && found.mzxid <= at
		}
	}
	switch {
	case err != nil:
		return value{}, err
	case !known && missing != nil && missing.after == 0 && !missing.unlogged && at <= missing.upto:
		first, _ := r.firstAfter(0)
		return value{}, fmt.Errorf("%w: %s at %v; this server's log starts at %v", ErrNoValue, path, at, first)
	case !known && missing != nil && (missing.after != 0 || missing.unlogged):
		return value{}, fmt.Errorf("the value of %s at %v is unknown: %v", path, at, missing)
	case !known || found == nil:
		return value{}, fmt.Errorf("%w: %s at %v", ErrNoValue, path, at)
	}
	return *found, nil
}

// valueIn returns the value of a node in a snapshot, or nil if the snapshot has no such node.
func (r *reader) valueIn(b lineage.Base, path string) (found *value, err error) {
	selection, err := r.selectIn(b, path)
	if err == nil {
		err = selection.Each(false, func(n *tree.NodeRecord) { found = &value{bytes.Clone(messages.WithoutSecrets(path, n.Data)), n.Mzxid} })
	}
	return found, err
}

// newestValue is valueIn for the newest readable snapshot at or before a zxid. at is its zxid, or 0 if there is none.
func (r *reader) newestValue(upto messages.Zxid, path string) (found *value, at messages.Zxid) {
	for _, b := range slices.Backward(r.line.Bases) {
		if b.Zxid > upto {
			continue
		}
		if found, err := r.valueIn(b, path); err == nil {
			return found, b.Zxid
		}
	}
	return nil, 0
}
