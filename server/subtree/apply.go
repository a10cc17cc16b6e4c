package subtree

import (
	"context"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// ApplyOptions say what Apply does about nodes that are there already. The zero value leaves them as they are.
type ApplyOptions struct {
	Overwrite bool // those that differ get data and ACL of the source; their versions go on
	Delete    bool // those that the source lacks are deleted
	Move      bool // Plan.DeleteMoved follows, so the identity of each node of the source is kept
	// Left hears of each node that stays as it is, though it should not, and why: others have changed it since Compare, or a right is
	// missing. It may be nil.
	Left func(path string, err error)
	// Progress hears how far it has come, at each node; it may be nil.
	Progress func(Applied)
}

// Applied is what Apply has done.
type Applied struct {
	Path    string `json:"path"`
	Added   int64  `json:"added"`
	Changed int64  `json:"changed"`
	Deleted int64  `json:"deleted"`
	Left    int64  `json:"left"`  // nodes that ApplyOptions.Left has heard of
	Bytes   int64  `json:"bytes"` // of the data that was written
}

// ErrSinceChanged tells of a node that others have made, changed or deleted since it was looked at.
var ErrSinceChanged = errors.New("it was changed meanwhile")

// ErrMasked tells of ACLs that nobody could use.
var ErrMasked = errors.New("the source shows ACLs without the hashes of their passwords, as its user may not administer the nodes: " +
	"with these ACLs nobody could use them; log in there as somebody who may")

// applier carries out a Plan.
type applier struct {
	*Plan
	o      ApplyOptions
	w      writer
	result Applied
	guards bool // see supportsGuards
	// missing is how many more children a node has had at the source, by its path relative to the top.
	missing map[string]int32
}

// Apply adds what is missing, and changes and deletes what the options say, as far as it is as Compare has seen it. What was
// interrupted goes on with a new Compare: nodes that are the same are passed over.
func (p *Plan) Apply(ctx context.Context, o ApplyOptions) (Applied, error) {
	a := &applier{Plan: p, o: o, w: writer{c: p.to.Client}, result: Applied{Path: p.Path}, missing: map[string]int32{}}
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
	err = a.w.end(ctx, err)
	if err == nil && o.Delete {
		err = a.deleteSurplus(ctx)
	}
	if err == nil {
		err = a.raiseAll(ctx)
	}
	return a.result, err
}

func (a *applier) node(ctx context.Context, n *Node) error {
	now, path := a.now[n.Path], a.to.at(n.Path)
	if a.o.Move && !n.Owner.IsEphemeral() {
		a.copied[n.Path] = guardOf(n)
	}
	if n.Owner.IsEphemeral() || now != nil && now.ephemeral {
		return nil
	}
	if now != nil && n.Creates > now.creates {
		a.missing[n.Path] = n.Creates - now.creates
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

// countChild counts a node that is made for the one above it.
func (a *applier) countChild(path string) {
	up := above(path)
	switch {
	case path == "":
	case a.missing[up] > 1:
		a.missing[up]--
	default:
		delete(a.missing, up)
	}
}

// add makes a node, with counters and times where the user may.
func (a *applier) add(n *Node, path string) *write {
	at := a.to.Client.ServerPath(path)
	r := &write{path: path, bytes: len(n.Data), done: a.count(path, &a.result.Added, len(n.Data))}
	if a.Counters {
		q := &jute.PutRequest{
			Path: at, Data: n.Data, ACL: n.ACL, Owner: n.Owner, Ctime: n.Ctime, Mtime: n.Mtime, Version: n.Version, Aversion: n.Aversion,
			Creates: n.Creates, Counted: a.isCounted(n),
		}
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

// isCounted tells whether the parent's count of children has a node already: a parent that was put has the count of the source. One that
// others have made goes on counting.
func (a *applier) isCounted(n *Node) bool {
	if n.Path == "" {
		return false
	}
	up := a.now[above(n.Path)]
	return up == nil || up.whole
}

// isPut tells whether a put was carried out. If a leader was lost between its two transactions, the same put with PutChange completes it.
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

// holds tells whether a node has these data.
func (a *applier) holds(ctx context.Context, path string, data []byte) bool {
	got, _, err := a.to.Client.Get(ctx, path)
	return err == nil && dataDigest(got) == dataDigest(data)
}

// change gives an existing node what the source has, over the versions that Compare has seen.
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
		changed = new(int64) // the node counts once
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

// count makes what hears of a write's end. That others were faster ends nothing but this write.
func (a *applier) count(path string, counter *int64, bytes int) func(error) error {
	return func(err error) error {
		switch {
		case err == nil:
			*counter++
			a.result.Bytes += int64(bytes)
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
		g := jute.Guard{Czxid: now.czxid, Version: now.version, Aversion: now.aversion, Creates: now.creates}
		if err := a.w.deleteSame(ctx, full, g, a.guards, a.count(full, &a.result.Deleted, 0)); err != nil {
			return a.w.end(ctx, err)
		}
	}
	return a.w.end(ctx, nil)
}

// raiseAll lets sequential nodes go on with the numbers of the source.
func (a *applier) raiseAll(ctx context.Context) error {
	for path, by := range a.missing {
		err := raiseCreates(ctx, a.to.Client, a.to.at(path), by)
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
