package commands

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/subtree"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

func importCommand() *Command {
	return &Command{
		Name: "import", Usage: "[-skip|-overwrite] [-delete] file path", Least: 2, Most: 2,
		About: "creates the nodes of an export file under a path; the file name - means standard input. If existing nodes differ, it fails " +
			"before changing anything, unless -skip or -overwrite is given. Repeat the command to resume an interrupted import",
		Example: "import -dry-run services.jsonl /services",
		Options: []Option{
			dryRunOption, {"skip", "", "leave existing nodes that differ " +
				"unchanged"}, {"overwrite", "", "replace the data and ACL of existing nodes that " +
				"differ"},
			{"delete", "", "delete nodes that are not in the file, except ephemeral nodes and their ancestors"}, aclOption, forceOption,
		},
		Run: runImport,
	}
}

func runImport(ctx context.Context, env *Env, a Arguments) error {
	if a.has("skip") && a.has("overwrite") {
		return a.Misuse("-skip and -overwrite cannot be combined")
	}
	c, path, done, err := env.Open(ctx, a.rest[1])
	if err != nil {
		return err
	}
	defer done()
	f, end, err := env.openExport(ctx, a.rest[0])
	if err != nil {
		return err
	}
	defer end()
	if err := f.Whole(); err != nil {
		if a.has("delete") {
			return err
		}
		if err := env.insist(a, err); err != nil {
			return err
		}
	}
	progress := screen.NewProgress(env.Progress)
	defer progress.Done()
	to := subtree.Place{Client: c, Path: path, Progress: func(seen int) { progress.Show("%d nodes compared", seen) }}
	t := transfer{env: env, a: a, source: f, to: to, place: a.rest[1], progress: progress}
	p, err := t.compare(ctx)
	if err != nil || a.has("dry-run") {
		return err
	}
	if err := t.checkConflicts(p); err != nil {
		return err
	}
	if err := t.consent(p); err != nil {
		return err
	}
	r, err := t.apply(ctx, p)
	if errors.Is(err, context.Canceled) || errors.Is(err, client.ErrConnectionLoss) {
		return fmt.Errorf("%w; repeat the command to resume", err)
	}
	if err != nil && r.Added+r.Changed+r.Deleted == 0 {
		return err
	}
	return errors.Join(env.Show(r, func() { env.printf("%s: %s\n", text.OneLine(path), describeApplied(&r)) }), err)
}

// openInput opens a file, a pipe or standard input, and shows progress while it is copied.
func (env *Env) openInput(ctx context.Context, name string, kind userfile.Kind) (*userfile.Input, error) {
	progress := screen.NewProgress(env.Progress)
	defer progress.Done()
	source := userfile.Source{Name: name, Stdin: env.In, Progress: func(n int64) { progress.Show("%s read", text.FormatSize(n)) }}
	if kind == userfile.Backup {
		keys, err := operate.BackupKeysFromEnvironment()
		if err != nil {
			return nil, err
		}
		source.Keys = keys
	}
	return source.Open(ctx, kind)
}

// openExport opens and validates an export. The caller must call end when it has finished reading.
func (env *Env) openExport(ctx context.Context, name string) (f *subtree.File, end func(), err error) {
	in, err := env.openInput(ctx, name, userfile.Export)
	if err != nil {
		return nil, nil, err
	}
	f, err = subtree.OpenFile(ctx, in.Name, func() (io.ReadCloser, error) { return in.Reader(ctx), nil })
	if err != nil {
		in.Close()
		return nil, nil, err
	}
	return f, in.Close, nil
}
