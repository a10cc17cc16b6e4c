package help

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"

	"github.com/troupekeeper/troupe/cmd/internal/shell/terminal"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// maxPageWidth is the maximum width of a manual page on a terminal. It is also the width used when the output is not a terminal.
const maxPageWidth = 100

// Show prints the page.
func (p Page) Show(out io.Writer) error {
	return show(out, func(o Options) string { return Render([]byte(p.Text), o) })
}

// ShowMatches prints the sections that mention the text. It returns a usage error if there are none.
func (m Manual) ShowMatches(out io.Writer, text string) error {
	if found := m.search(text); len(found) > 0 {
		return show(out, func(o Options) string { return formatMatches(found, o) })
	}
	return cmdline.Usagef("no command or topic is named %q, and the manual does not mention it; the topics are: %s",
		text, strings.Join(m.Topics(), ", "))
}

// ListTopics prints the index. The caller must detect write errors.
func (m Manual) ListTopics(out io.Writer) {
	fmt.Fprintln(out, "\nManual pages, for `troupe help TOPIC`. `troupe help WORD` searches them.")
	for _, g := range m.index() {
		fmt.Fprintf(out, "\n%s:\n", g.title)
		for _, p := range g.pages {
			fmt.Fprintf(out, "  %-23s %s\n", p.Topic, p.title())
		}
	}
}

// show prints the text that render returns. On a terminal it uses the terminal's width, color and the pager.
func show(out io.Writer, render func(Options) string) error {
	if screen.Width(out) == 0 {
		_, err := io.WriteString(out, render(Options{Width: maxPageWidth}))
		return err
	}
	o := Options{Width: maxPageWidth, Color: os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"}
	if columns := terminal.Columns(); columns > 0 {
		o.Width = min(columns, maxPageWidth)
	}
	// Let the pager handle Ctrl-C. If the signal terminated this process, the user's shell and the pager would compete for the terminal.
	interrupts := make(chan os.Signal, 1)
	pager := terminal.NewPager(terminal.NewScreen(out, true), true,
		func() { signal.Notify(interrupts, os.Interrupt) }, func() { signal.Stop(interrupts) })
	_, err := io.WriteString(pager, render(o))
	if errors.Is(err, terminal.ErrPagerLeft) {
		err = nil
	}
	return errors.Join(err, pager.Close())
}
