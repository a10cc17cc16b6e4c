//go:build unix

package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/page"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

// resultFile returns the target for a file of results. A measurement cannot be repeated exactly, so previous results are kept.
func resultFile(c *cobra.Command, name string, kind userfile.Kind) userfile.Target {
	return userfile.Target{
		Name: name, Kind: kind, Mode: 0o644, Existing: userfile.KeepNumbered, Remedy: "remove it, or specify another name",
		Notify: func(text string) { _, _ = fmt.Fprintln(c.ErrOrStderr(), text) },
	}
}

// checkResultFiles reports an unusable --json, --html or --png file before the measurement starts.
func (f *flags) checkResultFiles(c *cobra.Command) error {
	check := func(name string, kind userfile.Kind) error {
		if name == "" || userfile.IsStdout(name) {
			return nil
		}
		return resultFile(c, name, kind).Check()
	}
	return errors.Join(check(f.json, userfile.JSON), check(f.html, userfile.HTML), check(f.png, userfile.PNG))
}

// readResults opens a file of results, which may be compressed or have been saved on Windows, and passes its text to read.
func readResults[T any](c *cobra.Command, name string, read func(name string, in io.Reader) (T, error)) (none T, err error) {
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		return none, fmt.Errorf("read %s: it is a directory; specify a JSON file, such as %s", name, filepath.Join(name, "results.json"))
	}
	in, err := userfile.Source{Name: name, Stdin: c.InOrStdin()}.Open(c.Context(), userfile.JSON)
	if err != nil {
		return none, fmt.Errorf("read the results: %w", err)
	}
	defer in.Close()
	const maxBytes = 256 << 20
	if in.Size() > maxBytes {
		return none, fmt.Errorf("read %s: file too large: the maximum is %s", in.Name, text.FormatSize(maxBytes))
	}
	return read(in.Name, textfile.NewReader(in.Reader(c.Context())))
}

// stdoutTaken reports whether --json, --html or --png replaces the text on standard output.
func (f *flags) stdoutTaken() bool {
	return userfile.IsStdout(f.json) || userfile.IsStdout(f.html) || userfile.IsStdout(f.png)
}

// output writes the results in every requested format, even if one of them fails. The text comes last, because a closed pipe may end
// the process. The page may be nil.
func (f *flags) output(c *cobra.Command, text func(w io.Writer, width int) error, results any, p *page.Page) error {
	err := writeJSON(c, f.json, results)
	if p != nil {
		err = errors.Join(err, writePage(c, p, f.html, f.png))
	}
	if w := c.OutOrStdout(); !f.stdoutTaken() {
		err = errors.Join(err, unlessPipeClosed(text(w, screen.Width(w))))
	}
	return err
}

// unlessPipeClosed returns nil if err only means that the reader of the text, such as head, has exited.
func unlessPipeClosed(err error) error {
	if errors.Is(err, syscall.EPIPE) {
		return nil
	}
	return err
}

// writeOutcome saves only the failure of a run that has no report, so that the files of an earlier run cannot pass for this one's. It
// returns that failure.
func (f *flags) writeOutcome(c *cobra.Command, err error) error {
	if errors.As(err, new(cmdline.UsageError)) {
		return err
	}
	outcome, p := load.NewOutcome(err, false), &page.Page{Title: "troupe bench: " + c.Name()}
	p.SetOutcome(outcome)
	return errors.Join(err, writeJSON(c, f.json, outcome), writePage(c, p, f.html, f.png))
}

// writeResult writes to a file, or to standard output for "-". It does nothing if name is "".
func writeResult(c *cobra.Command, name string, kind userfile.Kind, write func(io.Writer) error) error {
	switch {
	case name == "":
		return nil
	case userfile.IsStdout(name):
		return write(c.OutOrStdout())
	}
	return resultFile(c, name, kind).Write(c.Context(), write)
}

func writeJSON(c *cobra.Command, name string, v any) error {
	return writeResult(c, name, userfile.JSON, func(w io.Writer) error {
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		if err := e.Encode(v); err != nil {
			return fmt.Errorf("write the results: %w", err)
		}
		return nil
	})
}

func writePage(c *cobra.Command, p *page.Page, html, png string) error {
	return errors.Join(writeResult(c, html, userfile.HTML, p.WriteHTML), writeResult(c, png, userfile.PNG, p.WritePNG))
}
