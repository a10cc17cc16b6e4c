package commands

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
)

func treeCommand() *Command {
	return &Command{
		Name: "tree", Usage: "path [-L depth] [-n number] [-s] [-F]", Least: 1, Most: 1, Here: true,
		About:   "prints a subtree as a tree",
		Example: "tree /services -L 2",
		Options: []Option{
			{"L", "depth", "show at most this many levels below the " +
				"path"}, {"n", "number", "show at most this many children per node (default 100)"},
			{"s", "", "print the size of each value"}, {"F", "", "mark ephemeral, container and TTL nodes"},
		},
		Run: eachMatch(runTree),
	}
}

const (
	treeChildren = 100 // default number of children shown per node
	treeAhead    = 16  // maximum number of requests in flight
)

// leafJSON is the JSON line for one node of the tree.
type leafJSON struct {
	Path   string    `json:"path"`
	Hidden int       `json:"hidden,omitempty"` // number of children not shown
	Denied bool      `json:"denied,omitempty"` // no permission to list its children
	Stat   *statJSON `json:"stat"`
}

// Rows implements Tabular.
func (l leafJSON) Rows() any {
	return struct {
		Bytes    int32  `json:"bytes"`
		Children int32  `json:"children"`
		Version  int32  `json:"version"`
		MTime    int64  `json:"mtime"`
		Path     string `json:"path"`
	}{l.Stat.DataLength, l.Stat.NumChildren, l.Stat.DataVersion, l.Stat.MTime, l.Path}
}

// drawing holds the state of a tree while it is printed.
type drawing struct {
	ctx                context.Context
	c                  *client.Client
	survey             *survey
	depth, maxChildren int // a depth of 0 means unlimited
	sizes, marks       bool
	slots              chan struct{}
	leaf               func(n *branch, indent, line string) error
	rest               func(indent, line string) error // prints the placeholder line for omitted children
	nodes              int
	hidden             int // number of children omitted because of maxChildren
}

// branch is a node whose children, if it has any, are being fetched.
type branch struct {
	path, name string
	stat       messages.Stat
	owner      messages.Owner
	below      chan struct{} // closed once the page or err field is set; nil if the children were not requested
	page       *client.Page
	err        error
}

func runTree(ctx context.Context, env *Env, a Arguments) error {
	depth, err := a.number("L", 0)
	if err != nil {
		return err
	}
	maxChildren, err := a.number("n", treeChildren)
	if err != nil {
		return err
	}
	c, root, done, err := env.Open(ctx, a.rest[0])
	if err != nil {
		return err
	}
	defer done()
	ctx, stop := context.WithCancel(ctx)
	defer stop() // cancels prefetches if the user quits the pager
	s := env.survey("nodes", nil)
	defer s.done()
	d := &drawing{
		ctx: ctx, c: c, survey: s, depth: depth, maxChildren: maxChildren, sizes: a.has("s"), marks: a.has("F"),
		slots: make(chan struct{}, treeAhead),
	}
	if !env.Output.ForPeople() {
		list := env.List()
		d.leaf = func(n *branch, _, _ string) error {
			l := leafJSON{Path: n.path, Stat: newStatJSON(n.stat), Denied: n.err != nil}
			if n.page != nil {
				l.Hidden = int(n.page.Parent.NumChildren) - len(n.page.Children)
			}
			return list.Add(l, nil)
		}
		d.rest = func(_, _ string) error { return nil }
		err = d.draw(root)
		return s.end(ctx, errors.Join(err, list.End()), d.sum)
	}
	if env.Pager != nil { // keep progress and warnings off the screen
		s.mute()
	}
	err = env.page(func(p *page) error {
		d.rest = func(indent, line string) error {
			return errors.Join(p.print(faint, indent), p.print(plain, line+"\n"))
		}
		d.leaf = func(_ *branch, indent, line string) error { return d.rest(indent, line) }
		if err := d.draw(root); err != nil {
			return err
		}
		return p.print(plain, "\n"+d.sum()+"\n")
	})
	return s.end(ctx, err, d.sum)
}

func (d *drawing) sum() string {
	if d.hidden == 0 {
		return text.Plural(d.nodes, "node")
	}
	return text.Plural(d.nodes, "node") + "; " + humanize.Comma(int64(d.hidden)) +
		" more and their descendants are hidden (raise -n to show them)"
}

func (d *drawing) draw(root string) error {
	stat, err := d.c.Exists(d.ctx, root)
	if err != nil {
		return err
	}
	n := &branch{path: root, name: root, stat: stat}
	d.prefetch(n, 0)
	return d.visit(n, 0, "", "")
}

// prefetch starts reading a node's children, unless they will not be shown.
func (d *drawing) prefetch(n *branch, level int) {
	if n.stat.NumChildren == 0 || d.depth > 0 && level >= d.depth {
		return
	}
	n.below = make(chan struct{})
	go func() {
		defer close(n.below)
		select {
		case d.slots <- struct{}{}:
			n.page, n.err = d.read(n.path)
			<-d.slots
		case <-d.ctx.Done():
			n.err = d.ctx.Err()
		}
	}()
}

// read returns the first maxChildren children of a node, using several pages if necessary.
func (d *drawing) read(path string) (*client.Page, error) {
	page, err := d.c.ChildrenPage(d.ctx, path, client.PageOptions{Limit: min(d.maxChildren, client.MostPage)})
	for err == nil && page.More && len(page.Children) < d.maxChildren {
		var next *client.Page
		next, err = d.c.ChildrenPage(d.ctx, path, client.PageOptions{
			Limit: min(d.maxChildren-len(page.Children), client.MostPage), After: page.Children[len(page.Children)-1].Name,
		})
		if err == nil {
			next.Children = slices.Concat(page.Children, next.Children)
			page = next
		}
	}
	return page, err
}

// visit prints a node and its descendants. The prefix named first starts the node's own line, and the prefix named rest starts the
// lines of its descendants.
func (d *drawing) visit(n *branch, level int, first, rest string) error {
	if n.below != nil {
		<-n.below
	}
	line := d.describe(n)
	switch {
	case errors.Is(n.err, messages.ErrNoNode) && level > 0:
		return nil
	case errors.Is(n.err, messages.ErrNoAuth):
		line += "  [permission denied]"
		d.survey.denied.add(n.path)
	case n.err != nil:
		return n.err
	}
	d.nodes++
	d.survey.step(d.nodes)
	if err := d.leaf(n, first, line); err != nil || n.page == nil {
		return err
	}
	var below []*branch
	for _, child := range n.page.Children {
		b := &branch{path: messages.JoinPath(n.path, child.Name), name: child.Name, stat: child.Stat, owner: child.Owner}
		if child.Denied {
			b.err = messages.ErrNoAuth
		}
		d.prefetch(b, level+1)
		below = append(below, b)
	}
	left, why := max(int(n.page.Parent.NumChildren)-len(below), 0), " more"
	if !n.page.More {
		why = " more (permission denied)"
	}
	for i, b := range below {
		corner, line := "├── ", "│   "
		if i == len(below)-1 && left == 0 {
			corner, line = "└── ", "    "
		}
		if err := d.visit(b, level+1, rest+corner, rest+line); err != nil {
			return err
		}
	}
	if left > 0 {
		if n.page.More {
			d.hidden += left
		}
		return d.rest(rest+"└── ", "… "+humanize.Comma(int64(left))+why)
	}
	return nil
}

func (d *drawing) describe(n *branch) string {
	line := text.OneLine(n.name)
	if kind := typeOf(&client.Walked{Stat: n.stat, Owner: n.owner}); d.marks && kind != typePersistent {
		line += "  (" + kind + ")"
	}
	if d.sizes && n.err == nil {
		line = fmt.Sprintf("[%8s]  %s", text.FormatSize(int64(n.stat.DataLength)), line)
	}
	return line
}
