//go:build full && unix

package width

import (
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/server/client"
)

var clientRows = []row{
	{"client/Create", requests, empty, createEach, storedAt("/t")},
	{"client/Get", requests, flat, getEach, repeats("host")},
	{"client/Multi", nodes, empty, createFlat, storedAt("/t")},
	{"client/MultiRead", requests, flat, multiRead, counted},
	{"client/Children", nodes, flat, children, namesAll},
	{"client/ChildrenPage", nodes, flat, pages, counted},
	{"client/Walk", nodes, tree, walk, matches("^$all$")},
	{"client/DeleteTree", nodes, tree, deleteTree, deleted},
	{"client/Watch", requests, empty, watchCreates, storedAt("/t")},
	{"client/Dial", sessions, empty, connect, func(f *fixture, _ string) bool { return strings.Count(f.server.Word("cons"), "sid=") > f.n }},
}

func createEach(f *fixture) string {
	for _, name := range f.names {
		f.create("/t/"+name, f.value())
	}
	return ""
}

func getEach(f *fixture) string {
	var values strings.Builder
	for _, path := range f.paths {
		data, _, err := f.client.Get(f.ctx, path)
		f.ok(err)
		values.Write(data)
	}
	return values.String()
}

func multiRead(f *fixture) string {
	var ops []client.Op
	for _, path := range f.paths {
		ops = append(ops, client.GetOp(path))
	}
	results, err := f.client.MultiRead(f.ctx, ops...)
	f.ok(err)
	return fmt.Sprint(len(results))
}

func children(f *fixture) string {
	names, _, err := f.client.Children(f.ctx, "/t")
	f.ok(err)
	return strings.Join(names, " ")
}

func pages(f *fixture) string {
	count := 0
	for after := ""; ; {
		page, err := f.client.ChildrenPage(f.ctx, "/t", client.PageOptions{After: after})
		f.ok(err)
		count += len(page.Children)
		if !page.More {
			return fmt.Sprint(count)
		}
		after = page.Children[len(page.Children)-1].Name
	}
}

func walk(f *fixture) string {
	count := 0
	f.ok(f.client.Walk(f.ctx, "/t", client.WalkOptions{Data: true, ACL: true}, func(*client.Walked) error {
		count++
		return nil
	}))
	return fmt.Sprint(count)
}

func deleteTree(f *fixture) string {
	f.ok(errorOf(f.client.DeleteTree(f.ctx, "/t", client.DeleteTreeOptions{})))
	return ""
}

// watchCreates creates each node after it has received the event for the previous one.
func watchCreates(f *fixture) string {
	names := f.names
	for _, err := range f.client.Watch(f.ctx, "/t", client.WatchOptions{Recursive: true}) {
		f.ok(err)
		if len(names) == 0 {
			break
		}
		f.create("/t/"+names[0], nil)
		names = names[1:]
	}
	return ""
}
