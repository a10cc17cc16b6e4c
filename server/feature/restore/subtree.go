package restore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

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
	err := t.repeat(ctx, path, func(p *pass, guards bool) error {
		total.resetKept() // each pass counts them again
		r := &restorer{Target: t, ctx: ctx, backup: backup, counter: total, pass: p, guards: guards, progress: progress}
		return r.run(path)
	})
	return total.result(), err
}

// Compare returns the changes that RestoreSubtree would make. It uses only t.Read.
func Compare(ctx context.Context, t Target, path string, backup *tree.Tree) (Difference, error) {
	r := &restorer{Target: t, ctx: ctx, backup: backup, counter: newCounter(path), growth: map[string]growth{}, exceeded: map[string]bool{}}
	err := r.run(path)
	d := r.counter.result()
	d.Details = &r.details
	d.ExceededQuotas = slices.Sorted(maps.Keys(r.exceeded))
	return d, err
}

// restorer makes one pass over a subtree.
type restorer struct {
	Target
	owners   owners
	ctx      context.Context //nolint:containedctx // it is the life of one restore
	backup   *tree.Tree
	counter  *counter
	progress func(Difference)  // may be nil
	pass     *pass             // nil if the differences are only counted
	details  Details           // recorded only if pass is nil
	growth   map[string]growth // by the root of a quota; recorded like details
	exceeded map[string]bool   // likewise
	userRoot string            // the last root of a user's subtree that remove has kept
	occupied string            // the last path at which an ephemeral node keeps out the backup's subtree
	guards   bool              // the leader prevents counters from decreasing
}

func (r *restorer) run(path string) (err error) {
	if r.owners, err = r.readOwners(r.backup); err != nil {
		return err
	}
	if !messages.ValidPath(path) || messages.HasPathPrefix(path, messages.SystemPath) {
		return fmt.Errorf("%s cannot be restored as a subtree", path)
	}
	if _, ok := Persistent(r.backup, path); !ok {
		return fmt.Errorf("%s: %w; nothing was changed", path, ErrNotInBackup)
	}
	if up, err := r.lookup(messages.ParentPath(path)); err != nil || !up.exists {
		return errors.Join(err, fmt.Errorf("%s: %w: restore %s instead", path, subtree.ErrParentMissing, messages.ParentPath(path)))
	}
	if err := Surplus(r.Read, r.backup, path, r.remove); err != nil {
		return err
	}
	if r.pass != nil { // finish the deletes first, because only a childless node can be replaced
		if err := r.pass.End(r.ctx, nil); err != nil {
			return err
		}
	}
	return eachStored(r.ctx, r.backup, path, r.restore)
}

// remove deletes nodes that are not in the backup, except for ephemeral nodes, the roots of users' subtrees, and their ancestors.
func (r *restorer) remove(extras []Extra) error {
	for _, extra := range extras {
		path := extra.Path
		if _, owned := r.owners.now[path]; owned {
			r.userRoot = path
		}
		switch {
		case messages.HasPathPrefix(path, messages.SystemPath):
		case extra.InUse, messages.HasPathPrefix(r.userRoot, path):
			r.counter.add(path, kept, 0)
		case r.pass != nil:
			if err := r.pass.delete(r.ctx, path, func() { r.count(path, deleted, 0) }); err != nil {
				return err
			}
		default:
			now, err := r.lookup(path)
			if err != nil {
				return err
			}
			r.details.Delete(path, now.Data)
			r.grow(path, -1, -len(now.Data))
			r.count(path, deleted, 0)
		}
	}
	return r.ctx.Err()
}

func (r *restorer) count(path string, k kind, bytes int) {
	r.counter.add(path, k, int64(bytes))
	if r.progress != nil {
		r.progress(r.counter.sum)
	}
}

// restore writes a node from the backup if it differs.
func (r *restorer) restore(then *node) error {
	path := then.Path
	if r.occupied != "" && messages.HasPathPrefix(path, r.occupied) {
		return nil
	}
	now, err := r.lookup(path)
	if err != nil {
		return err
	}
	if now.exists && now.Owner.IsEphemeral() {
		r.occupied = path
		if path == r.counter.sum.Path { // remove has counted the others
			r.counter.add(path, kept, 0)
		}
		return nil
	}
	protected := path == messages.RootPath || r.owners.now.At(path).Overrules(r.owners.then.At(path), then.ACL)
	if protected && now.exists && !slices.Equal(then.ACL, now.ACL) {
		then.ACL = now.ACL // a restore opens neither / nor a node in the subtree of a user
	} else if !slices.Equal(then.ACL, now.ACL) || r.owners.then.At(path).User != "" { // only a record can overrule a current ACL
		then.ACL = r.owners.acl(then, path)
	}
	if !slices.Equal(then.ACL, now.ACL) {
		r.counter.sum.OtherUsers = r.owners.appendOthers(r.counter.sum.OtherUsers, path, then.ACL)
	}
	if mode, differs := modeFor(&now, then); differs {
		return r.put(&now, then, mode)
	}
	return nil
}

// put writes a node that differs.
func (r *restorer) put(now *live, then *node, mode jute.PutMode) error {
	if err := r.checkSize(then); err != nil {
		return err
	}
	k := changed
	if !now.exists {
		k = added
	}
	done := func() { r.count(then.Path, k, len(then.Data)) }
	if r.pass == nil {
		r.describe(now, then)
		done()
		return nil
	}
	reserve, err := r.reserve(r.backup.LastZxid(), now, then)
	if err != nil {
		return err
	}
	if now.exists && !r.guards { // a leader without guards does not notice writes between the lookup and the put
		now.deletedCounters = now.deletedCounters.Max(now.Plus(tree.UnknownWrites))
	}
	return r.pass.put(r.ctx, request(then, now, then.Path, mode, reserve), done)
}

// describe records a put in the preview.
func (r *restorer) describe(now *live, then *node) {
	if now.exists {
		r.details.Change(then.Path, now.Content, then.Content)
		r.grow(then.Path, 0, len(then.Data)-len(now.Data))
	} else {
		r.details.Add(then.Path, then.Data)
		r.grow(then.Path, 1, len(then.Data))
	}
}

// modeFor reports whether a node differs from the backup and returns the put mode to use.
func modeFor(now *live, then *node) (mode jute.PutMode, differs bool) {
	switch {
	case !now.exists:
		return jute.PutNew, true
	case now.children == 0 && then.Path != messages.RootPath && (now.Ctime != then.Ctime || now.Owner != then.Owner):
		return jute.PutReplace, true
	}
	timely := now.Mtime == then.Mtime || (now.Owner.TTL() > 0 && now.Mtime > then.Mtime) // a put may have restarted its TTL
	wanted := then.Content
	wanted.Owner = now.Owner // only a replacement can change it
	return jute.PutChange, !now.Equal(wanted) || !timely || now.Max(then.Counters) != now.Counters
}
