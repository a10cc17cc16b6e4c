package commands

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// manyNodes is the maximum number of nodes that a command changes without asking for confirmation.
const manyNodes = 100

func deleteAllCommand() *Command {
	return &Command{
		Name: "deleteall", Usage: "path [-b batch size]", Least: 1, Most: 1,
		About:   "deletes a node and all its descendants. On a terminal it asks before deleting many nodes. Ctrl-C stops it between batches",
		Example: "deleteall /services/mail -b 500",
		Options: []Option{
			{"b", "batch size", fmt.Sprintf("nodes to delete per request (default %d); each batch is atomic", client.DefaultBatch)},
			forceOption,
		},
		Run: runDeleteAll,
	}
}

func runDeleteAll(ctx context.Context, env *Env, a Arguments) error {
	size := 0
	if a.has("b") {
		n, err := strconv.Atoi(a.value("b"))
		if err != nil || n < 1 {
			return a.Misuse("-b %q is not a batch size: expected a positive integer", a.value("b"))
		}
		size = n
	}
	c, path, done, err := env.Open(ctx, a.rest[0])
	if err != nil {
		return err
	}
	defer done()
	progress := screen.NewProgress(env.Progress)
	defer progress.Done()
	u, err := c.Usage(ctx, path, client.UsageOptions{Most: 1, Progress: func(seen int) { progress.Show("%d nodes found", seen) }})
	progress.Done()
	if err != nil {
		return err
	}
	nodes := deletable(ctx, c, path, subtree.NodesOf(u))
	change := Change{
		Place: a.rest[0], Doing: fmt.Sprintf("delete %s at and below %s", text.Plural(nodes, "node"), a.rest[0]),
		Nodes: int(nodes), Deletes: true, Forced: a.has("f"),
	}
	if err := env.Consent(change); err != nil {
		return err
	}
	undo := env.undeleteCommand(path)
	if path == messages.RootPath && env.readable() { // the root remains, so the log has no deletion of it
		if err := c.Sync(ctx, path); err != nil {
			return err
		}
		undo += " -at " + c.LastZxid().String()
	}
	n, err := env.deleteTree(ctx, subtree.Place{Client: c, Path: path}, size, nodes, progress)
	if err != nil {
		return err
	}
	return env.Show(deletedJSON{a.rest[0], int(n)}, func() {
		if !env.readable() {
			return
		}
		env.printf("Deleted %s.\n", text.Plural(n, "node"))
		if n > 0 && path == a.rest[0] { // undelete does not reach other contexts
			env.printf("On a Troupe server, you can undo this with: %s\n", undo)
		}
	})
}

// deletable returns how many of a subtree's nodes a deletion removes. The root and /zookeeper remain.
func deletable(ctx context.Context, c *client.Client, path string, nodes int64) int64 {
	if path != messages.RootPath {
		return nodes
	}
	if c.ServerPath(messages.SystemPath) == messages.SystemPath {
		if u, err := c.Usage(ctx, messages.SystemPath, client.UsageOptions{Most: 1}); err == nil { // otherwise the count is only too high
			nodes -= subtree.NodesOf(u)
		}
	}
	return max(nodes-1, 0)
}

// undeleteCommand returns the command that restores a path, in the form for the place where the user has typed this one.
func (env *Env) undeleteCommand(path string) string {
	if env.In == nil { // at the prompt
		return "undelete " + asWord(path)
	}
	target := "--server " + text.ShellWord(env.Servers)
	if name := env.Contexts.Own.Name; name != "" {
		target = "--context " + text.ShellWord(name)
	}
	return text.OneLine("troupe cli " + target + " undelete " + text.ShellWord(path))
}

// asWord returns a path as it must be typed at the prompt.
func asWord(path string) string {
	if strings.Contains(path, " ") {
		path = `"` + strings.ReplaceAll(path, `"`, `\"`) + `"`
	}
	return text.OneLine(path)
}
