package commands

import (
	"errors"
	"io"
	"os"

	"github.com/troupekeeper/troupe/cmd/internal/shell/terminal"
	"github.com/troupekeeper/troupe/messages/text"
)

// page writes human-readable text that may be longer than the screen. On a terminal it uses colors and a pager.
type page struct {
	out      io.Writer
	terminal bool // the output is a terminal, so control characters must be escaped
	colored  bool
}

// style is an ANSI text attribute.
type style string

// The styles, which use the terminal's own palette.
const (
	plain   style = ""
	faint   style = "2"
	strong  style = "1"
	added   style = "32"
	removed style = "31"
	place   style = "36"
)

// page calls f to write a page. Quitting the pager early is not an error.
func (env *Env) page(f func(p *page) error) error {
	if env.Pager == nil {
		return f(&page{out: env.Out})
	}
	pager := env.Pager()
	err := f(&page{pager, true, os.Getenv("NO_COLOR") == ""})
	if end := pager.Close(); err == nil {
		err = end
	}
	if errors.Is(err, terminal.ErrPagerLeft) {
		return nil
	}
	return err
}

// print writes untrusted text, escaping control characters on a terminal.
func (p *page) print(s style, str string) error {
	if p.terminal {
		str = text.PrintableLines(str)
	}
	if p.colored && s != plain && str != "" {
		str = "\x1b[" + string(s) + "m" + str + "\x1b[m"
	}
	_, err := io.WriteString(p.out, str)
	return err
}
