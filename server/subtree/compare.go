package subtree

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// Plan is what it takes to bring a source to a place, as Compare has found it.
type Plan struct {
	Path       string `json:"path"`
	Added      int64  `json:"added"`   // nodes that are missing
	Changed    int64  `json:"changed"` // nodes with other data or another ACL
	Same       int64  `json:"same"`
	Surplus    int64  `json:"surplus"`    // nodes that the source lacks, without those that are kept
	Kept       int64  `json:"kept"`       // ephemerals that are there, and what is above them: they are never changed
	Ephemerals int64  `json:"ephemerals"` // nodes of the source that belong to sessions and are left out
	Bytes      int64  `json:"bytes"`      // of the data of all nodes that are missing or differ
	// Masked are nodes of the source whose ACL has lost the hashes of passwords: nobody could use them.
	Masked int64 `json:"masked"`
	// Counters tells that versions, times and counters can be kept, because the user may do everything there.
	Counters bool `json:"counters"`
	// Examples are the first paths that exist and differ.
	Examples []string `json:"-"`

	source Source
	to     Place
	now    map[string]*existing
	copied map[string]jute.Guard // the source's nodes as Apply has read them, with ApplyOptions.Move
}

// existing is what there is of a node.
type existing struct {
	data, acl         digest
	version, aversion int32
	creates           int32
	ctime             int64
	czxid             messages.Zxid
	ephemeral         bool
	masked            bool // the ACL is shown without hashes
	stays             bool // the source has it, or it is above an ephemeral
	whole             bool // it was made as the source has it, with the count of all its children
}

// ChangeKind is what happens to a node.
type ChangeKind string

// Kinds of changes.
const (
	Add    ChangeKind = "add"
	Modify ChangeKind = "change"
	Delete ChangeKind = "delete"
)

// Change is one node of a Plan.
type Change struct {
	Kind ChangeKind `json:"change"`
	Path string     `json:"path"`
	Data bool       `json:"data,omitempty"` // with Modify: the data differ
	ACL  bool       `json:"acl,omitempty"`  // with Modify: the ACL differs
}

// mostExamples is how many paths are kept as examples.
const mostExamples = 10

// Errors of places that nothing can be brought to.
var (
	ErrSystem        = errors.New("below /zookeeper an ensemble keeps what is its own")
	ErrParentMissing = errors.New("the node above it is missing")
)

// Compare finds out what Apply would do at a place. each hears of every node that is missing or different there, or that the source
// lacks; it may be nil. Memory is needed for the nodes that are there already.
func Compare(ctx context.Context, source Source, to Place, each func(Change) error) (*Plan, error) {
	p := &Plan{Path: to.Path, source: source, to: to, now: map[string]*existing{}}
	if each == nil {
		each = func(Change) error { return nil }
	}
	if err := p.look(ctx); err != nil {
		return nil, err
	}
	err := source.Nodes(ctx, func(n *Node) error { return p.compare(n, each) })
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

// look reads what there is.
func (p *Plan) look(ctx context.Context) error {
	c, path := p.to.Client, p.to.Path
	if messages.HasPathPrefix(c.ServerPath(path), messages.SystemPath) {
		return fmt.Errorf("%s: %w", path, ErrSystem)
	}
	var err error
	if p.Counters, err = keepsCounters(ctx, c); err != nil {
		return err
	}
	if err := ignoreCode(c.Sync(ctx, messages.RootPath)); err != nil { // a server that lags would show nothing to do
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
	return p.to.walk(ctx, true, func(w *client.Walked) error {
		p.now[relative(path, w.Path)] = &existing{
			data: dataDigest(w.Data), acl: aclDigest(w.ACL), version: w.Stat.Version, aversion: w.Stat.Aversion, creates: creates(&w.Stat),
			ctime: w.Stat.Ctime, czxid: w.Stat.Czxid, ephemeral: w.Stat.EphemeralOwner != 0, masked: isMasked(w.ACL),
		}
		return nil
	})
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
		if len(p.Examples) < mostExamples {
			p.Examples = append(p.Examples, change.Path)
		}
	}
	if isMasked(n.ACL) {
		p.Masked++
	}
	p.Bytes += int64(len(n.Data))
	return each(change)
}

// hasACL compares as much of an ACL as the user is shown.
func (e *existing) hasACL(acl []messages.ACL) bool {
	if e.masked {
		acl = mask(acl)
	}
	return e.acl == aclDigest(acl)
}

// keep marks a node and those above it, which can't be deleted then.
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
		path = above(path)
	}
}

// surplus lists what the source lacks, children before their parents.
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
