package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/screen"
	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
)

const saveLong = `Saves all data of an ensemble to one file: the state at one exact zxid, including every earlier write. The command
can be sent to any member and requires the admin role. The leader creates the backup without blocking clients.

The backup is renamed to FILE only after it is completely on disk and has been read back. Until then, and after any failure, an existing
FILE is left unchanged. If FILE is a directory, a new file with a timestamp in its name is created there; the default is the current
directory. If FILE is "-", the backup is written to standard output and is not read back.

The backup is saved only if a quorum confirms that it contains every write acknowledged before the command started. If the quorum is
lost, --allow-incomplete saves the contacted member's own data instead, marked as possibly incomplete.

Exit codes: 0 saved; 1 not saved; 2 usage error.`

func newSave() *cobra.Command {
	var flags *operate.Flags
	var allowIncomplete bool
	c := &cobra.Command{
		Use:   "save [FILE|-]",
		Short: "Save the data of a running ensemble",
		Long:  saveLong,
		Example: `  troupe backup save /backups/before-upgrade.backup --server zk1:2181,zk2:2181
  troupe backup save - | ssh store 'cat > troupe.backup'`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := operate.Context(cmd)
			defer stop()
			file := "."
			if len(args) == 1 {
				file = args[0]
			}
			return save(ctx, cmd, flags, file, allowIncomplete)
		},
	}
	flags = operate.Add(c, false)
	c.Flags().BoolVar(&allowIncomplete, "allow-incomplete", false, "without a quorum, save this member's possibly incomplete data")
	return c
}

func save(ctx context.Context, cmd *cobra.Command, flags *operate.Flags, file string, allowIncomplete bool) error {
	if file == "-" && screen.Width(cmd.OutOrStdout()) > 0 {
		return operate.UsageError{Err: errors.New("refusing to write a binary backup to a terminal: specify a file, or redirect the output " +
			"with | or >")}
	}
	if err := rejectSpecialFile(file); err != nil {
		return err
	}
	port, err := flags.Port(ctx, cmd)
	if err != nil {
		return err
	}
	query := url.Values{}
	if allowIncomplete {
		query.Set("allow_incomplete", "true")
	}
	resp, err := port.Do(ctx, http.MethodGet, "/backup", query, nil)
	if err != nil {
		// A server that is not serving rejects the request before the backup handler can suggest --allow-incomplete, so add that hint here.
		if !allowIncomplete && strings.Contains(err.Error(), " serving") {
			err = fmt.Errorf("%w. Without a quorum, --allow-incomplete saves this server's own, possibly incomplete data", err)
		}
		return fmt.Errorf("nothing was saved: %w", err)
	}
	defer resp.Body.Close()
	if resp.Header.Get("Troupe-Possibly-Incomplete") != "" {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: this backup is", incompleteText)
	}
	p := screen.ProgressFor(cmd.ErrOrStderr(), logInterval)
	defer p.Done()
	in := &stream{body: resp.Body, total: resp.ContentLength}
	if file == "-" {
		_, err := io.Copy(cmd.OutOrStdout(), in)
		p.Done()
		if err == nil {
			fmt.Fprintf(cmd.ErrOrStderr(), "wrote %s; run `troupe backup inspect FILE` to verify the received file\n", messages.FormatSize(in.read))
		}
		return err
	}
	if file, err = destination(file, resp); err != nil {
		return err
	}
	info, err := backup.Save(disk.OSFS{}, file, in, func(bytes int64) { showBytes(p, "saving", bytes, in.total) })
	p.Done()
	if err != nil {
		return fmt.Errorf("nothing was saved: %w", err)
	}
	d := documentOf(file, info)
	return flags.Print(cmd, d, func(w io.Writer) {
		fmt.Fprintf(w, "saved and verified %s\n", shellQuote(file))
		d.write(w)
	})
}

// destination returns the path to save to. If file is a directory, it appends the file name that the server suggests.
func destination(file string, resp *http.Response) (string, error) {
	if !isDir(file) {
		return file, nil
	}
	_, disposition, err := mime.ParseMediaType(resp.Header.Get("Content-Disposition"))
	name := filepath.Base(disposition["filename"])
	if err != nil || name == "." || name == string(filepath.Separator) {
		return "", fmt.Errorf("%s is a directory, and the server did not suggest a name for the backup: specify a file", file)
	}
	// Backups of two ensembles can get the same name if they have the same zxid and are saved in the same second.
	if id := resp.Header.Get("Troupe-Ensemble"); id != "" && ofAnotherEnsemble(filepath.Join(file, name), id) {
		name = filepath.Base(id) + "-" + name
	}
	return filepath.Join(file, name), nil
}

// rejectSpecialFile rejects a device, pipe or socket. The finished backup is renamed over the destination, so without this check a
// backup run as root could replace /dev/null.
func rejectSpecialFile(file string) error {
	if file == "-" || !isSpecial(file) {
		return nil
	}
	return operate.UsageError{Err: fmt.Errorf("%s is not a regular file or a directory; to write to it, run: troupe backup save - > %s",
		shellQuote(file), shellQuote(file))}
}

// isSpecial reports whether name is neither a regular file nor a directory. It returns false if Stat fails, because the later write
// then reports the problem.
func isSpecial(name string) bool {
	stat, err := os.Stat(name)
	return err == nil && !stat.IsDir() && !stat.Mode().IsRegular()
}

// ofAnotherEnsemble reports whether a file is a backup with a different ensemble id.
func ofAnotherEnsemble(file, id string) bool {
	in, err := backup.Open(disk.OSFS{}, file)
	if err != nil {
		return false
	}
	defer in.Close()
	return in.Info().Ensemble.String() != id
}

func isDir(name string) bool {
	stat, err := os.Stat(name)
	return err == nil && stat.IsDir()
}

// stream wraps a response body and returns a descriptive error if the download is interrupted.
type stream struct {
	body        io.Reader
	read, total int64
}

// Read implements io.Reader.
func (s *stream) Read(b []byte) (int, error) {
	n, err := s.body.Read(b)
	s.read += int64(n)
	if err != nil && !errors.Is(err, io.EOF) {
		err = fmt.Errorf("the download was interrupted after %s of %s (%w); check the server's log for the cause, or retry, which may use "+
			"another member",
			messages.FormatSize(s.read), messages.FormatSize(s.total), err)
	}
	return n, err
}
