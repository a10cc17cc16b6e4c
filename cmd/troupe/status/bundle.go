package status

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/troupekeeper/troupe/bench/screen"
	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/connect/adminport"
	"github.com/troupekeeper/troupe/server/status"
)

// writeBundle writes a support bundle and reports its progress on standard error.
func (c *command) writeBundle(ctx context.Context) error {
	if c.bundle == "-" && screen.Width(c.cmd.OutOrStdout()) > 0 {
		return operate.UsageError{Err: errors.New("refusing to write a binary bundle to a terminal: specify a file, or use a pipe: --bundle - " +
			"| …")}
	}
	port, err := adminport.Find(ctx, c.port)
	if err != nil {
		return c.reportUnreachable(ctx, err)
	}
	fmt.Fprintf(c.cmd.ErrOrStderr(), "%s is collecting data from all members; this takes a few seconds\n", port)
	resp, err := port.Do(ctx, http.MethodGet, "/status/bundle", nil, nil)
	if err != nil {
		return fmt.Errorf("status --bundle: %w", err)
	}
	defer resp.Body.Close()
	if c.bundle == "-" {
		return c.copyBundle(c.cmd.OutOrStdout(), resp.Body)
	}
	size, err := c.save(resp.Body)
	if err != nil {
		return fmt.Errorf("status --bundle %s: %w", c.bundle, err)
	}
	fmt.Fprintf(c.cmd.ErrOrStderr(), "saved %s, %s; passwords are removed, but the logs contain client names and paths. To list the "+
		"contents: tar tzf %s\n",
		c.bundle, messages.FormatSize(size), c.bundle)
	return nil
}

// save writes the bundle to a temporary file and renames it when it is complete, so that a partial bundle never has the final name. A
// destination that is not a regular file is written directly.
func (c *command) save(body io.Reader) (int64, error) {
	if info, err := os.Stat(c.bundle); err == nil && !info.Mode().IsRegular() {
		f, err := os.OpenFile(c.bundle, os.O_WRONLY, 0)
		if err != nil {
			return 0, err
		}
		return 0, errors.Join(c.copyBundle(f, body), f.Close())
	}
	f, err := os.CreateTemp(filepath.Dir(c.bundle), ".troupe-status-*") // mode 0600 keeps the logs private from other users
	if err != nil {
		return 0, err
	}
	defer os.Remove(f.Name())
	if err := errors.Join(c.copyBundle(f, body), f.Close()); err != nil {
		return 0, err
	}
	info, err := os.Stat(f.Name())
	if err != nil {
		return 0, err
	}
	return info.Size(), os.Rename(f.Name(), c.bundle)
}

// copyBundle copies a bundle while parsing it, to report which members have responded and to check that it is complete.
func (c *command) copyBundle(to io.Writer, body io.Reader) error {
	body = io.TeeReader(body, to)
	zip, err := gzip.NewReader(body)
	if err != nil {
		return err
	}
	complete, last := false, ""
	for files := tar.NewReader(zip); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		complete = h.Name == status.Contents
		_, name, _ := strings.Cut(h.Name, "/")
		member, file, below := strings.Cut(name, "/")
		switch {
		case below && file == "MISSING.txt":
			why, err := io.ReadAll(io.LimitReader(files, 1000))
			if err != nil {
				return err
			}
			fmt.Fprintf(c.cmd.ErrOrStderr(), "  %s: %s\n", messages.Printable(member), messages.Printable(strings.TrimSpace(string(why))))
		case below && member != last:
			fmt.Fprintf(c.cmd.ErrOrStderr(), "  %s responded\n", messages.Printable(member))
		}
		last = member
	}
	if _, err := io.Copy(io.Discard, zip); err != nil { // verifies the gzip checksum
		return err
	}
	if _, err := io.Copy(io.Discard, body); err != nil {
		return err
	}
	if !complete {
		return errors.New("the response is incomplete; try again")
	}
	return nil
}
