package subtree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// ErrWithin reports an attempt to copy a subtree into itself.
var ErrWithin = errors.New("cannot copy a subtree into itself")

// CheckApart verifies that the destination is not inside the source, which would make the copy recurse forever. The check also works if
// the two places use different clients that are connected to the same ensemble.
func CheckApart(ctx context.Context, from, to Place) error {
	a, b := from.Client.ServerPath(from.Path), to.Client.ServerPath(to.Path)
	if !messages.HasPathPrefix(b, a) {
		return nil
	}
	if from.Client != to.Client {
		here, err := from.Client.Exists(ctx, from.Path)
		if err != nil {
			return err
		}
		there, err := statOf(ctx, to.Client, a)
		if err != nil || there.Czxid != here.Czxid || there.Ctime != here.Ctime {
			return ignoreCode(err)
		}
	}
	return fmt.Errorf("%w: %s is inside %s", ErrWithin, to.Path, from.Path)
}

// statOf reads the Stat of a node by its server-side path, ignoring the client's chroot.
func statOf(ctx context.Context, c *client.Client, path string) (messages.Stat, error) {
	call := c.Send(messages.OpExists, &jute.PathWatch{Path: []byte(path)})
	if err := call.Wait(ctx); err != nil {
		return messages.Stat{}, err
	}
	d := call.Decoder()
	return jute.DecodeStat(&d), d.Err()
}

func isGone(ctx context.Context, c *client.Client, path string) bool {
	_, err := c.Exists(ctx, path)
	return errors.Is(err, messages.ErrNoNode)
}

// ErrDiffers reports a copy that does not match the current source.
var ErrDiffers = errors.New("the copy does not match the current source")

// errCopyChanged reports a node that is unchanged, but whose copy has another value.
var errCopyChanged = errors.New("its copy has another value, which a stage or another client has written")

// Deletion is the progress of DeleteCopied and DeleteCounted.
type Deletion struct {
	Nodes   int64 // total number of nodes
	Deleted int64
}

// ErrConsumed reports a node that was deleted at the source after it was copied, so that it now exists only in the copy.
var ErrConsumed = errors.New("another client deleted it after it was copied, and the copy still has it")

// original is a node that is about to be deleted or changed.
type original struct {
	path  string
	guard jute.Guard
	owner messages.Owner
}

// DeleteCopied deletes a subtree after verifying that a complete copy exists, at another Place or in a File. Ephemeral nodes, which are
// never copied, are deleted too. If the copy is incomplete, nothing is deleted. A node that was changed or recreated after the check is
// kept and causes ErrSinceChanged. progress may be nil.
func DeleteCopied(ctx context.Context, from Place, to Source, progress func(Deletion)) (Deletion, error) {
	r := remover{from: from, progress: progress, changed: func(string, error) {}}
	return r.run(ctx, to)
}

// DeleteMoved is like DeleteCopied, for use after an Apply with the Move option. Each source node must be unchanged since Apply read
// it. For each node that has changed, DeleteMoved passes ErrSinceChanged or ErrConsumed to the changed callback, and finally returns an
// error.
func (p *Plan) DeleteMoved(
	ctx context.Context, from Place, changed func(path string, err error), progress func(Deletion),
) (Deletion, error) {
	r := remover{from: from, copied: p.copied, owned: p.handover.to != "", progress: progress, changed: changed}
	return r.run(ctx, p.to)
}

// remover deletes a subtree that has been copied or counted.
type remover struct {
	from     Place
	copied   map[string]jute.Guard // if nil, only data and ACLs are compared
	owned    bool                  // the copy has been given to the owner of its destination
	progress func(Deletion)
	changed  func(path string, err error)
	result   Deletion
	failed   error // error for the first node that has changed
}

func (r *remover) run(ctx context.Context, to Source) (Deletion, error) {
	guards, err := supportsGuards(ctx, r.from.Client)
	if err != nil {
		return r.result, err
	}
	nodes, err := r.verify(ctx, to)
	if err != nil {
		return r.result, err
	}
	return r.delete(ctx, nodes, guards)
}

// delete deletes the nodes, which are listed parents first, if they match their guards.
func (r *remover) delete(ctx context.Context, nodes []original, guards bool) (_ Deletion, err error) {
	r.result.Nodes = int64(len(nodes))
	w := Writer{c: r.from.Client}
	for _, n := range slices.Backward(nodes) {
		path := r.from.at(n.path)
		if path == messages.RootPath { // the root cannot be deleted
			continue
		}
		if err = w.deleteSame(ctx, path, n.guard, guards, func(err error) error { return r.deleted(path, n.owner, err) }); err != nil {
			break
		}
	}
	err = w.End(ctx, err) // also updates the counts
	return r.result, cmp.Or(err, r.failed)
}

// deleted handles the result of one delete. A node that has changed is kept, along with its ancestors; the others are still deleted.
func (r *remover) deleted(path string, owner messages.Owner, err error) error {
	gone := errors.Is(err, messages.ErrNoNode)
	switch {
	case client.RejectionOf(err) != nil:
		return err
	case errors.Is(err, messages.ErrBadVersion), errors.Is(err, messages.ErrNotEmpty):
		r.report(path, ErrSinceChanged)
	case gone && r.copied != nil && owner == 0: // the server itself may delete ephemeral nodes, and empty container and TTL nodes
		r.report(path, ErrConsumed)
	case err != nil && !gone:
		return err
	default:
		if r.result.Deleted++; r.progress != nil {
			r.progress(r.result)
		}
	}
	return nil
}

func (r *remover) report(path string, err error) {
	r.changed(path, err)
	if r.failed == nil {
		r.failed = fmt.Errorf("%s: %w", path, err)
	}
}

// verify checks that the copy has all nodes of the subtree and returns them, parents first.
func (r *remover) verify(ctx context.Context, to Source) ([]original, error) {
	type values struct{ data, acl digest }
	copies := map[string]values{}
	err := to.Nodes(ctx, func(n *Node) error {
		copies[n.Path] = values{dataDigest(n.Data), aclDigest(n.ACL)}
		return nil
	})
	if err != nil {
		return nil, err
	}
	from := r.from
	from.Denied = func(path string) {
		err = fmt.Errorf("%w: %s cannot be read and therefore was not copied", ErrDiffers, path)
	}
	var nodes []original
	unseen := maps.Clone(r.copied)
	walked := from.Nodes(ctx, func(n *Node) error {
		nodes = append(nodes, original{n.Path, guardOf(n), n.Owner})
		if n.Owner.IsEphemeral() {
			return err
		}
		delete(unseen, n.Path)
		c, ok := copies[n.Path]
		inherited := r.copied != nil && (r.owned || users.Subtree{Sealed: true}.Opens(n.ACL)) // the copy may be in the subtree of a user
		switch {
		case !ok, c.acl != aclDigest(n.ACL) && !inherited, r.copied != nil && r.copied[n.Path] != guardOf(n):
			r.report(from.at(n.Path), ErrSinceChanged)
		case c.data == dataDigest(n.Data):
		case r.copied == nil: // either side may have changed
			r.report(from.at(n.Path), ErrSinceChanged)
		default:
			r.report(from.at(n.Path), errCopyChanged)
		}
		return err
	})
	if err := cmp.Or(walked, err); err != nil {
		return nil, err
	}
	for _, path := range slices.Sorted(maps.Keys(unseen)) {
		r.report(from.at(path), ErrConsumed)
	}
	if r.failed != nil {
		return nil, fmt.Errorf("%w: %w", ErrDiffers, r.failed)
	}
	return nodes, nil
}
