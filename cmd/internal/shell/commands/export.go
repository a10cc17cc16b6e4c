package commands

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/subtree"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

func exportCommand() *Command {
	return &Command{
		Name: "export", Usage: "[-overwrite] path [file]", Least: 1, Most: 2,
		About: "saves a subtree as JSON lines for the import command, including ACLs, versions, times and counters. If the file name is " +
			"omitted or is -, it writes to standard output. An existing file is replaced only if it is an earlier export of the same node",
		Example: "export /services services.jsonl",
		Options: []Option{{"overwrite", "", "replace the file whatever it contains"}},
		Run:     runExport,
	}
}

func runExport(ctx context.Context, env *Env, a Arguments) error {
	c, path, done, err := env.Open(ctx, a.rest[0])
	if err != nil {
		return err
	}
	defer done()
	file, p := a.Word(1), subtree.Place{Client: c, Path: path}
	var r subtree.Exported
	write := func(w io.Writer) (err error) {
		r, err = env.export(ctx, p, w)
		return err
	}
	if file == "" || userfile.IsStdout(file) {
		err = write(env.Out)
	} else {
		target := userfile.Target{
			Name: file, Kind: userfile.Export, Mode: 0o600, // values may contain secrets
			Existing: userfile.Refresh, Remedy: "specify another file, or pass -overwrite to replace it", Notify: env.warn,
			Supersedes: func(previous io.Reader) error { return checkSuperseded(ctx, previous, p, r) },
		}
		if a.has("overwrite") {
			target.Existing = userfile.Overwrite
		}
		if err := target.Write(ctx, write); err != nil {
			return err
		}
		err = env.Show(r, func() {
			env.printf("exported %s to %s: %s with %s\n", path, file, text.Plural(r.Nodes, "node"), text.FormatSize(r.Bytes))
		})
	}
	if err == nil && r.Denied > 0 {
		err = fmt.Errorf("%s could not be read; the export omits them and their descendants", text.Plural(r.Denied, "node"))
	}
	if err == nil && r.Masked > 0 {
		err = maskedError(r)
	}
	return err
}

// checkSuperseded returns the reason why the export r of p must not replace a previous export, or nil. The creation zxid identifies the
// exported node: if the node has been deleted and recreated, or is in another ensemble, the previous file may be the only copy.
func checkSuperseded(ctx context.Context, previous io.Reader, p subtree.Place, r subtree.Exported) error {
	if r.Denied > 0 {
		return fmt.Errorf("the new export is incomplete, because %s could not be read", text.Plural(r.Denied, "node"))
	}
	var head, root struct {
		Source string `json:"source"`
		Czxid  string `json:"cZxid"`
	}
	lines := json.NewDecoder(io.LimitReader(previous, 2*dataMax))
	if err := errors.Join(lines.Decode(&head), lines.Decode(&root)); err != nil {
		return errors.New("is an edited or damaged export")
	}
	if head.Source != p.Client.ServerPath(p.Path) {
		return fmt.Errorf("is an export of %s", text.OneLine(head.Source))
	}
	stat, err := p.Client.Exists(ctx, p.Path)
	switch {
	case errors.Is(err, messages.ErrNoNode), err == nil && stat.Czxid.String() != root.Czxid:
		return fmt.Errorf("is an export of a %s that has since been deleted or is in another ensemble", text.OneLine(head.Source))
	case err != nil:
		return fmt.Errorf("cannot be compared with the subtree: %w", &explained{err})
	}
	return nil
}

// export writes a subtree to w and shows its progress.
func (env *Env) export(ctx context.Context, p subtree.Place, w io.Writer) (subtree.Exported, error) {
	progress := screen.NewProgress(env.Progress)
	defer progress.Done()
	denied := nodeReporter{env: env}
	p.Denied = denied.denied
	p.Progress = func(seen int) { progress.Show("%d nodes saved", seen) }
	return subtree.Export(ctx, p, w)
}

func maskedError(r subtree.Exported) error {
	return fmt.Errorf("%s exported without password hashes, because you lack the admin permission on them; their ACLs cannot be imported",
		are(r.Masked, "node"))
}
