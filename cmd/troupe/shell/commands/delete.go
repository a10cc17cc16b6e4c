package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/troupekeeper/troupe/bench/screen"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/subtree"
)

func deleteCommand() *Command {
	return &Command{
		Name: "delete", Usage: "[-v version] [-r] path", Least: 1, Most: 1,
		About:   "deletes a node that has no children or, with -r, a whole subtree",
		Example: "delete -r -export mail.jsonl /services/mail",
		Options: []Option{
			{"v", "version", "only if the data has this version (dataVersion in the Stat)"}, {"r", "", "delete the node and all its descendants"},
			{"dry-run", "", "with -r: count the nodes without deleting them"},
			{"export", "file", "with -r: first export the subtree to a file; nodes that other clients change in the meantime are not " +
				"deleted"}, forceOption,
		},
		Run: runDelete,
	}
}

func runDelete(ctx context.Context, env *Env, a Arguments) error {
	version, err := a.version()
	if err != nil {
		return err
	}
	switch {
	case a.has("r") && a.has("v"):
		return a.Misuse("-v applies to a single node and cannot be combined with -r")
	case !a.has("r") && (a.has("dry-run") || a.has("export")):
		return a.Misuse("-dry-run and -export require -r")
	case a.has("export") && slices.Contains([]string{"", "-"}, a.value("export")):
		return a.Misuse("-export requires a file name, because the file is read back before anything is deleted")
	}
	c, path, done, err := env.Open(ctx, a.rest[0])
	if err != nil {
		return err
	}
	defer done()
	if a.has("r") {
		return env.deleteBelow(ctx, a, subtree.Place{Client: c, Path: path})
	}
	change := Change{Place: a.rest[0], Doing: "delete " + a.rest[0], Nodes: 1, Deletes: true, Forced: a.has("f")}
	if err := env.Consent(change); err != nil {
		return err
	}
	if err := c.Delete(ctx, path, version); err != nil {
		return err
	}
	return env.Done(deletedJSON{a.rest[0], 1})
}

// deleteBelow measures a subtree, asks for confirmation if necessary, and deletes it.
func (env *Env) deleteBelow(ctx context.Context, a Arguments, p subtree.Place) error {
	progress := screen.NewProgress(env.Progress)
	defer progress.Done()
	p.Progress = func(seen int) { progress.Show("%d nodes counted", seen) }
	m, err := subtree.Measure(ctx, p)
	progress.Done()
	if err != nil {
		return err
	}
	p.Progress = nil
	if a.has("dry-run") {
		tree := measuredTree{m, env.watchesOf(ctx, a.rest[0])}
		return env.Show(tree, func() { env.printf("%s: %s; %s\n", messages.OneLine(a.rest[0]), describeMeasured(m), tree.watched()) })
	}
	change := Change{
		Place: a.rest[0], Doing: "delete " + describeMeasured(m) + " at and below " + a.rest[0], Nodes: consentCount(m.Nodes, m.Ephemerals),
		Deletes: true, Forced: a.has("f"),
	}
	if err := env.Consent(change); err != nil {
		return err
	}
	var deleted int64
	if a.has("export") {
		deleted, err = env.deleteSaved(ctx, p, a.value("export"), progress)
	} else {
		deleted, err = env.deleteTree(ctx, p, 0, m.Nodes, progress)
	}
	if err != nil {
		return err
	}
	return env.Show(deletedJSON{a.rest[0], int(deleted)}, func() {
		env.printf("%s: %s deleted\n", messages.OneLine(a.rest[0]), counted(deleted, "node"))
	})
}

// measuredTree is the result of a dry run. As a table it shows the totals but not the owners of ephemeral nodes.
type measuredTree struct {
	*subtree.Measured
	Watches *int `json:"watches"` // watches on the node itself; null if unknown
}

func (m measuredTree) watched() string {
	if m.Watches == nil {
		return "watches are unknown (pass --admin host:port to see them)"
	}
	return counted(int64(*m.Watches), "watch") + " on the node itself"
}

// Rows implements Tabular.
func (m measuredTree) Rows() any {
	return []any{struct {
		Path       string `json:"path"`
		Nodes      int64  `json:"nodes"`
		Bytes      int64  `json:"bytes"`
		Ephemerals int64  `json:"ephemerals"`
		Sessions   int    `json:"sessions"`
		Watches    *int   `json:"watches"`
	}{m.Path, m.Nodes, m.Bytes, m.Ephemerals, len(m.Holders), m.Watches}}
}

func (env *Env) deleteTree(ctx context.Context, p subtree.Place, batch int, of int64, progress *screen.Progress) (int64, error) {
	o := client.DeleteTreeOptions{Batch: batch, Progress: func(n int) { progress.Show("%d of %d nodes deleted", n, of) }}
	n, err := p.Client.DeleteTree(ctx, p.Path, o)
	progress.Done()
	if err != nil {
		return int64(n), interrupted(err, "%d of %d nodes were deleted", n, of)
	}
	return int64(n), nil
}

// deleteSaved exports the subtree to a file and deletes only the nodes that the file contains.
func (env *Env) deleteSaved(ctx context.Context, p subtree.Place, file string, progress *screen.Progress) (int64, error) {
	r, err := env.export(ctx, p, file)
	if err != nil {
		return 0, fmt.Errorf("nothing was deleted: %w", &explained{err})
	}
	if r.Denied > 0 {
		return 0, fmt.Errorf("Nothing was deleted: %s cannot be read, and so cannot be exported", counted(r.Denied, "node"))
	}
	f, err := subtree.OpenFile(ctx, file, func() (io.ReadCloser, error) { return os.Open(file) })
	if err != nil {
		return 0, fmt.Errorf("nothing was deleted: %w", err)
	}
	d, err := subtree.DeleteCopied(ctx, p, f, func(d subtree.Deletion) { progress.Show("%d of %d nodes deleted", d.Deleted, d.Nodes) })
	progress.Done()
	switch {
	case errors.Is(err, subtree.ErrDiffers):
		return 0, fmt.Errorf("Nothing was deleted: another client changed nodes below %s after they were exported to %s; try again", p.Path, file)
	case err != nil:
		return d.Deleted, interrupted(err, "%d of %d nodes were deleted; all of them are saved in %s", d.Deleted, d.Nodes, file)
	}
	return d.Deleted, nil
}
