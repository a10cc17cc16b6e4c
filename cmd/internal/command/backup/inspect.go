package backup

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

const inspectLong = `Reads a whole backup, verifies it by building its tree in memory, and prints a summary. No server is contacted.
FILE may be an s3:// URL, a pipe or "-" (standard input), and may be compressed with gzip or encrypted.

Exit codes: 0 the backup is intact; 1 it is damaged or cannot be read; 2 usage error.`

// inspection is the output of inspect: either a document plus the largest subtrees, or a description of the damage.
type inspection struct {
	*document
	Subtrees []subtree `json:"largest_subtrees,omitempty"`
	Damage   *damage   `json:"damage,omitempty"`
}

type damage struct {
	File   string `json:"file"`
	Offset int64  `json:"offset"` // in bytes
	Text   string `json:"text"`
}

func newInspect() *cobra.Command {
	flags := &operate.Flags{}
	c := &cobra.Command{
		Use:     "inspect FILE",
		Short:   "Verify a backup and print a summary of its contents",
		Long:    inspectLong,
		Example: "  troupe backup inspect /backups/before-upgrade.backup",
		Args:    cobra.ExactArgs(1),
		RunE:    func(cmd *cobra.Command, args []string) error { return inspect(cmd, flags, args[0]) },
	}
	c.Flags().BoolVar(&flags.JSON, "json", false, "print the result as JSON")
	operate.AddBackupKeyFlag(c)
	return c
}

func loadTree(ctx context.Context, cmd *cobra.Command, file string) (*tree.Tree, backup.Info, error) {
	keys, err := operate.LoadBackupKeys(cmd)
	if err != nil {
		return nil, backup.Info{}, err
	}
	in, err := openInput(ctx, cmd, keys, file)
	if err != nil {
		return nil, backup.Info{}, err
	}
	defer in.Close()
	r, err := backup.OpenSource(in.Reader(ctx), in.Name)
	if err != nil {
		return nil, backup.Info{}, err
	}
	p := screen.ProgressFor(cmd.ErrOrStderr(), logInterval)
	defer p.Done()
	return r.Tree(in.Name, func(done, total int64) { showBytes(p, "reading", done, total) })
}

func inspect(cmd *cobra.Command, flags *operate.Flags, file string) error {
	ctx, stop := operate.Context(cmd)
	defer stop()
	t, info, err := loadTree(ctx, cmd, file)
	if ctx.Err() != nil {
		return operate.Interrupted
	}
	var bad *disk.DamageError
	if errors.As(err, &bad) && flags.JSON {
		result := inspection{Damage: &damage{File: bad.File, Offset: bad.Offset, Text: bad.What}}
		if err := flags.Print(cmd, result, nil); err != nil {
			return err
		}
		return operate.ExitCode(1)
	}
	if err != nil {
		return err
	}
	d := documentOf(file, info)
	result := inspection{document: &d, Subtrees: largest(t)}
	return flags.Print(cmd, result, func(w io.Writer) {
		if d.Incomplete {
			fmt.Fprintf(w, "%s is undamaged, but possibly incomplete\n", shellQuote(file))
		} else {
			fmt.Fprintf(w, "%s is intact\n", shellQuote(file))
		}
		d.write(w)
		if len(result.Subtrees) > 0 {
			fmt.Fprintf(w, "\n  largest subtrees\n")
		}
		for _, s := range result.Subtrees {
			fmt.Fprintf(w, "  %10s %10d nodes  %s\n", text.FormatSize(s.Bytes), s.Nodes, text.Printable(s.Path))
		}
	})
}
