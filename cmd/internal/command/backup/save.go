package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"mime"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

const saveLong = `Saves all data of an ensemble to one file: the state at one exact zxid, including every earlier write. The command
can be sent to any member and requires the admin role. The leader creates the backup without blocking clients.

The backup is renamed to FILE only after it is completely on disk and has been read back. Until then, and after any failure, an existing
FILE is left unchanged. If FILE is a directory, a new file with a timestamp in its name is created there; the default is the current
directory. If FILE is "-" (standard output) or a pipe, the backup is written to it and is not read back.

FILE may be an s3:// URL: the backup is then streamed to the bucket with this machine's AWS credentials, and read back. A URL that ends
with a slash is a directory. If only the reading fails, an existing object has already been replaced. See troupe help object-storage.

With a key file, the backup is encrypted with its first key, and the name must end in .age. Without one, it must not.

An existing FILE is replaced only if it is an earlier backup of the same ensemble and is not write-protected, or with --overwrite.

The backup is saved only if a quorum confirms that it contains every write acknowledged before the command started. If the quorum is
lost, --allow-incomplete saves the contacted member's own data instead, marked as possibly incomplete.

Exit codes: 0 saved; 1 not saved; 2 usage error.`

// saveRun holds the state of one invocation of `troupe backup save`.
type saveRun struct {
	flags                      *operate.Flags
	allowIncomplete, overwrite bool
	keys                       *encryption.Keys // nil for a plain backup
	saved                      *backup.Info     // nil until the header of the new backup is known
	uploaded                   bool             // the object is in the bucket, even if it has not been read back
}

func newSave() *cobra.Command {
	s := &saveRun{}
	c := &cobra.Command{
		Use:   "save [FILE|-]",
		Short: "Save the data of a running ensemble",
		Long:  saveLong,
		Example: `  troupe backup save /backups/before-upgrade.backup --server zk1:2181,zk2:2181
  troupe backup save s3://backups/troupe/before-upgrade.backup
  troupe backup save - | ssh store 'cat > troupe.backup'`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := operate.Context(cmd)
			defer stop()
			file := "."
			if len(args) == 1 {
				file = args[0]
			}
			err := s.run(ctx, cmd, file)
			if errors.Is(err, context.Canceled) && !s.uploaded {
				return errors.New("interrupted; no backup was saved")
			}
			return err
		},
	}
	s.flags = operate.Add(c, false)
	c.Flags().BoolVar(&s.overwrite, "overwrite", false, "replace FILE whatever it contains")
	c.Flags().BoolVar(&s.allowIncomplete, "allow-incomplete", false, "without a quorum, save this member's possibly incomplete data")
	operate.AddBackupKeyFlag(c)
	return c
}

func (s *saveRun) run(ctx context.Context, cmd *cobra.Command, file string) error {
	if userfile.IsStdout(file) && screen.Width(cmd.OutOrStdout()) > 0 {
		return cmdline.Usagef("refusing to write a binary backup to a terminal: specify a file, or redirect the output " +
			"with | or >")
	}
	directory, err := isDirectory(ctx, file)
	if err == nil {
		s.keys, err = operate.LoadBackupKeys(cmd)
	}
	if err == nil && !directory {
		err = s.check(ctx, cmd, file)
	}
	if err != nil {
		return fmt.Errorf("nothing was saved: %w", err)
	}
	port, err := s.flags.Port(ctx, cmd)
	if err != nil {
		return err
	}
	query := url.Values{}
	if s.allowIncomplete {
		query.Set("allow_incomplete", "true")
	}
	resp, err := port.Do(ctx, http.MethodGet, "/backup", query, nil)
	if err != nil {
		return saveRefusal(err, s.allowIncomplete)
	}
	defer resp.Body.Close()
	if resp.Header.Get("Troupe-Possibly-Incomplete") != "" {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: this backup is", incompleteText)
	}
	p := screen.ProgressFor(cmd.ErrOrStderr(), logInterval)
	defer p.Done()
	in := &stream{body: resp.Body, total: resp.ContentLength, p: p}
	if directory {
		if file, err = s.destination(ctx, file, resp); err != nil {
			return err
		}
	}
	write := func(w io.Writer) error {
		defer p.Done()
		return s.keys.Write(w, func(w io.Writer) error {
			_, err := io.Copy(w, in)
			return err
		})
	}
	switch {
	case userfile.IsStdout(file):
		if err := write(cmd.OutOrStdout()); err != nil {
			return err
		}
	case bucket.IsURL(file):
		if err = s.upload(ctx, cmd, file, in); err != nil && s.uploaded {
			return fmt.Errorf("the backup was uploaded but not verified: %w; save it again, or run troupe backup inspect %s", err, shellQuote(file))
		}
	default:
		err = s.target(ctx, cmd, file).Write(ctx, write)
	}
	if err != nil {
		return fmt.Errorf("nothing was saved: %w", err)
	}
	if s.saved == nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "wrote %s; run `troupe backup inspect FILE` to verify the received file\n", text.FormatSize(in.read))
		return nil
	}
	d := documentOf(file, *s.saved)
	return s.flags.Print(cmd, d, func(w io.Writer) {
		fmt.Fprintf(w, "saved and verified %s\n", shellQuote(file))
		d.write(w)
	})
}

// check returns an error if the destination cannot be written or must not be replaced, so that the server takes no backup in vain.
func (s *saveRun) check(ctx context.Context, cmd *cobra.Command, file string) (err error) {
	switch encrypted := strings.HasSuffix(file, encryption.Suffix); {
	case encrypted && s.keys == nil:
		return cmdline.Usagef("%s ends in .age, but no key file is set: pass --key-file, or specify a name without .age "+
			"to save the backup unencrypted", shellQuote(file))
	case !encrypted && s.keys != nil && !userfile.IsStdout(file) && !userfile.IsStream(file):
		return cmdline.Usagef("a key file is set, so the name must end in .age: specify %s, or pass --key-file= to save "+
			"the backup unencrypted", shellQuote(s.keys.Name(file)))
	}
	if bucket.IsURL(file) {
		_, err = s.checkObject(ctx, cmd, file)
	} else if !userfile.IsStdout(file) {
		err = s.target(ctx, cmd, file).Check()
	}
	return err
}

// checkObject applies the rules for an existing file to the object at a URL, and reports whether there is one that may be replaced.
func (s *saveRun) checkObject(ctx context.Context, cmd *cobra.Command, url string) (exists bool, err error) {
	f, err := bucket.Mount(ctx, disk.OSFS{}, url).Open(url)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer f.Close()
	if size, err := f.Size(); err != nil || size == 0 || s.overwrite {
		return size > 0, err
	}
	t := s.target(ctx, cmd, url)
	if err := t.Supersedes(f); err != nil {
		return true, fmt.Errorf("%s already exists and %w; %s", url, err, t.Remedy)
	}
	return true, nil
}

// upload streams the backup to a bucket.
func (s *saveRun) upload(ctx context.Context, cmd *cobra.Command, url string, in *stream) error {
	replaces := false
	fsys := bucket.Mount(ctx, disk.OSFS{}, url)
	if s.keys != nil {
		fsys = s.keys.FS(fsys)
	}
	info, err := bucket.SaveBackup(fsys, s.keys, url, in, in.total, func(next backup.Info) (err error) {
		s.saved = &next
		replaces, err = s.checkObject(ctx, cmd, url)
		return err
	})
	in.p.Done()
	if s.uploaded = info.FileBytes > 0; s.uploaded && replaces {
		fmt.Fprintln(cmd.ErrOrStderr(), "replaced the existing object", text.Printable(url))
	}
	if err != nil {
		return cmp.Or(ctx.Err(), in.failed, err)
	}
	s.saved = &info
	return nil
}

func (s *saveRun) target(ctx context.Context, cmd *cobra.Command, file string) userfile.Target {
	t := userfile.Target{
		Name: file, Kind: userfile.Backup, Mode: 0o640, Existing: userfile.Refresh,
		Remedy: "specify another file, or pass --overwrite to replace it",
		Notify: func(str string) { fmt.Fprintln(cmd.ErrOrStderr(), text.Printable(str)) },
		Verify: func(temp string) error {
			in, err := userfile.Source{Name: temp, Keys: s.keys}.Open(ctx, userfile.Backup)
			if err != nil {
				return err
			}
			defer in.Close()
			r, err := backup.OpenSource(in.Reader(ctx), temp)
			if err != nil {
				return err
			}
			info, err := r.Verify(temp)
			s.saved = &info
			return err
		},
		Supersedes: func(previous io.Reader) error {
			if s.keys != nil {
				plain, err := s.keys.FS(bucket.Mount(ctx, disk.OSFS{}, file)).Open(file)
				if err != nil {
					return fmt.Errorf("its origin cannot be determined (%w)", err)
				}
				defer plain.Close()
				previous = plain
			}
			info, _, err := backup.ReadHead(previous, file)
			switch {
			case err != nil:
				return fmt.Errorf("its origin cannot be determined (%w)", err)
			case s.saved == nil:
				return nil
			}
			return checkSuperseded(info, *s.saved)
		},
	}
	if s.keys != nil {
		t.Kind = userfile.Encrypted
	}
	if s.overwrite {
		t.Existing = userfile.Overwrite
	}
	return t
}

// checkSuperseded returns the reason why the next backup must not replace the previous one, or nil.
func checkSuperseded(previous, next backup.Info) error {
	switch {
	case previous.Ensemble != 0 && next.Ensemble != 0 && previous.Ensemble != next.Ensemble:
		return fmt.Errorf("is a backup of another ensemble (%v, not %v)", previous.Ensemble, next.Ensemble)
	case previous.Zxid > next.Zxid:
		return fmt.Errorf("contains a later state (zxid %v) than the new backup (zxid %v)", previous.Zxid, next.Zxid)
	case next.Incomplete && !previous.Incomplete:
		return errors.New("is complete, but the new backup is possibly incomplete")
	}
	return nil
}

// destination returns the path to save to in a directory, with the file name that the server suggests.
func (s *saveRun) destination(ctx context.Context, file string, resp *http.Response) (string, error) {
	join := func(name string) string { return filepath.Join(file, name) }
	if bucket.IsURL(file) {
		join = func(name string) string { return bucket.Join(file, name) }
	}
	_, disposition, err := mime.ParseMediaType(resp.Header.Get("Content-Disposition"))
	name := filepath.Base(disposition["filename"])
	if err != nil || name == "." || name == string(filepath.Separator) {
		return "", fmt.Errorf("%s is a directory, and the server did not suggest a name for the backup: specify a file", file)
	}
	name = s.keys.Name(name)
	// Backups of two ensembles can get the same name if they have the same zxid and are saved in the same second.
	if id := resp.Header.Get("Troupe-Ensemble"); id != "" && s.ofAnotherEnsemble(ctx, join(name), id) {
		name = filepath.Base(id) + "-" + name
	}
	return join(name), nil
}

// ofAnotherEnsemble reports whether a file is a backup with a different ensemble id.
func (s *saveRun) ofAnotherEnsemble(ctx context.Context, file, id string) bool {
	in, err := backup.Open(s.keys.FS(bucket.Mount(ctx, disk.OSFS{}, file)), file)
	if err != nil {
		return errors.Is(err, encryption.ErrKey)
	}
	defer in.Close()
	return in.Info().Ensemble.String() != id
}

// stream wraps a response body and returns a descriptive error if the download is interrupted.
type stream struct {
	body        io.Reader
	read, total int64
	p           *screen.Progress
	failed      error // the error that interrupted the download
}

// Read implements io.Reader.
func (s *stream) Read(b []byte) (int, error) {
	n, err := s.body.Read(b)
	s.read += int64(n)
	showBytes(s.p, "saving", s.read, s.total)
	if err != nil && !errors.Is(err, io.EOF) {
		err = fmt.Errorf("the download was interrupted after %s of %s (%w); check the server's log for the cause, or retry, which may use "+
			"another member",
			text.FormatSize(s.read), text.FormatSize(s.total), err)
		s.failed = err
	}
	return n, err
}
