package migrate

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

const importLong = `Imports the data of ZooKeeper 3.4 to 3.10 into a Troupe server. The first "troupe serve" does this
automatically; this command does it in advance.

Specify the server's zoo.cfg, which locates the data and shows whether the server is an ensemble member. A directory is treated as a
member's if it contains a myid file.

ZooKeeper's files are only read. Troupe writes to a subdirectory named troupe in dataDir and dataLogDir; deleting these subdirectories
undoes the import. Stop ZooKeeper first, except for a --dry-run. Ctrl-C leaves everything unchanged.

If the files indicate that transactions may be missing, most often because dataLogDir is not set or not mounted, this command and
"troupe serve" refuse to import them. --allow-partial imports the available data anyway, so that "troupe serve" can start.
The server's setting import.allowPartialAt does the same without this command. Both commands also refuse data above a hard
quota, unless zoo.cfg sets enforceQuota.

Exit codes: 0 imported, or can be imported; 1 cannot be imported; 2 usage error; 130 Ctrl-C.`

// importRun holds the state of one invocation of `troupe import`.
type importRun struct {
	cmd     *cobra.Command
	flags   operate.Flags
	dryRun  bool
	partial bool // --allow-partial
	conf    *config.Config
	source  string // the command-line argument
	file    string // path of zoo.cfg; "" if none was found
	moved   bool   // relative paths in zoo.cfg were resolved against its own directory
	member  bool   // the server is an ensemble member
}

// NewImport returns the import command.
func NewImport() *cobra.Command {
	i := &importRun{}
	i.cmd = &cobra.Command{
		Use:     "import ZOO.CFG|DIR",
		Short:   "Import ZooKeeper's data, or preview the import",
		Long:    importLong,
		Example: "  troupe import /etc/zookeeper/zoo.cfg --dry-run\n  troupe import /var/lib/zookeeper --dry-run --json | jq .nodes",
		Args:    cobra.ExactArgs(1),
		RunE:    func(_ *cobra.Command, args []string) error { return i.run(args[0]) },
	}
	i.cmd.Flags().BoolVar(&i.dryRun, "dry-run", false, "only show what would be imported")
	i.cmd.Flags().BoolVar(&i.partial, "allow-partial", false, "import even if transactions may be missing")
	i.cmd.Flags().BoolVar(&i.flags.JSON, "json", false, "print the result as JSON")
	return i.cmd
}

func (i *importRun) run(source string) error {
	i.source = source
	warnings, err := i.configure()
	if err != nil {
		return cmdline.Usagef("import: %w", err)
	}
	store := server.ImportStore(i.conf)
	store.Import.Member, store.Import.RefusePartial = i.member, !i.partial
	if !i.dryRun {
		if err := i.checkPort(); err != nil {
			return err
		}
	}
	p, err := i.read(store)
	if err != nil {
		return err
	}
	r := reportOf(p, i.conf, i.file != "", warnings)
	r.Imported = !i.dryRun
	r.aboveQuota = p.AboveQuota(store.Import) != nil
	if err := i.flags.Print(i.cmd, r, func(w io.Writer) { r.write(w, i) }); err != nil {
		return err
	}
	return p.Refusal(store.Import)
}

// importResult is the result of reading ZooKeeper's data.
type importResult struct {
	p   *persistence.Import
	err error
}

// read runs the import or the dry run until it finishes or the user presses Ctrl-C.
func (i *importRun) read(o persistence.StoreOptions) (*persistence.Import, error) {
	ctx, stop := operate.Context(i.cmd)
	defer stop()
	fresh := missing(ownDirs(i.conf))
	line := screen.ProgressFor(i.cmd.ErrOrStderr(), 0)
	steps, done := make(chan persistence.Progress), make(chan importResult, 1)
	progress := func(p persistence.Progress) {
		select {
		case steps <- p:
		case <-ctx.Done():
		}
	}
	go func() {
		if i.dryRun {
			p, err := persistence.PreviewImport(o, monotonic(), progress)
			done <- importResult{p, err}
			return
		}
		p, err := convert(o, progress)
		done <- importResult{p, err}
	}()
	for {
		select {
		case p := <-steps:
			line.Show("%s: %d%%, %d records", p.Phase, 100*p.Done/max(p.Total, 1), p.Records)
		case end := <-done:
			line.Done()
			if end.err != nil && !i.dryRun {
				end.err = errors.Join(end.err, undo(fresh))
			}
			return end.p, end.err
		case <-ctx.Done():
			line.Done()
			if !i.dryRun {
				if err := undo(fresh); err != nil {
					return nil, err
				}
			}
			fmt.Fprintln(i.cmd.ErrOrStderr(), "interrupted: nothing was imported")
			return nil, operate.Interrupted
		}
	}
}

// convert imports the data in the same way as the first start of a server.
func convert(o persistence.StoreOptions, progress func(persistence.Progress)) (p *persistence.Import, err error) {
	if err := persistence.CheckImport(o); err != nil {
		return nil, err
	}
	o.Import.Done = func(done *persistence.Import) { p = done }
	s, err := persistence.OpenStore(o)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	r, err := s.Recover(monotonic(), progress)
	if err != nil {
		return nil, err
	}
	return p, r.Log.Close()
}

// monotonic returns a monotonic clock that counts microseconds.
func monotonic() func() int64 {
	start := time.Now()
	return func() int64 { return time.Since(start).Microseconds() }
}

// ownDirs returns the directories that Troupe creates within dataDir and dataLogDir.
func ownDirs(c *config.Config) []string {
	return []string{filepath.Join(c.Data.Dir, "troupe"), filepath.Join(c.Data.LogDir, "troupe")}
}

func missing(dirs []string) (gone []string) {
	for _, dir := range dirs {
		if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
			gone = append(gone, dir)
		}
	}
	return gone
}

// undo removes the directories that this invocation created.
func undo(made []string) error {
	for _, dir := range made {
		if err := os.RemoveAll(dir); err != nil {
			return fmt.Errorf("nothing was imported, but a leftover directory could not be removed; it is safe to delete: %w", err)
		}
	}
	return nil
}
