package backup

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/screen"
	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/userfile"
)

// openInput opens the backup that an argument names: a file, a pipe or "-", plain or compressed with gzip.
func openInput(ctx context.Context, cmd *cobra.Command, name string) (*userfile.Input, error) {
	p := screen.ProgressFor(cmd.ErrOrStderr(), logInterval)
	defer p.Done()
	source := userfile.Source{Name: name, Stdin: cmd.InOrStdin(), Progress: func(n int64) { p.Show("reading: %s", messages.FormatSize(n)) }}
	in, err := source.Open(ctx, userfile.Backup)
	if err != nil && ctx.Err() != nil {
		return nil, operate.Interrupted
	}
	return in, err
}
