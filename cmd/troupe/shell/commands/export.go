package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/troupekeeper/troupe/bench/screen"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/subtree"
)

func exportCommand() *Command {
	return &Command{
		Name: "export", Usage: "path [file]", Least: 1, Most: 2,
		About: "saves a subtree as JSON lines for the import command, including ACLs, versions, times and counters. If the file name is " +
			"omitted or is -, it writes to standard output",
		Example: "export /services services.jsonl",
		Run:     runExport,
	}
}

func runExport(ctx context.Context, env *Env, a Arguments) error {
	c, path, done, err := env.Open(ctx, a.rest[0])
	if err != nil {
		return err
	}
	defer done()
	file := a.Word(1)
	if file == "-" {
		file = ""
	}
	r, err := env.export(ctx, subtree.Place{Client: c, Path: path}, file)
	if err != nil {
		return err
	}
	if file != "" {
		err = env.Show(r, func() {
			env.printf("exported %s to %s: %s with %s\n", path, file, counted(r.Nodes, "node"), messages.FormatSize(r.Bytes))
		})
	}
	if err == nil && r.Denied > 0 {
		err = fmt.Errorf("%s could not be read; the export omits them and their descendants", counted(r.Denied, "node"))
	}
	return err
}

// export saves a subtree to a file, or prints it if file is "". The file appears under its name only once it is complete.
func (env *Env) export(ctx context.Context, p subtree.Place, file string) (subtree.Exported, error) {
	progress := screen.NewProgress(env.Progress)
	defer progress.Done()
	denied := nodeReporter{env: env}
	p.Denied = denied.denied
	p.Progress = func(seen int) { progress.Show("%d nodes saved", seen) }
	var r subtree.Exported
	err := writeAtomically(file, env.Out, func(w io.Writer) (err error) {
		r, err = subtree.Export(ctx, p, w)
		return err
	})
	progress.Done()
	if err == nil && r.Masked > 0 {
		env.warn(fmt.Sprintf("%s exported without password hashes, because you lack the admin permission on them; their ACLs cannot be imported",
			are(r.Masked, "node")))
	}
	return r, err
}

// writeAtomically calls f to write a temporary file, and renames the file to name only on success. The file is readable only by its
// owner, because values may contain secrets.
func writeAtomically(name string, out io.Writer, f func(io.Writer) error) error {
	if name == "" {
		return f(out)
	}
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() { // such as /dev/stdout
		file, err := os.OpenFile(name, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		return errors.Join(f(file), file.Close())
	}
	temp, err := os.CreateTemp(filepath.Dir(name), "."+filepath.Base(name)+".*")
	if err != nil {
		return err
	}
	defer os.Remove(temp.Name()) // has no effect after the rename
	err = f(temp)
	if err == nil {
		err = temp.Sync()
	}
	if err := errors.Join(err, temp.Close()); err != nil {
		return err
	}
	return os.Rename(temp.Name(), name)
}
