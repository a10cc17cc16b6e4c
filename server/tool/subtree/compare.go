package subtree

import (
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

// Plan holds the changes that Compare found necessary to make a destination match a source.
type Plan struct {
	Path       string `json:"path"`
	Added      int64  `json:"added"`   // nodes that are missing
	Changed    int64  `json:"changed"` // nodes with different data or a different ACL
	Same       int64  `json:"same"`
	Surplus    int64  `json:"surplus"`    // nodes that are not in the source, excluding those kept
	Kept       int64  `json:"kept"`       // existing ephemeral nodes and their ancestors, which are never changed
	Ephemerals int64  `json:"ephemerals"` // ephemeral nodes in the source, which are skipped
	Bytes      int64  `json:"bytes"`      // data size of all nodes that are missing or differ
	// Masked counts source nodes whose ACL lacks its password hashes. Copies of them would be inaccessible.
	Masked int64 `json:"masked"`
	// Counters indicates that versions, timestamps and counters can be preserved, because the user has full permissions at the
	// destination.
	Counters bool `json:"counters"`
	// Examples lists the first few paths that exist and differ.
	Examples []string `json:"-"`
	// OtherUsers lists the users that the written ACLs admit to a subtree that they do not own, as "scheme:name".
	OtherUsers []string `json:"other_users,omitempty"`

	source   Source
	to       Place
	now      map[string]*existing
	copied   map[string]jute.Guard // the source's nodes as Apply read them; set only with ApplyOptions.Move
	handover handover
	probed   map[string]ownership // by relative path
	knowsPut bool                 // the destination runs Troupe, so it may have subtrees

	largestAdd, largestChange request
}

// existing is the state of a node at the destination.
type existing struct {
	data, acl         digest
	version, aversion int32
	creates           int64
	ctime             int64
	czxid             messages.Zxid
	ephemeral         bool
	masked            bool // the ACL was returned without password hashes
	private           bool // see ownership; determined only if the source's node is open
	sealed            bool // like private, for the read permission
	stays             bool // the node is in the source, or is an ancestor of an ephemeral node
	whole             bool // the node was created as a copy of the source node, including the count of created children
}

// ChangeKind is the action to take on a node.
type ChangeKind string

// Kinds of changes.
const (
	Add    ChangeKind = "add"
	Modify ChangeKind = "change"
	Delete ChangeKind = "delete"
)

// Change describes the change to one node in a Plan.
type Change struct {
	Kind ChangeKind `json:"change"`
	Path string     `json:"path"`
	Data bool       `json:"data,omitempty"` // with Modify: the data differs
	ACL  bool       `json:"acl,omitempty"`  // with Modify: the ACL differs
}

// maxExamples is the maximum length of Plan.Examples.
const maxExamples = 10

// Errors for invalid destinations.
var (
	ErrSystem        = errors.New("nodes under /zookeeper are reserved for the ensemble")
	ErrParentMissing = errors.New("the parent node does not exist")
)

// Compare determines what Apply would do at the destination. The optional callback each is called for every node that is missing or
// different at the destination, or that is not in the source. Memory use grows with the number of nodes already at the destination.
func Compare(ctx context.Context, source Source, to Place, each func(Change) error) (*Plan, error) {
	p := &Plan{Path: to.Path, source: source, to: to, now: map[string]*existing{}, probed: map[string]ownership{}}
	if each == nil {
		each = func(Change) error { return nil }
	}
	if err := p.readDestination(ctx); err != nil {
		return nil, err
	}
	err := source.Nodes(ctx, func(n *Node) error {
		if err := errors.Join(p.reassign(ctx, n), p.notePrivate(ctx, n), p.noteOtherUsers(ctx, n)); err != nil {
			return err
		}
		return p.compare(n, each)
	})
	if err != nil {
		return nil, err
	}
	for _, path := range slices.Sorted(maps.Keys(p.now)) {
		if e := p.now[path]; e.ephemeral && !e.stays {
			p.keep(path)
		}
	}
	for _, path := range p.surplus() {
		p.Surplus++
		if err := each(Change{Kind: Delete, Path: to.at(path)}); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// readDestination reads the nodes that exist at the destination.
func (p *Plan) readDestination(ctx context.Context) error {
	c, path := p.to.Client, p.to.Path
	if messages.HasPathPrefix(c.ServerPath(path), messages.SystemPath) {
		return fmt.Errorf("%s: %w", path, ErrSystem)
	}
	var err error
	if p.Counters, p.knowsPut, err = keepsCounters(ctx, c); err != nil {
		return err
	}
	if err := ignoreCode(c.Sync(ctx, messages.RootPath)); err != nil { // a lagging server could show nothing to do
		return err
	}
	_, err = c.Exists(ctx, path)
	if errors.Is(err, messages.ErrNoNode) {
		if _, err = c.Exists(ctx, messages.ParentPath(path)); errors.Is(err, messages.ErrNoNode) {
			err = fmt.Errorf("%s: %w: create %s first", path, ErrParentMissing, messages.ParentPath(path))
		}
		return err
	}
	if err != nil {
		return err
	}
	return p.to.walk(ctx, func(w *client.Walked) error {
		p.now[relative(path, w.Path)] = &existing{
			data: dataDigest(w.Data), acl: aclDigest(w.ACL), version: w.Stat.Version, aversion: w.Stat.Aversion, creates: walkedCreates(w),
			ctime: w.Stat.Ctime, czxid: w.Stat.Czxid, ephemeral: w.Stat.EphemeralOwner != 0, masked: IsMasked(w.ACL),
		}
		return nil
	})
}

// notePrivate determines whether the destination keeps its ACL although the source's node is open. Parents precede their children.
func (p *Plan) notePrivate(ctx context.Context, n *Node) (err error) {
	now := p.now[n.Path]
	switch {
	case now == nil:
	case n.Path != "" && p.now[parentOf(n.Path)] != nil && p.now[parentOf(n.Path)].private:
		now.private, now.sealed = true, p.now[parentOf(n.Path)].sealed
	case !n.keepACL && (users.Subtree{Sealed: true}).Opens(n.ACL) && !now.hasACL(n.ACL):
		var all, read ownership
		path := p.to.Client.ServerPath(p.to.at(n.Path))
		all, err = probeOwnership(ctx, p.to.Client, path, messages.PermAll)
		if all.private {
			read, err = probeOwnership(ctx, p.to.Client, path, messages.PermRead)
		}
		now.private, now.sealed = all.private, read.private
	}
	return err
}

func (p *Plan) compare(n *Node, each func(Change) error) error {
	now := p.now[n.Path]
	if now != nil {
		now.stays = true
		now.whole = now.ctime == n.Ctime && now.creates >= n.Creates
	}
	switch {
	case n.Owner.IsEphemeral():
		p.Ephemerals++
		return nil
	case now != nil && now.ephemeral:
		p.Kept++
		return nil
	}
	change := Change{Kind: Add, Path: p.to.at(n.Path)}
	if now != nil {
		change.Kind, change.Data, change.ACL = Modify, now.data != dataDigest(n.Data), !n.keepACL && !now.hasACL(n.ACL)
	}
	switch {
	case now == nil:
		p.Added++
	case !change.Data && !change.ACL:
		p.Same++
		return nil
	default:
		p.Changed++
		if len(p.Examples) < maxExamples {
			p.Examples = append(p.Examples, change.Path)
		}
	}
	if IsMasked(n.ACL) {
		p.Masked++
	}
	p.Bytes += int64(len(n.Data))
	p.noteSize(n, change)
	return each(change)
}

// hasACL compares the parts of the ACL that the user is allowed to see.
func (e *existing) hasACL(acl []messages.ACL) bool {
	if e.private && (users.Subtree{Sealed: e.sealed}).Opens(acl) {
		return true
	}
	if e.masked {
		acl = mask(acl)
	}
	return e.acl == aclDigest(acl)
}

// keep marks a node and its ancestors so that they are not deleted.
func (p *Plan) keep(path string) {
	for {
		if e := p.now[path]; e == nil || e.stays {
			return
		}
		p.now[path].stays = true
		p.Kept++
		if path == "" {
			return
		}
		path = parentOf(path)
	}
}

// surplus returns the nodes that are not in the source, children before their parents.
func (p *Plan) surplus() []string {
	var paths []string
	for path, e := range p.now {
		if !e.stays {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	slices.Reverse(paths)
	return paths
}
