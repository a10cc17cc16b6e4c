package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/subtree"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

func deleteCommand() *Command {
	return &Command{
		Name: "delete", Usage: "[-v version] [-r] path", Least: 1, Most: 1,
		About:   "deletes a node that has no children or, with -r, a whole subtree",
		Example: "delete -r -export mail.jsonl /services/mail",
		Options: []Option{
			{"v", "version", "only if the data has this version (dataVersion in the Stat)"}, {"r", "", "delete the node and all its descendants"},
			{"dry-run", "", "with -r: count the nodes without deleting them"},
			{"export", "file", "with -r: first export the subtree to a new file; nodes that other clients change in the meantime are " +
				"not deleted"}, forceOption,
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
	case a.has("export") && (a.value("export") == "" || a.value("export") == "-" || userfile.IsStream(a.value("export"))):
		return a.Misuse("-export requires a file name, not a pipe or device, because the file is read back before anything is deleted")
	}
	if a.has("export") {
		if err := onlyCopy(a.value("export")).Check(); err != nil {
			return fmt.Errorf("Nothing was deleted: %w", err)
		}
	}
	c, path, done, err := env.Open(ctx, a.rest[0])
	if err != nil {
		return err
	}
	defer done()
	if a.has("r") {
		return env.deleteBelow(ctx, a, subtree.Place{Client: c, Path: path})
	}
	forced := a.has("f") || path == messages.RootPath // the server rejects the deletion of the root, with the error that zkCli prints
	change := Change{Place: a.rest[0], Doing: "delete " + a.rest[0], Nodes: 1, Deletes: true, Forced: forced}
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
		return env.Show(tree, func() { env.printf("%s: %s; %s\n", text.OneLine(a.rest[0]), describeMeasured(m), tree.watched()) })
	}
	m.Nodes = deletable(ctx, p.Client, p.Path, m.Nodes)
	change := Change{
		Place: a.rest[0], Doing: "delete " + describeMeasured(m) + " at and below " + a.rest[0],
		Nodes: consentCount(m.Nodes, m.Ephemerals), Deletes: true, Forced: a.has("f"),
	}
	if err := env.Consent(change); err != nil {
		return err
	}
	var deleted int64
	if a.has("export") {
		deleted, err = env.deleteSaved(ctx, a, p, progress)
	} else {
		deleted, err = env.deleteTree(ctx, p, 0, m.Nodes, progress)
	}
	if err != nil {
		return err
	}
	return env.Show(deletedJSON{a.rest[0], int(deleted)}, func() {
		env.printf("%s: %s deleted\n", text.OneLine(a.rest[0]), text.Plural(deleted, "node"))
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
	return text.Plural(*m.Watches, "watch") + " on the node itself"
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
		return int64(n), interrupted(err, "deleted %d of %s", n, text.Plural(of, "node"))
	}
	return int64(n), nil
}

// onlyCopy returns the target for an export of nodes that are about to be deleted. The file is write-protected, so that a later export
// does not replace it either.
func onlyCopy(file string) userfile.Target {
	return userfile.Target{
		Name: file, Kind: userfile.Export, Mode: 0o400, Existing: userfile.Refuse,
		Remedy: "keep it, and specify another file for -export",
	}
}

// deleteSaved exports the subtree to a file and deletes only the nodes that the file contains.
func (env *Env) deleteSaved(ctx context.Context, a Arguments, p subtree.Place, progress *screen.Progress) (int64, error) {
	file := a.value("export")
	err := onlyCopy(file).Write(ctx, func(w io.Writer) error {
		r, err := env.export(ctx, p, w)
		if err == nil && r.Denied > 0 {
			err = fmt.Errorf("%s cannot be read, and so cannot be exported", text.Plural(r.Denied, "node"))
		}
		if err == nil && r.Masked > 0 && !a.has("f") {
			err = fmt.Errorf("%w. Pass -f to delete them anyway", maskedError(r))
		}
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("Nothing was deleted: %w", &explained{err})
	}
	f, end, err := env.openExport(ctx, file)
	if err != nil {
		return 0, fmt.Errorf("Nothing was deleted: %w", &explained{err})
	}
	defer end()
	d, err := subtree.DeleteCopied(ctx, p, f, func(d subtree.Deletion) { progress.Show("%d of %d nodes deleted", d.Deleted, d.Nodes) })
	progress.Done()
	switch {
	case errors.Is(err, subtree.ErrDiffers):
		// The subtree is intact, and the file would make the next attempt fail.
		return 0, errors.Join(
			fmt.Errorf("Nothing was deleted: another client changed nodes below %s after they were exported; try again", p.Path), os.Remove(file))
	case err != nil:
		return d.Deleted, interrupted(err, "deleted %d of %s; the complete export is in %s. To delete the rest, repeat the "+
			"command with another file", d.Deleted, text.Plural(d.Nodes, "node"), file)
	}
	return d.Deleted, nil
}
