package putback

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/history"
	"github.com/troupekeeper/troupe/server/restore/preview"
)

// Difference counts the differences between a subtree and its backup, which are the changes that a restore would make or has made.
type Difference struct {
	Path    string `json:"path"`
	Added   int64  `json:"added"`
	Changed int64  `json:"changed"`
	Deleted int64  `json:"deleted"`
	// Kept counts nodes that are not in the backup but are kept anyway: ephemeral nodes, roots of users' subtrees, and their ancestors.
	Kept  int64 `json:"kept"`
	Bytes int64 `json:"bytes"` // size of the added and changed data
	// Subtrees lists up to MostSubtrees child subtrees that differ, those with the most differences first.
	Subtrees []Difference `json:"subtrees,omitempty"`
	// Details is set only by Compare, and only for the whole subtree.
	Details *preview.Details `json:"details,omitempty"`
	// ExceededQuotas lists the paths whose hard quota is too small for the restored nodes. It is set like Details.
	ExceededQuotas []string `json:"exceeded_quotas,omitempty"`
	// OtherUsers lists the users that the restored ACLs admit to a subtree that they do not own, as "scheme:name".
	OtherUsers []string `json:"other_users,omitempty"`
}

// MostSubtrees is the maximum length of Difference.Subtrees.
const MostSubtrees = 50

func (d *Difference) total() int64 { return d.Added + d.Changed + d.Deleted }

// ErrNotInBackup indicates that a path cannot be restored because the backup does not contain it.
var ErrNotInBackup = errors.New("the backup has no such node")

// RestoreSubtree makes a subtree match a backup. It adds missing nodes, gives differing nodes the backup's data, ACL and timestamps,
// and deletes nodes that are not in the backup. Ephemeral nodes, sessions and /zookeeper are kept. The backup tree must not be modified
// during the call. The progress callback may be nil; it is called frequently.
//
// The counters of each written node are set higher than any value that clients can have seen at its path. A node that was deleted and
// recreated since the backup gets its old creation time if it has no children.
func RestoreSubtree(ctx context.Context, t Target, path string, backup *tree.Tree, progress func(Difference)) (Difference, error) {
	total := newCounter(path)
	for range maxPasses {
		guards, err := t.await(ctx)
		if err != nil {
			return total.result(), err
		}
		r := &restorer{Target: t, ctx: ctx, backup: backup, counter: newCounter(path), guards: guards, others: &total.sum.OtherUsers}
		r.w = &writer{ctx: ctx, c: t.Client, done: func(path string, bytes int) {
			total.add(path, r.doing[path], int64(bytes))
			delete(r.doing, path)
			if progress != nil {
				progress(total.sum)
			}
		}}
		r.doing = map[string]kind{}
		if err := r.run(path); err != nil {
			return total.result(), err
		}
		total.sum.Kept = r.counter.sum.Kept
		if !r.w.needsRetry {
			return total.result(), nil
		}
	}
	return total.result(), fmt.Errorf("clients keep changing %s, so part of it may differ from the backup; try again", path)
}

// Compare returns the changes that RestoreSubtree would make. It uses only t.Read.
func Compare(ctx context.Context, t Target, path string, backup *tree.Tree) (Difference, error) {
	r := &restorer{Target: t, ctx: ctx, backup: backup, counter: newCounter(path), growth: map[string]growth{}, exceeded: map[string]bool{}}
	r.others = &r.counter.sum.OtherUsers
	err := r.run(path)
	d := r.counter.result()
	d.Details = &r.details
	d.ExceededQuotas = slices.Sorted(maps.Keys(r.exceeded))
	return d, err
}

// kind is the action taken on a node.
type kind uint8

const (
	added kind = iota
	changed
	deleted
	kept
)

// counter counts actions per subtree.
type counter struct {
	sum   Difference
	parts map[string]*Difference
}

func newCounter(path string) *counter {
	return &counter{sum: Difference{Path: path}, parts: map[string]*Difference{}}
}

func (c *counter) add(path string, k kind, bytes int64) {
	part := messages.JoinPath(c.sum.Path, messages.Namespace(path[len(c.sum.Path):]))
	if path == c.sum.Path {
		part = path
	}
	if c.parts[part] == nil {
		c.parts[part] = &Difference{Path: part}
	}
	for _, d := range []*Difference{&c.sum, c.parts[part]} {
		d.Bytes += bytes
		switch k {
		case added:
			d.Added++
		case changed:
			d.Changed++
		case deleted:
			d.Deleted++
		case kept:
			d.Kept++
		}
	}
}

func (c *counter) result() Difference {
	out := c.sum
	for _, path := range slices.Sorted(maps.Keys(c.parts)) {
		out.Subtrees = append(out.Subtrees, *c.parts[path])
	}
	slices.SortStableFunc(out.Subtrees, func(a, b Difference) int { return cmp.Compare(b.total(), a.total()) })
	out.Subtrees = out.Subtrees[:min(len(out.Subtrees), MostSubtrees)]
	return out
}

// restorer makes one pass over a subtree.
type restorer struct {
	Target
	owners   owners
	others   *[]string       // Difference.OtherUsers
	ctx      context.Context //nolint:containedctx // it is the life of one restore
	backup   *tree.Tree
	counter  *counter
	w        *writer           // nil if the differences are only counted
	details  preview.Details   // recorded only if w is nil
	growth   map[string]growth // by the root of a quota; recorded like details
	exceeded map[string]bool   // likewise
	doing    map[string]kind
	guards   bool // the leader prevents counters from decreasing
}

func (r *restorer) run(path string) error {
	r.owners = ownersInBackup(r.backup)
	if err := r.owners.readCurrent(&r.Target); err != nil {
		return err
	}
	if !messages.ValidPath(path) || messages.HasPathPrefix(path, messages.SystemPath) {
		return fmt.Errorf("%s cannot be restored as a subtree", path)
	}
	if n, ok := r.backup.LookupString(path); !ok || n.Owner().IsEphemeral() {
		return fmt.Errorf("%s: %w; nothing was changed", path, ErrNotInBackup)
	}
	if path != messages.RootPath {
		if up, err := r.lookup(messages.ParentPath(path)); err != nil || !up.exists {
			return errors.Join(err, fmt.Errorf("%s: %w: restore %s instead", path, ErrParentMissing, messages.ParentPath(path)))
		}
	}
	if err := r.deleteSurplus(path); err != nil {
		return err
	}
	if r.w != nil { // finish the deletes first, because only a childless node can be replaced
		if err := r.w.flush(); err != nil {
			return err
		}
	}
	if err := r.restore(path); err != nil || r.w == nil {
		return err
	}
	return r.w.flush()
}

// children returns the names of a live node's children and whether each one is ephemeral.
func (r *restorer) children(path string) (names []string, ephemeral []bool, err error) {
	if err = r.ctx.Err(); err != nil {
		return nil, nil, err
	}
	err = r.Read(func(t *tree.Tree) {
		n, ok := t.LookupString(path)
		if !ok {
			return
		}
		names = n.AppendChildren(nil)
		for _, name := range names {
			child, _ := t.LookupString(messages.JoinPath(path, name))
			ephemeral = append(ephemeral, child.Owner().IsEphemeral())
		}
	})
	return names, ephemeral, err
}

// deleteSurplus deletes the descendants of path that are not in the backup.
func (r *restorer) deleteSurplus(path string) error {
	names, ephemeral, err := r.children(path)
	if err != nil {
		return err
	}
	for i, name := range names {
		child := messages.JoinPath(path, name)
		then, had := r.backup.LookupString(child)
		switch {
		case child == messages.SystemPath:
		case ephemeral[i]:
			r.counter.add(child, kept, 0)
		case had && !then.Owner().IsEphemeral():
			err = r.deleteSurplus(child)
		default:
			_, err = r.remove(child)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// remove deletes a subtree, except for ephemeral nodes, the roots of users' subtrees, and their ancestors.
func (r *restorer) remove(path string) (stays bool, err error) {
	names, ephemeral, err := r.children(path)
	for i, name := range names {
		child, left := messages.JoinPath(path, name), true
		if ephemeral[i] {
			r.counter.add(child, kept, 0)
		} else if left, err = r.remove(child); err != nil {
			return true, err
		}
		stays = stays || left
	}
	if _, owned := r.owners.now[path]; err != nil || stays || owned {
		r.counter.add(path, kept, 0)
		return true, err
	}
	if r.w == nil {
		now, err := r.lookup(path)
		if err != nil {
			return true, err
		}
		r.details.Delete(path, now.Data)
		r.grow(path, -1, -len(now.Data))
	}
	return false, r.do(path, deleted, 0, func() error { return r.w.delete(path) })
}

// do counts an action and, unless this is only a comparison, performs it.
func (r *restorer) do(path string, k kind, bytes int, send func() error) error {
	r.counter.add(path, k, int64(bytes))
	if r.w == nil {
		return nil
	}
	r.doing[path] = k
	return send()
}

// restore writes a node from the backup if it differs, and then does the same for its descendants.
func (r *restorer) restore(path string) error {
	if err := r.ctx.Err(); err != nil {
		return err
	}
	n, _ := r.backup.LookupString(path)
	then := nodeOf(n, path)
	if then.Owner.IsEphemeral() || path == messages.SystemPath {
		return nil
	}
	now, err := r.lookup(path)
	if err != nil {
		return err
	}
	if now.exists && now.Owner.IsEphemeral() {
		r.counter.add(path, kept, 0)
		return nil
	}
	protected := path == messages.RootPath || r.owners.now.At(path).Overrules(r.owners.then().At(path), then.ACL)
	if protected && now.exists && !slices.Equal(then.ACL, now.ACL) {
		then.ACL = now.ACL // a restore opens neither / nor a node in the subtree of a user
	} else if !slices.Equal(then.ACL, now.ACL) || r.owners.then().At(path).User != "" { // only a record can overrule a current ACL
		then.ACL = r.owners.acl(&then, path)
	}
	if !slices.Equal(then.ACL, now.ACL) {
		*r.others = r.owners.appendOthers(*r.others, path, then.ACL)
	}
	if mode, differs := modeFor(&now, &then); differs {
		if err := r.put(&now, &then, mode); err != nil {
			return err
		}
	}
	names := n.AppendChildren(nil)
	slices.Sort(names)
	for _, name := range names {
		if err := r.restore(messages.JoinPath(path, name)); err != nil {
			return err
		}
	}
	return nil
}

// put writes a node that differs.
func (r *restorer) put(now *live, then *history.Node, mode jute.PutMode) error {
	reserve, err := r.reserve(r.backup.LastZxid(), now, then)
	if err != nil {
		return err
	}
	if now.exists && !r.guards { // a leader without guards does not notice writes between the lookup and the put
		now.deletedCounters = now.deletedCounters.Max(countersOf(&now.Node).Plus(tree.UnknownWrites))
	}
	k := changed
	if !now.exists {
		k = added
	}
	if r.w == nil && now.exists {
		r.details.Change(then.Path, contentOf(&now.Node), contentOf(then))
		r.grow(then.Path, 0, len(then.Data)-len(now.Data))
	} else if r.w == nil {
		r.details.Add(then.Path, then.Data)
		r.grow(then.Path, 1, len(then.Data))
	}
	return r.do(then.Path, k, len(then.Data), func() error { return r.w.put(request(then, now, then.Path, mode, reserve)) })
}

func contentOf(n *history.Node) preview.Content {
	return preview.Content{Data: n.Data, ACL: n.ACL, Owner: n.Owner}
}

// modeFor reports whether a node differs from the backup and returns the put mode to use.
func modeFor(now *live, then *history.Node) (mode jute.PutMode, differs bool) {
	switch {
	case !now.exists:
		return jute.PutNew, true
	case now.children == 0 && then.Path != messages.RootPath && (now.Ctime != then.Ctime || now.Owner != then.Owner):
		return jute.PutReplace, true
	}
	timely := now.Mtime == then.Mtime || now.Owner.TTL() > 0 && now.Mtime > then.Mtime // a put may have restarted its TTL
	same := bytes.Equal(now.Data, then.Data) && (now.Data == nil) == (then.Data == nil) && slices.Equal(now.ACL, then.ACL) &&
		timely && countersOf(&now.Node).Max(countersOf(then)) == countersOf(&now.Node)
	return jute.PutChange, !same
}
