package commands

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// Kinds of difference between two subtrees. Text output shows them as -, + and ~.
const (
	onlyA   = "removed"
	onlyB   = "added"
	differs = "changed"
)

// differentJSON describes a node that differs between two subtrees.
type differentJSON struct {
	Change string     `json:"change"`
	Path   string     `json:"path"` // the path on side a or, for an added node, on side b
	ACL    bool       `json:"acl,omitempty"`
	A      *valueJSON `json:"a,omitempty"` // with -u
	B      *valueJSON `json:"b,omitempty"`
}

// Rows implements Tabular.
func (d differentJSON) Rows() any {
	return struct {
		Change string `json:"change"`
		Path   string `json:"path"`
	}{d.Change, d.Path}
}

// side is one of the two subtrees being compared.
type side struct {
	source subtree.Source
	top    string // the root as the user wrote it, so that printed paths can be reused
}

func (s *side) place(path string) string {
	if path == "" {
		return s.top
	}
	return strings.TrimSuffix(s.top, "/") + "/" + path
}

// nodeFingerprint is the information kept about each node of side a.
type nodeFingerprint struct {
	raw  [sha256.Size]byte // hash of the data
	sum  [sha256.Size]byte // hash of the data, or of its canonical JSON
	acl  [sha256.Size]byte
	data value // with -u
}

// comparison finds the differences between two subtrees. It keeps a hash of each node of the first subtree.
type comparison struct {
	values, semantic, acl bool
	nodes                 map[string]nodeFingerprint
	found                 map[string]int
	different             []different
}

// different is a node that differs between the two sides.
type different struct {
	path string // relative to the roots
	differentJSON
	values *difference // with -u
}

func (env *Env) diffTrees(ctx context.Context, a Arguments) error {
	s := env.survey("nodes compared", nil)
	defer s.done()
	var sides [2]side
	seen := 0
	for i := range sides {
		end, err := env.openSide(ctx, a.rest[i], s, &seen, &sides[i])
		if err != nil {
			return err
		}
		defer end()
	}
	c := &comparison{values: a.has("u"), semantic: a.has("j"), acl: a.has("acl"), nodes: map[string]nodeFingerprint{}, found: map[string]int{}}
	list := env.List()
	err := env.page(func(p *page) error {
		failed := c.run(ctx, &sides[0], &sides[1])
		if failed != nil && ctx.Err() == nil {
			return failed
		}
		if s.progress.Done(); p.terminal { // a pager may be using the screen
			s.mute()
		}
		slices.SortFunc(c.different, func(a, b different) int { return strings.Compare(a.path, b.path) })
		for _, d := range c.different {
			var err error
			shown := list.Add(d.differentJSON, func() { err = p.different(&d) })
			if err := errors.Join(shown, err); err != nil {
				return err
			}
		}
		return failed
	})
	return c.finish(ctx, s, errors.Join(err, list.End()))
}

func (c *comparison) finish(ctx context.Context, s *survey, err error) error {
	sum := func() string {
		return fmt.Sprintf("%d %s, %d %s, %d %s", c.found[differs], differs, c.found[onlyB], onlyB, c.found[onlyA], onlyA)
	}
	err = s.end(ctx, err, sum)
	switch {
	case errors.As(err, new(Status)): // the unreadable nodes have already been reported
		return Status(diffTrouble)
	case err == nil && len(c.found) > 0:
		return Status(diffFound)
	}
	return err
}

// openSide opens one side of the comparison: a subtree or an export file.
func (env *Env) openSide(ctx context.Context, text string, s *survey, seen *int, to *side) (end func(), err error) {
	if name, isFile := strings.CutPrefix(text, "@"); isFile {
		f, end, err := env.openExport(ctx, name)
		if err != nil {
			return nil, err
		}
		*to = side{f, text + ":" + f.Source}
		return end, f.Whole()
	}
	c, path, end, err := env.Open(ctx, text)
	if err != nil {
		return nil, err
	}
	before := 0
	*to = side{subtree.Place{Client: c, Path: path, Denied: s.deny, Progress: func(n int) {
		*seen, before = *seen+n-before, n
		s.step(*seen)
	}}, text}
	return end, nil
}

func (c *comparison) run(ctx context.Context, a, b *side) error {
	err := a.source.Nodes(ctx, func(n *subtree.Node) error {
		if !n.Owner.IsEphemeral() {
			c.nodes[n.Path] = c.fingerprint(n, nodeFingerprint{})
		}
		return nil
	})
	if err != nil {
		return err
	}
	err = b.source.Nodes(ctx, func(n *subtree.Node) error {
		was, there := c.nodes[n.Path]
		delete(c.nodes, n.Path)
		if n.Owner.IsEphemeral() {
			return nil
		}
		now := c.fingerprint(n, was)
		switch {
		case !there:
			c.add(onlyB, n.Path, nil, &now, a, b)
		case was.sum != now.sum || was.acl != now.acl:
			c.add(differs, n.Path, &was, &now, a, b)
		}
		return nil
	})
	if err != nil {
		return err
	}
	for path, was := range c.nodes {
		c.add(onlyA, path, &was, nil, a, b)
	}
	return nil
}

// fingerprint describes a node. It does not parse data that equals that of other, the same node on the other side.
func (c *comparison) fingerprint(n *subtree.Node, other nodeFingerprint) nodeFingerprint {
	k := nodeFingerprint{raw: sha256.Sum256(append([]byte{1}, n.Data...))}
	if n.Data == nil {
		k.raw = sha256.Sum256(nil) // null data differs from empty data
	}
	k.sum = k.raw
	if k.raw == other.raw {
		k.sum = other.sum
	} else if c.semantic {
		if text, ok := canonicalJSON(n.Data); ok {
			k.sum = sha256.Sum256(text)
		}
	}
	if c.acl {
		k.acl = sha256.Sum256(fmt.Append(nil, n.ACL))
	}
	if c.values {
		k.data = n.Data
	}
	return k
}

// add records a difference. The fingerprints named was and now belong to sides a and b. Each is nil if the node is missing on its side.
func (c *comparison) add(change, path string, was, now *nodeFingerprint, a, b *side) {
	c.found[change]++
	d := different{path: path, differentJSON: differentJSON{Change: change, Path: a.place(path)}}
	if was == nil {
		d.Path = b.place(path)
	}
	d.ACL = was != nil && now != nil && was.acl != now.acl
	if c.values {
		d.values = &difference{nameA: os.DevNull, nameB: os.DevNull, semantic: c.semantic}
		if was != nil {
			d.values.nameA, d.values.a, d.A = a.place(path), was.data, was.data.document()
		}
		if now != nil {
			d.values.nameB, d.values.b, d.B = b.place(path), now.data, now.data.document()
		}
	}
	c.different = append(c.different, d)
}

// different prints a line for a differing node, followed by a diff of its data if the values were kept.
func (p *page) different(d *different) error {
	sign, s := "~", place
	switch d.Change {
	case onlyA:
		sign, s = "-", removed
	case onlyB:
		sign, s = "+", added
	}
	what := ""
	if d.ACL {
		what = "  (ACL)"
	}
	if err := p.print(s, sign+" "+text.OneLine(d.Path)+what); err != nil {
		return err
	}
	if err := p.print(plain, "\n"); err != nil || d.values == nil || d.values.same() {
		return err
	}
	return p.diff(d.values.text())
}
