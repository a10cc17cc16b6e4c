package client

import (
	"context"
	"errors"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// PageOptions selects the children that ChildrenPage returns.
type PageOptions struct {
	Prefix string // only names with this prefix
	After  string // only names after this one, usually the last of the previous page; it need not exist
	Before string // only the last names before this one, for paging backward
	Limit  int    // 0 means DefaultPage; capped at MostPage; a page of very long names or ACLs is shorter, see Page.More
	// If Now is set, ChildrenPage returns immediately instead of waiting for the server to sort the children. For a node with very many
	// children, the first page may then be incomplete and unordered; see Page.Sorted.
	Now bool
}

// The default and the maximum number of children per page.
const (
	DefaultPage = 200
	MostPage    = 1000
)

// sortPollInterval is the time between checks of whether the server has finished sorting the children.
const sortPollInterval = 20 * time.Millisecond

// Page is a range of a node's children, ordered by name.
type Page struct {
	Parent   Stat // its NumChildren counts all children, regardless of the prefix
	Children []Child
	More     bool    // more children follow the last one
	Sorted   float64 // fraction of the children sorted so far; below 1 only with PageOptions.Now
	First    int     // number of matching children before this page; -1 while Sorted is below 1
	Matching int     // number of children with the prefix; -1 while Sorted is below 1
}

// Child is one entry of a Page.
type Child struct {
	Name   string
	Denied bool // the user may not read the node; the remaining fields are empty
	Stat   Stat
	Owner  messages.Owner // identifies container and TTL nodes; with older servers, only ephemeral nodes
}

// ChildrenPage returns a page of a node's children in name order, with the metadata needed for a listing. It is cheap for the server
// even if the node has millions of children.
func (c *Client) ChildrenPage(ctx context.Context, path string, o PageOptions) (*Page, error) {
	if o.Limit <= 0 {
		o.Limit = DefaultPage
	}
	o.Limit = min(o.Limit, MostPage)
	q := jute.ChildrenPageRequest{
		Path: c.serverPath(path), Prefix: o.Prefix, After: o.After, Before: o.Before, Limit: int32(o.Limit), Now: o.Now,
	}
	for !c.isPlain() {
		var r jute.ChildrenPageReply
		err := c.do(ctx, &Call{Op: messages.OpChildrenPage}, path, &q, func(d *jute.Decoder) { r = jute.DecodeChildrenPageReply(d) })
		switch {
		case errors.Is(err, messages.ErrUnimplemented) && RejectionOf(err) != nil:
			return c.plainPage(ctx, path, o)
		case errors.Is(err, messages.ErrUnimplemented):
			continue
		case err != nil:
			return nil, err
		case o.Now || r.Matching >= 0:
			return newPage(&r), nil
		}
		pause(ctx, sortPollInterval)
		if err := ctx.Err(); err != nil {
			return nil, &Error{Op: messages.OpChildrenPage, Path: path, Err: err}
		}
	}
	return c.plainPage(ctx, path, o)
}

func newPage(r *jute.ChildrenPageReply) *Page {
	p := &Page{Parent: r.Parent, Sorted: 1, First: int(r.First), Matching: int(r.Matching)}
	for _, e := range r.Children {
		p.Children = append(p.Children, Child{Name: e.Name, Denied: e.Denied, Stat: e.Stat, Owner: e.Owner})
	}
	if p.More = p.First+len(p.Children) < p.Matching; p.Matching < 0 {
		p.Sorted = float64(r.Sorted) / float64(max(r.Parent.NumChildren, r.Sorted+1))
		p.More = len(p.Children) < int(r.Parent.NumChildren)
	}
	return p
}

// plainPage implements ChildrenPage with standard ZooKeeper requests.
func (c *Client) plainPage(ctx context.Context, path string, o PageOptions) (*Page, error) {
	var names []string
	var stat Stat
	err := c.retry(func() (err error) {
		names, stat, err = c.Children(ctx, path)
		return err
	})
	if err != nil {
		return nil, err
	}
	names = slices.DeleteFunc(names, func(n string) bool { return !strings.HasPrefix(n, o.Prefix) })
	slices.Sort(names)
	p := &Page{Parent: stat, Sorted: 1, Matching: len(names)}
	to := len(names)
	if o.After != "" {
		p.First = sort.Search(len(names), func(i int) bool { return names[i] > o.After })
	}
	if o.Before != "" {
		to = sort.SearchStrings(names, o.Before)
		p.First = max(p.First, to-o.Limit)
	}
	to = min(to, p.First+o.Limit)
	p.More = to < len(names)
	if p.First >= to {
		return p, nil
	}
	err = c.retry(func() (err error) {
		p.Children, err = c.stats(ctx, path, names[p.First:to])
		return err
	})
	return p, err
}

// stats fetches the Stat of each named child, with all requests pipelined.
func (c *Client) stats(ctx context.Context, parent string, names []string) ([]Child, error) {
	calls := make([]*Call, len(names))
	for i, name := range names {
		calls[i] = c.send(ctx, messages.OpExists, &pathWatch{path: c.serverPath(messages.JoinPath(parent, name))})
	}
	var list []Child
	for i, call := range calls {
		child := Child{Name: names[i]}
		err := c.await(ctx, call, messages.JoinPath(parent, names[i]), func(d *jute.Decoder) { child.Stat = jute.DecodeStat(d) })
		switch {
		case errors.Is(err, messages.ErrNoNode):
			continue
		case errors.Is(err, messages.ErrNoAuth):
			child.Denied = true
		case err != nil:
			return nil, err
		}
		child.Owner = messages.Owner(child.Stat.EphemeralOwner)
		list = append(list, child)
	}
	return list, nil
}
