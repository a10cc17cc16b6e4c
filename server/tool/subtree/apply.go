package subtree

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// ApplyOptions specify how Apply treats nodes that already exist. The zero value leaves them unchanged.
type ApplyOptions struct {
	Overwrite bool // nodes that differ get the source's data and ACL; their versions keep increasing
	Delete    bool // nodes that are not in the source are deleted
	Move      bool // Plan.DeleteMoved will follow, so the identity of each source node is recorded
	// Left is called, with the error, for each node that could not be changed, either because another client changed it after Compare or
	// because a permission is missing. It may be nil.
	Left func(path string, err error)
	// Progress is called after each node. It may be nil.
	Progress func(Applied)
}

// Applied summarizes what Apply did.
type Applied struct {
	Path    string `json:"path"`
	Added   int64  `json:"added"`
	Changed int64  `json:"changed"`
	Deleted int64  `json:"deleted"`
	Left    int64  `json:"left"`  // nodes reported to ApplyOptions.Left
	Bytes   int64  `json:"bytes"` // size of the data written
	// Raised is the number of existing nodes whose next sequence number an administrator advanced by a large amount.
	Raised int64 `json:"raised,omitempty"`
}

// ErrSinceChanged reports a node that another client created, changed or deleted after it was read.
var ErrSinceChanged = errors.New("it was changed concurrently")

// ErrMasked reports ACLs without password hashes, which would make the copied nodes inaccessible.
var ErrMasked = errors.New("the source's ACLs have no password hashes because they were read without the admin permission, so the copied " +
	"nodes would be inaccessible; log in to the source as a user with that permission")

// applier executes a Plan.
type applier struct {
	*Plan
	o      ApplyOptions
	w      Writer
	result Applied
	guards bool // see supportsGuards
	// missing maps a node's relative path to the difference between its count of created children at the source and at the destination.
	missing map[string]int64
	wanted  map[string]int64 // the counts at the source, for the nodes in missing that exist at the destination
}

// Apply adds the missing nodes. Depending on the options, it also changes and deletes existing nodes, but only those that have not
// changed since Compare. To resume after an interruption, call Compare again; identical nodes are skipped.
func (p *Plan) Apply(ctx context.Context, o ApplyOptions) (Applied, error) {
	a := &applier{
		Plan: p, o: o, w: Writer{c: p.to.Client}, result: Applied{Path: p.Path}, missing: map[string]int64{}, wanted: map[string]int64{},
	}
	if p.Masked > 0 {
		return a.result, ErrMasked
	}
	if o.Move {
		p.copied = map[string]jute.Guard{}
	}
	if o.Overwrite && p.Changed > 0 || o.Delete && p.Surplus > 0 {
		var err error
		if a.guards, err = supportsGuards(ctx, p.to.Client); err != nil {
			return a.result, err
		}
	}
	err := p.source.Nodes(ctx, func(n *Node) error { return a.node(ctx, n) })
	err = a.w.End(ctx, err)
	if err == nil && o.Delete {
		err = a.deleteSurplus(ctx)
	}
	if err == nil {
		err = a.raiseAll(ctx)
	}
	return a.result, err
}

func (a *applier) node(ctx context.Context, n *Node) error {
	if err := a.reassign(ctx, n); err != nil {
		return err
	}
	now, path := a.now[n.Path], a.to.at(n.Path)
	if a.o.Move && !n.Owner.IsEphemeral() {
		a.copied[n.Path] = guardOf(n)
	}
	if n.Owner.IsEphemeral() || now != nil && now.ephemeral {
		return nil
	}
	if now != nil && n.Creates > now.creates {
		a.missing[n.Path] = n.Creates - now.creates
		a.wanted[n.Path] = n.Creates
	} else if now == nil && n.Creates > 0 && !a.Counters {
		a.missing[n.Path] = n.Creates
	}
	if now == nil {
		a.countChild(n.Path)
		return a.w.send(ctx, a.add(n, path))
	}
	if !a.o.Overwrite {
		return nil
	}
	return a.change(ctx, n, path, now)
}

// countChild accounts for the creation of a node in its parent's count of children.
func (a *applier) countChild(path string) {
	up := parentOf(path)
	switch {
	case path == "":
	case a.missing[up] > 1:
		a.missing[up]--
	default:
		delete(a.missing, up)
	}
}

// add returns the write that creates a node, with its counters and timestamps if the user is permitted to set them.
func (a *applier) add(n *Node, path string) *write {
	at := a.to.Client.ServerPath(path)
	r := &write{path: path, bytes: len(n.Data), done: a.count(path, &a.result.Added, len(n.Data))}
	if a.Counters {
		q := &jute.PutRequest{
			Path: at, Data: n.Data, ACL: n.ACL, Owner: n.Owner, Ctime: n.Ctime, Mtime: n.Mtime, Version: n.Version, Aversion: n.Aversion,
			Creates: n.Creates, Counted: a.isCounted(n),
		}
		done := r.done
		r.done = func(err error) error { return done(explainExcess(err, path, n.Creates)) }
		r.op, r.record = messages.OpPut, q
		r.settled = func(ctx context.Context) bool { return a.isPut(ctx, path, q) }
		return r
	}
	o := client.CreateOptions{ACL: n.ACL}
	r.op = messages.OpCreate
	switch {
	case n.Owner.IsContainer():
		o.Mode, r.op = client.Container, messages.OpCreateContainer
	case n.Owner.TTL() > 0:
		o.Mode, r.op = client.PersistentTTL, messages.OpCreateTTL
	}
	r.record = client.CreateRecord(r.op, jute.CreateRequest{Path: at, Data: n.Data, ACL: n.ACL, Flags: int32(o.Mode), TTL: n.Owner.TTL()})
	r.settled = func(ctx context.Context) bool { return a.holds(ctx, path, n.Data) }
	return r
}

// isCounted reports whether the parent's count of created children already includes the node. That is the case if the parent was
// written by a put, which copies the count from the source. If another client created the parent, its count increases with each new
// child.
func (a *applier) isCounted(n *Node) bool {
	if n.Path == "" {
		return false
	}
	up := a.now[parentOf(n.Path)]
	return up == nil || up.whole
}

// isPut reports whether a put was executed. If the leader was lost between the put's two transactions, isPut completes it with
// PutChange.
func (a *applier) isPut(ctx context.Context, path string, q *jute.PutRequest) bool {
	data, stat, err := a.to.Client.Get(ctx, path)
	if err != nil || dataDigest(data) != dataDigest(q.Data) || stat.Ctime != q.Ctime {
		return false
	}
	if stat.Version >= q.Version && (stat.Mtime != stat.Ctime || q.Mtime == q.Ctime) {
		return true
	}
	rest := *q
	rest.Path, rest.Mode = path, jute.PutChange
	_, err = a.to.Client.Put(ctx, rest)
	return err == nil
}

// holds reports whether a node has the given data.
func (a *applier) holds(ctx context.Context, path string, data []byte) bool {
	got, _, err := a.to.Client.Get(ctx, path)
	return err == nil && dataDigest(got) == dataDigest(data)
}

// change updates an existing node to match the source, conditional on the versions that Compare saw.
func (a *applier) change(ctx context.Context, n *Node, path string, now *existing) error {
	at := a.to.Client.ServerPath(path)
	data, acl := now.data != dataDigest(n.Data), !n.keepACL && !now.hasACL(n.ACL)
	if data {
		r := &write{path: path, op: messages.OpSetData, bytes: len(n.Data), done: a.count(path, &a.result.Changed, len(n.Data))}
		r.record = &jute.SetDataRequest{Path: at, Data: n.Data, Version: now.version}
		if a.guards {
			r.record = &guarded{
				&jute.SetDataRequest{Path: at, Data: n.Data, Version: jute.GuardedVersion},
				jute.Guard{Czxid: now.czxid, Version: now.version, Aversion: -1, Creates: -1},
			}
		}
		r.settled = func(ctx context.Context) bool { return a.holds(ctx, path, n.Data) }
		if err := a.w.send(ctx, r); err != nil {
			return err
		}
	}
	if !acl {
		return nil
	}
	changed := &a.result.Changed
	if data {
		changed = new(int64) // count the node only once
	}
	r := &write{path: path, op: messages.OpSetACL, done: a.count(path, changed, 0)}
	r.record = &jute.SetACLRequest{Path: at, ACL: n.ACL, Version: now.aversion}
	if a.guards {
		r.record = &guarded{
			&jute.SetACLRequest{Path: at, ACL: n.ACL, Version: jute.GuardedVersion},
			jute.Guard{Czxid: now.czxid, Version: -1, Aversion: now.aversion, Creates: -1},
		}
	}
	r.settled = func(ctx context.Context) bool {
		got, _, err := a.to.Client.ACL(ctx, path)
		return err == nil && aclDigest(got) == aclDigest(n.ACL)
	}
	return a.w.send(ctx, r)
}

// count returns the completion callback for a write. A conflict with another client fails only this write.
func (a *applier) count(path string, counter *int64, bytes int) func(error) error {
	return func(err error) error {
		switch {
		case err == nil:
			*counter++
			a.result.Bytes += int64(bytes)
		case client.RejectionOf(err) != nil:
			return err
		case errors.Is(err, messages.ErrNodeExists), errors.Is(err, messages.ErrBadVersion), errors.Is(err, messages.ErrNotEmpty),
			errors.Is(err, messages.ErrNoNode):
			a.left(path, fmt.Errorf("%w: %w", ErrSinceChanged, err))
		default:
			return err
		}
		if a.o.Progress != nil {
			a.o.Progress(a.result)
		}
		return nil
	}
}

func (a *applier) left(path string, err error) {
	a.result.Left++
	if a.o.Left != nil {
		a.o.Left(path, err)
	}
}

func (a *applier) deleteSurplus(ctx context.Context) error {
	for _, path := range a.surplus() {
		full, now := a.to.at(path), a.now[path]
		g := jute.Guard{Czxid: now.czxid, Version: now.version, Aversion: now.aversion, Creates: int32(now.creates & math.MaxInt32)}
		if err := a.w.deleteSame(ctx, full, g, a.guards, a.count(full, &a.result.Deleted, 0)); err != nil {
			return a.w.End(ctx, err)
		}
	}
	return a.w.End(ctx, nil)
}

// raiseAll advances sequence counters so that sequential nodes continue with the source's numbers.
func (a *applier) raiseAll(ctx context.Context) error {
	for path, by := range a.missing {
		var err error
		// Without keeper.compatible, creating children cannot take a count beyond 2³¹-1, but only a put reports that.
		if a.Counters && (by > maxRaise || a.wanted[path] > math.MaxInt32) {
			if err = putCreates(ctx, a.to.Client, a.to.at(path), a.wanted[path]); err == nil {
				a.result.Raised++
			}
		} else {
			err = raiseCreates(ctx, a.to.Client, a.to.at(path), by)
		}
		switch {
		case err == nil, errors.Is(err, messages.ErrNoNode):
		case ctx.Err() != nil, ignoreCode(err) != nil && !errors.Is(err, ErrCounter):
			return err
		default:
			a.left(a.to.at(path), err)
		}
	}
	return nil
}
