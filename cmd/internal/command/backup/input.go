package backup

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/keeperfiles"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

// openInput opens the backup that an argument names: a file, an s3:// URL, a pipe or "-", which may be compressed with gzip or encrypted.
func openInput(ctx context.Context, cmd *cobra.Command, keys *encryption.Keys, name string) (*userfile.Input, error) {
	if err := checkLocation(name); err != nil {
		return nil, err
	}
	p := screen.ProgressFor(cmd.ErrOrStderr(), logInterval)
	defer p.Done()
	source := userfile.Source{
		Name: name, Stdin: cmd.InOrStdin(), Keys: keys, Progress: func(n int64) { p.Show("reading: %s", text.FormatSize(n)) },
	}
	in, err := source.Open(ctx, userfile.Backup)
	if err != nil && ctx.Err() != nil {
		return nil, operate.Interrupted
	}
	return in, err
}

// checkLocation rejects a URL that is invalid or has an unsupported scheme.
func checkLocation(name string) error {
	if err := bucket.Check(name); err != nil {
		return cmdline.UsageError{Err: err}
	}
	return nil
}

// checkNotKeeper returns an error if a local file or directory holds the data of ClickHouse Keeper or ZooKeeper, and no backups.
func checkNotKeeper(fsys disk.FS, name string) error {
	if bucket.IsURL(name) {
		return nil
	}
	names, _ := fsys.ReadDir(name) // empty unless it is a directory
	if slices.ContainsFunc(names, encryption.IsBackup) {
		return nil
	}
	if slices.Contains(names, "version-2") && !slices.Contains(names, "troupe") {
		return fmt.Errorf("%s is a data directory of ZooKeeper or an export, and has no backups: start a server with it as dataDir", name)
	}
	return cmp.Or(keeperfiles.Check(fsys, name), bucket.Failure(fsys))
}

// isDirectory reports whether an argument names a directory or a prefix in a bucket.
func isDirectory(ctx context.Context, name string) (bool, error) {
	if err := checkLocation(name); err != nil {
		return false, err
	}
	if bucket.IsURL(name) {
		return bucket.IsDir(ctx, name)
	}
	info, _ := disk.OSFS{}.Stat(name) // opening the file reports the error
	return name != "-" && info.IsDir, nil
}

// addEnsembleFlag adds the flag that selects one of the ensembles that share a directory.
func addEnsembleFlag(c *cobra.Command, id *messages.EnsembleID) {
	c.Flags().Func("from-ensemble", "with DIRECTORY: the `id` of the ensemble whose files to use, if several share the directory",
		func(text string) (err error) {
			*id, err = archive.ParseEnsemble(text)
			return err
		})
}

var errEnsembleFlag = cmdline.Usagef("--from-ensemble requires a directory or an s3:// prefix as the argument")
