package commands

import (
	"context"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// childJSON is one line of ls -l.
type childJSON struct {
	Name string    `json:"name"`
	Type string    `json:"type"`           // "denied" if the user may not read the node
	Stat *statJSON `json:"stat,omitempty"` // nil if the user may not read the node
}

// row returns the table form. The name is the last column, because it may be long or contain spaces.
func (c childJSON) row() row {
	var size, children, version, modified string
	if s := c.Stat; s != nil {
		size = strconv.Itoa(int(s.DataLength))
		children = strconv.Itoa(int(s.NumChildren))
		version = strconv.Itoa(int(s.DataVersion))
		modified = time.UnixMilli(s.MTime).Format(time.RFC3339)
	}
	return row{
		newCell("type", c.Type, true), newCell("bytes", size, false), newCell("children", children, false),
		newCell("version", version, false), newCell("modified", modified, true), newCell("name", c.Name, true),
	}
}

// listLong prints one line per child. It reads the children in pages, so the output starts early even if there are millions.
func (env *Env) listLong(ctx context.Context, path string, a Arguments) error {
	if a.has("w") {
		if _, _, err := env.Client.ChildrenW(ctx, path); err != nil {
			return err
		}
	}
	wide := *env
	wide.Columns = 0 // a truncated name would be useless
	list := wide.List()
	for after := ""; ; {
		page, err := env.Client.ChildrenPage(ctx, path, client.PageOptions{After: after, Limit: client.MostPage})
		if err != nil {
			_ = list.Flush() // the failed read is the error to report
			return err
		}
		for _, child := range page.Children {
			after = child.Name
			if err := list.Add(newChildJSON(child), nil); err != nil {
				return err
			}
		}
		if !page.More {
			return env.endLong(list, path, page.Parent, a)
		}
	}
}

func (env *Env) endLong(list *List, path string, parent messages.Stat, a Arguments) error {
	if err := list.End(); err != nil || !a.has("s") {
		return err
	}
	return env.showChanged(path, parent, true)
}

func newChildJSON(c client.Child) childJSON {
	if c.Denied {
		return childJSON{Name: c.Name, Type: "denied"}
	}
	return childJSON{Name: c.Name, Type: typeOf(&client.Walked{Stat: c.Stat, Owner: c.Owner}), Stat: newStatJSON(c.Stat)}
}
