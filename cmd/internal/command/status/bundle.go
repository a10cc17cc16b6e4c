package status

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

// writeBundle writes a support bundle and reports its progress on standard error.
func (c *command) writeBundle(ctx context.Context) error {
	if userfile.IsStdout(c.bundle) && screen.Width(c.cmd.OutOrStdout()) > 0 {
		return cmdline.Usagef("refusing to write a binary bundle to a terminal: specify a file, or use a pipe: --bundle - " +
			"| …")
	}
	// A bundle records a moment that cannot be captured again, so a new one does not supersede it.
	target := userfile.Target{
		Name: c.bundle, Mode: 0o600, // keeps the logs private from other users
		Remedy: "specify another file, or pass --overwrite to replace it",
	}
	if c.overwrite {
		target.Existing = userfile.Overwrite
	}
	if !userfile.IsStdout(c.bundle) {
		if err := target.Check(); err != nil {
			return fmt.Errorf("status --bundle: %w", err)
		}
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
	if userfile.IsStdout(c.bundle) {
		return c.copyBundle(c.cmd.OutOrStdout(), resp.Body)
	}
	body := &io.LimitedReader{R: resp.Body, N: math.MaxInt64} // counts the bytes
	if err := target.Write(ctx, func(w io.Writer) error { return c.copyBundle(w, body) }); err != nil {
		return fmt.Errorf("status --bundle %s: %w", c.bundle, err)
	}
	fmt.Fprintf(c.cmd.ErrOrStderr(), "saved %s, %s; passwords are removed, but the logs contain client names and paths. To list the "+
		"contents: tar tzf %s\n",
		c.bundle, text.FormatSize(math.MaxInt64-body.N), c.bundle)
	return nil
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
			fmt.Fprintf(c.cmd.ErrOrStderr(), "  %s: %s\n", text.Printable(member), text.Printable(strings.TrimSpace(string(why))))
		case below && member != last:
			fmt.Fprintf(c.cmd.ErrOrStderr(), "  %s responded\n", text.Printable(member))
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
