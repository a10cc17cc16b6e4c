package console

import (
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// Children is one page of a node's children, sorted by name.
type Children struct {
	Path     string  `json:"path"`
	Prefix   string  `json:"prefix"`
	After    string  `json:"after"`    // the page starts after this name; "" for the first page
	Before   string  `json:"before"`   // the page ends before this name; "" unless the request set it
	Total    int32   `json:"total"`    // all children, ignoring the prefix
	Matching int     `json:"matching"` // children with the prefix; -1 while Sorted is below 1
	First    int     `json:"first"`    // matching children before this page; -1 while Sorted is below 1
	More     bool    `json:"more"`     // more children follow this page
	Sorted   float64 `json:"sorted"`   // progress of sorting the names; below 1, the page is provisional
	Children []Child `json:"children"`
}

// Child is one entry in the list of children.
type Child struct {
	Name     string `json:"name"`
	Denied   bool   `json:"denied,omitempty"` // the user may not read the node; the other fields are empty
	Kind     string `json:"kind,omitempty"`   // ephemeral, container or ttl; "" for other nodes
	Owner    string `json:"owner,omitempty"`  // the session that owns an ephemeral node
	Size     int32  `json:"size"`             // size of the value in bytes
	Children int32  `json:"children"`
	Changed  int64  `json:"changed"` // modification time of the value, in Unix milliseconds
}

// children returns one page of the names that start with the query parameter "prefix". The page starts after the name "after", ends
// before the name "before", or contains the name "at".
func (s *Service) children(r *Request) (any, error) {
	path, err := pathOf(r.Request)
	if err != nil {
		return nil, err
	}
	q := r.URL.Query()
	o := client.PageOptions{Prefix: q.Get("prefix"), After: q.Get("after"), Before: q.Get("before"), Limit: client.DefaultPage, Now: true}
	if text := q.Get("limit"); text != "" {
		if o.Limit, err = strconv.Atoi(text); err != nil || o.Limit < 1 || o.Limit > client.MostPage {
			return nil, badRequest("invalid limit %q: must be between 1 and %d", text, client.MostPage)
		}
	}
	c, err := r.Client()
	if err != nil {
		return nil, err
	}
	page, err := c.ChildrenPage(r.Context(), path, o)
	if at := q.Get("at"); err == nil && o.After == "" && o.Before == "" && strings.HasPrefix(at, o.Prefix) && isAfter(at, page) {
		page, err = pageAround(r.Context(), c, path, at, &o)
	}
	if err != nil {
		return nil, err
	}
	answer := &Children{
		Path: path, Prefix: o.Prefix, After: o.After, Before: o.Before,
		Total: page.Parent.NumChildren, Matching: page.Matching, First: page.First,
		More: page.More, Sorted: page.Sorted, Children: make([]Child, 0, len(page.Children)),
	}
	for i := range page.Children {
		answer.Children = append(answer.Children, childOf(&page.Children[i]))
	}
	return answer, nil
}

func isAfter(name string, page *client.Page) bool {
	n := len(page.Children)
	return page.More && page.Sorted == 1 && n > 0 && page.Children[n-1].Name < name
}

// pageAround reads the page that has name in its middle, and sets o.After to the start of that page.
func pageAround(ctx context.Context, c *client.Client, path, name string, o *client.PageOptions) (*client.Page, error) {
	half := *o
	half.Before, half.Limit = name, o.Limit/2+1
	page, err := c.ChildrenPage(ctx, path, half)
	if err != nil {
		return nil, err
	}
	if len(page.Children) > 0 {
		o.After = page.Children[0].Name
	}
	return c.ChildrenPage(ctx, path, *o)
}

func childOf(c *client.Child) Child {
	child := Child{Name: c.Name, Denied: c.Denied, Size: c.Stat.DataLength, Children: c.Stat.NumChildren, Changed: c.Stat.Mtime}
	switch {
	case c.Owner.IsContainer():
		child.Kind = "container"
	case c.Owner.TTL() > 0:
		child.Kind = "ttl"
	case c.Owner.IsEphemeral():
		child.Kind, child.Owner = "ephemeral", c.Owner.Session().String()
	}
	return child
}

// Nearest is the requested node if it exists, and otherwise its nearest existing ancestor.
type Nearest struct {
	Path string `json:"path"`
}

func (s *Service) nearest(r *Request) (any, error) {
	path, err := pathOf(r.Request)
	if err != nil {
		return nil, err
	}
	c, err := r.Client()
	if err != nil {
		return nil, err
	}
	for {
		switch _, err := c.Exists(r.Context(), path); {
		case err == nil, errors.Is(err, messages.ErrNoAuth):
			return Nearest{path}, nil
		case !errors.Is(err, messages.ErrNoNode), path == messages.RootPath:
			return nil, err
		}
		path = messages.ParentPath(path)
	}
}
