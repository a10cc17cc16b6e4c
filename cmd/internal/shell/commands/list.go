package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/cmd/internal/shell/terminal"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

func lsCommand() *Command {
	return &Command{
		Name: "ls", Usage: "[-s] [-w] [-R] path", Least: 1, Most: 1, Here: true,
		About:   "prints the names of a node's children",
		Example: "ls -R /services",
		Options: []Option{
			{"s", "", "also print the Stat"}, {"w", "", "set a watch for the next change to the children"},
			{"R", "", "print the paths of all descendants, one per line; with -w, watch each of them"},
			{"l", "", "print one line per child, with its type, size, number of children, version and modification time"},
		},
		Run: eachMatch(onValidPath(runLs)),
	}
}

func runLs(ctx context.Context, env *Env, a Arguments) error {
	path := a.rest[0]
	switch {
	case a.has("R") && a.has("l"):
		return a.Misuse("-l cannot be combined with -R; for the details of all descendants, use: find PATH -o table")
	case a.has("R"):
		return env.listBelow(ctx, path, a.has("w"))
	case a.has("l"):
		return env.listLong(ctx, path, a)
	}
	read := env.Client.Children
	if a.has("w") {
		read = env.Client.ChildrenW
	}
	names, stat, err := read(ctx, path)
	if err != nil {
		return err
	}
	slices.Sort(names)
	return env.Show(newChildrenJSON(path, names, stat, a.has("s")), func() {
		env.printNames(names)
		if a.has("s") {
			printStat(env.Out, stat)
		}
	})
}

// printNames prints the names of children: in columns on a terminal, and otherwise as a list.
func (env *Env) printNames(names []string) {
	if !env.readable() {
		env.printList(names)
		return
	}
	shown := make([]string, len(names))
	for i, name := range names {
		shown[i] = text.Printable(name)
	}
	env.printf("%s", terminal.InColumns(shown, cmp.Or(env.Columns, 80)))
}

func newChildrenJSON(path string, names []string, stat messages.Stat, withStat bool) childrenJSON {
	r := childrenJSON{Path: path, Children: names}
	if withStat {
		r.Stat = newStatJSON(stat)
	}
	return r
}

// listBelow prints all readable nodes of a subtree. It returns an error if any node could not be read.
func (env *Env) listBelow(ctx context.Context, path string, watch bool) error {
	read := env.Client.ChildNames
	if watch {
		read = func(ctx context.Context, path string) ([]string, error) {
			names, _, err := env.Client.ChildrenW(ctx, path)
			return names, err
		}
	}
	var denied deniedPaths
	list := func(ctx context.Context, node string) ([]string, error) {
		names, err := read(ctx, node)
		if errors.Is(err, messages.ErrNoAuth) && node != path {
			denied.add(node)
			return nil, nil
		}
		return names, err
	}
	nodes := []string{}
	err := walk(ctx, list, path, func(p string) error {
		if env.Output.ForPeople() {
			env.printf("%s\n", text.OneLine(p))
		} else {
			nodes = append(nodes, p)
		}
		return ctx.Err()
	})
	if err == nil {
		err = env.Done(nodesJSON{Path: path, Nodes: nodes})
	}
	if err != nil {
		return err
	}
	return denied.err()
}

// maxDeniedShown is the maximum number of unreadable nodes that are listed by name.
const maxDeniedShown = 20

// deniedPaths collects the nodes whose children could not be read for lack of permission. add is safe for concurrent use.
type deniedPaths struct {
	mu    sync.Mutex
	paths []string
}

func (d *deniedPaths) add(path string) {
	d.mu.Lock()
	d.paths = append(d.paths, path)
	d.mu.Unlock()
}

// err returns an error with the usual permission message for each node, one per line, up to maxDeniedShown.
func (d *deniedPaths) err() error {
	if len(d.paths) == 0 {
		return nil
	}
	slices.Sort(d.paths)
	lines := make([]string, 0, maxDeniedShown+1)
	for _, path := range d.paths[:min(len(d.paths), maxDeniedShown)] {
		lines = append(lines, pathMessages[messages.ErrNoAuth]+path)
	}
	if more := len(d.paths) - maxDeniedShown; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return errors.New(strings.Join(lines, "\n"))
}

func countCommand() *Command {
	return &Command{
		Name: "getAllChildrenNumber", Usage: "path", Least: 1, Most: 1,
		About:   "prints the number of a node's descendants",
		Example: "getAllChildrenNumber /",
		Run: eachMatch(onValidPath(func(ctx context.Context, env *Env, a Arguments) error {
			n, err := env.Client.DescendantCount(ctx, a.rest[0])
			if err != nil {
				return err
			}
			return env.Show(countJSON{Path: a.rest[0], Count: n}, func() { env.printf("%d\n", n) })
		})),
	}
}

func ephemeralsCommand() *Command {
	return &Command{
		Name: "getEphemerals", Usage: "[path]", Most: 1,
		About:   "prints this session's ephemeral nodes whose paths start with the given prefix",
		Example: "getEphemerals /services",
		Run:     runEphemerals,
	}
}

func runEphemerals(ctx context.Context, env *Env, a Arguments) error {
	prefix := messages.RootPath
	if len(a.rest) > 0 {
		prefix = a.rest[0]
	}
	if err := checkPath(prefix); err != nil {
		return err
	}
	list, err := env.Client.Ephemerals(ctx, prefix)
	if err != nil {
		return err
	}
	slices.Sort(list)
	return env.Show(ephemeralsJSON{Path: prefix, Ephemerals: append([]string{}, list...)}, func() { env.printList(list) })
}
