package restore

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// Undeleted describes what Undelete did, or would do in a dry run.
type Undeleted struct {
	Nodes    int   `json:"nodes"`          // nodes in the original subtree
	Missing  int   `json:"missing"`        // nodes that are missing and get restored
	Bytes    int64 `json:"missing_bytes"`  // data size of the missing nodes
	Existing int   `json:"existing_nodes"` // nodes that already exist and are left unchanged
	// Behind counts the existing nodes whose sequence counters are behind those of the deleted nodes and must be advanced.
	Behind   int   `json:"sequences_behind"`
	Put      int   `json:"put"` // nodes restored so far
	PutBytes int64 `json:"put_bytes"`
	// Examples lists the paths of the first few missing nodes.
	Examples []string `json:"examples"`
	// OtherUsers lists the users that the restored ACLs admit to a subtree that they do not own, as "scheme:name".
	OtherUsers []string `json:"other_users,omitempty"`
}

// maxExamples is the maximum length of Undeleted.Examples.
const maxExamples = 10

// Undelete restores the missing nodes of a subtree. The argument as is the destination path. Counters are set higher than the nodes'
// former values. A node that already exists keeps its data, but its sequence numbers continue after those of the deleted node. The
// progress callback may be nil.
func Undelete(ctx context.Context, t Target, s *history.Subtree, as string, dryRun bool, progress func(Undeleted)) (Undeleted, error) {
	u := &undeletion{Target: t, Subtree: s, as: as, progress: progress}
	u.result = Undeleted{Examples: []string{}}
	if !messages.ValidPath(as) || messages.HasPathPrefix(as, messages.SystemPath) || (as == messages.RootPath && s.Path != as) {
		return u.result, fmt.Errorf("cannot restore to %q: the path is invalid or reserved", as)
	}
	var guards bool
	var err error
	if !dryRun {
		if guards, err = t.await(ctx); err != nil {
			return u.result, err
		}
	}
	if up, err := t.lookup(messages.ParentPath(as)); err != nil || !up.exists {
		return u.result, errors.Join(err, fmt.Errorf("%s: %w: restore %s first, or specify another destination",
			as, subtree.ErrParentMissing, messages.ParentPath(as)))
	}
	if u.owners, err = t.readOwners(s.Tree); err != nil {
		return u.result, err
	}
	if err := eachStored(ctx, s.Tree, s.Path, u.compare); err != nil || dryRun {
		return u.result, err
	}
	if u.result.Behind > 0 && !guards {
		return u.result, fmt.Errorf("nothing was restored, because the sequence numbers at %s must be advanced: %w", as, client.ErrNoPut)
	}
	err = t.repeat(ctx, as, func(p *pass, _ bool) error { return u.write(ctx, p) })
	return u.result, err
}

type undeletion struct {
	Target
	*history.Subtree
	as       string
	needed   []bool // whether compare found each node missing or behind, in the order of eachStored
	owners   owners
	result   Undeleted
	progress func(Undeleted)
}

// destination returns the path that a node is restored to.
func (u *undeletion) destination(n *node) string {
	return path.Join(u.as, n.Path[len(u.Path):])
}

// compare determines whether a node is missing.
func (u *undeletion) compare(n *node) error {
	to := u.destination(n)
	now, err := u.lookup(to)
	if err != nil {
		return err
	}
	missing := !now.exists || halfWritten(&now, n)
	u.needed = append(u.needed, missing || behind(&now, n))
	u.result.Nodes++
	if !missing {
		u.result.Existing++
		if behind(&now, n) {
			u.result.Behind++
		}
		return nil
	}
	u.result.Missing++
	u.result.OtherUsers = u.owners.appendOthers(u.result.OtherUsers, to, u.owners.acl(n, to))
	u.result.Bytes += int64(len(n.Data))
	if len(u.result.Examples) < maxExamples {
		u.result.Examples = append(u.result.Examples, to)
	}
	return u.checkSize(n)
}

// halfWritten reports whether a node is the result of the first half of a put whose second half was lost in a leader change.
func halfWritten(now *live, n *node) bool {
	return now.Ctime == n.Ctime && now.Mtime == n.Ctime && now.Czxid == now.Mzxid && now.Czxid != n.Czxid &&
		(n.Mtime != n.Ctime || now.Version == 0 && n.Version != 0)
}

// behind reports whether a node that a client created in place of a deleted one could repeat the deleted node's sequence numbers or
// cversion.
func behind(now *live, n *node) bool {
	return now.exists && !now.Owner.IsEphemeral() && now.Czxid != n.Czxid && n.Creates > 0 && now.Creates <= n.Creates &&
		(now.Creates < math.MaxInt32 || n.Creates > math.MaxInt32)
}

// request returns the put that a node still needs, or nil.
func (u *undeletion) request(n *node) (*jute.PutRequest, error) {
	now, err := u.lookup(u.destination(n))
	if err != nil {
		return nil, err
	}
	var reserve int32
	if u.TimeMs == 0 { // the counters are from an arbitrary point in history, so they may have grown afterward
		if reserve, err = u.reserve(u.At, &now, n); err != nil {
			return nil, err
		}
	}
	switch {
	case !now.exists:
		return request(n, &now, u.destination(n), jute.PutNew, reserve), nil
	case halfWritten(&now, n):
		return request(n, &now, u.destination(n), jute.PutChange, reserve), nil
	case behind(&now, n):
		q := request(n, &now, u.destination(n), jute.PutCreates, reserve)
		return &jute.PutRequest{Path: q.Path, Mode: q.Mode, Creates: q.Creates}, nil
	}
	return nil, nil // a reply was lost, or a client created the node
}

// write sends the requests that are still needed.
func (u *undeletion) write(ctx context.Context, p *pass) error {
	next := 0
	return eachStored(ctx, u.Tree, u.Path, func(n *node) error {
		needed := u.needed[next]
		next++
		if !needed {
			return nil
		}
		q, err := u.request(n)
		if q == nil {
			return err
		}
		if q.Mode == jute.PutCreates {
			return p.put(ctx, q, func() {})
		}
		q.ACL = u.owners.acl(n, q.Path)
		return p.put(ctx, q, func() {
			u.result.Put++
			u.result.PutBytes += int64(len(q.Data))
			if u.progress != nil {
				u.progress(u.result)
			}
		})
	})
}
