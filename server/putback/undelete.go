package putback

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/history"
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

// ErrParentMissing indicates that the parent of the node to restore does not exist.
var ErrParentMissing = errors.New("the parent node does not exist")

// Undelete restores the missing nodes of a subtree. The argument as is the destination path. Counters are set higher than the nodes'
// former values. A node that already exists keeps its data, but its sequence numbers continue after those of the deleted node. The
// progress callback may be nil.
func Undelete(ctx context.Context, t Target, s *history.Subtree, as string, dryRun bool, progress func(Undeleted)) (Undeleted, error) {
	u := &undeletion{Target: t, Subtree: s, as: as, left: make([]int, 0, len(s.Nodes)), progress: progress}
	u.result = Undeleted{Nodes: len(s.Nodes), Examples: []string{}}
	if !messages.ValidPath(as) || messages.HasPathPrefix(as, messages.SystemPath) || (as == messages.RootPath && s.Path != as) {
		return u.result, fmt.Errorf("cannot restore to %q: the path is invalid or reserved", as)
	}
	if !dryRun {
		var err error
		if u.guards, err = t.await(ctx); err != nil {
			return u.result, err
		}
	}
	if up, err := t.lookup(messages.ParentPath(as)); err != nil || !up.exists {
		return u.result, errors.Join(err, fmt.Errorf("%s: %w: restore %s first, or specify another destination",
			as, ErrParentMissing, messages.ParentPath(as)))
	}
	u.owners = ownersInHistory(ctx, t.History, s)
	if err := u.owners.readCurrent(&t); err != nil {
		return u.result, err
	}
	if err := u.compare(); err != nil || dryRun {
		return u.result, err
	}
	if u.result.Behind > 0 && !u.guards {
		return u.result, fmt.Errorf("nothing was restored, because the sequence numbers at %s must be advanced: %w", as, client.ErrNoPut)
	}
	for range maxPasses {
		if err := u.pass(ctx); err != nil || len(u.left) == 0 {
			return u.result, err
		}
	}
	return u.result, fmt.Errorf("%s under %s could not be restored because clients keep changing the subtree; try "+
		"again", messages.Plural(len(u.left), "node"), as)
}

type undeletion struct {
	Target
	*history.Subtree
	as       string
	left     []int // indices of the nodes that remain to be written
	guards   bool  // the leader supports jute.PutCreates
	owners   owners
	result   Undeleted
	progress func(Undeleted)
}

// destination returns the path that a node is restored to.
func (u *undeletion) destination(n *history.Node) string {
	return path.Join(u.as, n.Path[len(u.Path):])
}

// compare determines which nodes are missing.
func (u *undeletion) compare() error {
	for i := range u.Nodes {
		n := &u.Nodes[i]
		now, err := u.lookup(u.destination(n))
		if err != nil {
			return err
		}
		if now.exists && !halfWritten(&now, n) {
			u.result.Existing++
			if behind(&now, n) {
				u.left = append(u.left, i)
				u.result.Behind++
			}
			continue
		}
		u.left = append(u.left, i)
		u.result.Missing++
		u.result.OtherUsers = u.owners.appendOthers(u.result.OtherUsers, u.destination(n), u.owners.acl(n, u.destination(n)))
		u.result.Bytes += int64(len(n.Data))
		if len(u.result.Examples) < maxExamples {
			u.result.Examples = append(u.result.Examples, u.destination(n))
		}
	}
	return nil
}

// halfWritten reports whether a node is the result of the first half of a put whose second half was lost in a leader change.
func halfWritten(now *live, n *history.Node) bool {
	return now.Ctime == n.Ctime && now.Mtime == n.Ctime && now.Czxid == now.Mzxid && now.Czxid != n.Czxid &&
		(n.Mtime != n.Ctime || now.Version == 0 && n.Version != 0)
}

// behind reports whether a node that a client created in place of a deleted one could repeat the deleted node's sequence numbers or
// cversion.
func behind(now *live, n *history.Node) bool {
	return now.exists && !now.Owner.IsEphemeral() && now.Czxid != n.Czxid && n.Creates > 0 && now.Creates <= n.Creates &&
		(now.Creates < math.MaxInt32 || n.ExcessCreates > 0 && now.ExcessCreates <= n.ExcessCreates)
}

// request returns the put that a node still needs, or nil.
func (u *undeletion) request(n *history.Node) (*jute.PutRequest, error) {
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
		return &jute.PutRequest{Path: q.Path, Mode: q.Mode, Creates: q.Creates, ExcessCreates: q.ExcessCreates}, nil
	}
	return nil, nil // a reply was lost, or a client created the node
}

// pass writes the remaining nodes and then determines which ones still remain.
func (u *undeletion) pass(ctx context.Context) error {
	raised := map[string]bool{}
	w := &writer{ctx: ctx, c: u.Client, done: func(path string, bytes int) {
		if raised[path] {
			return
		}
		u.result.Put++
		u.result.PutBytes += int64(bytes)
		if u.progress != nil {
			u.progress(u.result)
		}
	}}
	for _, i := range u.left {
		q, err := u.request(&u.Nodes[i])
		if err != nil {
			return err
		}
		if q == nil {
			continue
		}
		if q.Mode == jute.PutCreates {
			raised[q.Path] = true
		} else {
			q.ACL = u.owners.acl(&u.Nodes[i], q.Path)
		}
		if err := w.put(q); err != nil {
			return err
		}
	}
	if err := w.flush(); err != nil {
		return err
	}
	if !w.needsRetry {
		u.left = nil
		return nil
	}
	if _, err := u.await(ctx); err != nil {
		return err
	}
	var left []int
	for _, i := range u.left {
		q, err := u.request(&u.Nodes[i])
		if err != nil {
			return err
		}
		if q != nil {
			left = append(left, i)
		}
	}
	u.left = left
	return nil
}
