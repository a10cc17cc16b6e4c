package shell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/cmd/internal/shell/terminal"
	"github.com/troupekeeper/troupe/messages/text"
)

// Interactive talks to a person at the terminal that is the process's standard input, and returns the exit code, which is that of the
// last command. Ctrl-C stops a running command or drops what is being typed; Ctrl-D ends.
func (s *Shell) Interactive(ctx context.Context) int {
	s.interactive = true
	person := s.opts.Out
	if !s.opts.OutTerminal {
		person = s.opts.Err
	}
	fmt.Fprintf(person, "Connecting to %s\n", text.Printable(s.opts.Servers))
	if err := s.connectInterruptibly(ctx); err != nil {
		s.complain(err)
		return 1
	}
	defer s.Close()
	fmt.Fprintln(person, `Connected. Type "help" to list the commands, and "quit" or Ctrl-D to exit.`)

	s.editor = terminal.NewEditor(s.screen, s.opts.History, s.opts.Err, s.complete)
	defer s.editor.Close()

	code := 0
	for !s.ended {
		list, err := s.ask()
		switch {
		case errors.Is(err, terminal.ErrInterrupted):
			continue
		case errors.Is(err, io.EOF):
			fmt.Fprintln(person)
			return code
		case err != nil:
			s.complain(err)
			return 1
		}
		if len(list) > 0 {
			code = s.runInterruptibly(ctx, list)
		}
	}
	return code
}

// ask reads lines to the end of a command, or of several that were pasted.
func (s *Shell) ask() ([]command, error) {
	var c collector
	var found []command
	var text []string
	prompt, more := s.prompt(), terminal.Prompt{{Text: morePrompt}}
	defer func() { s.openQuote = 0 }()
	for complete := false; !complete; prompt, s.openQuote = more, c.split.quote {
		entered, err := s.editor.Ask(prompt)
		if err != nil && len(text) > 0 && errors.Is(err, io.EOF) {
			return nil, terminal.ErrInterrupted // Ctrl-D has no other meaning within a command
		}
		if err != nil {
			return nil, err
		}
		text = append(text, entered)
		for line := range strings.SplitSeq(entered, "\n") {
			cmd, piped := s.cutPipe(line)
			if piped && len(c.text) == 0 { // not within a quoted value
				found, complete = append(found, cmd), true
				continue
			}
			if cmd, complete = c.add(line); complete && len(cmd.words) > 0 {
				found = append(found, cmd)
			}
		}
	}
	if len(found) > 0 && !secret(found) {
		s.editor.Remember(strings.TrimRight(strings.Join(text, "\n"), "\n"))
	}
	return found, nil
}

// connectInterruptibly lets Ctrl-C end the wait for a server.
func (s *Shell) connectInterruptibly(ctx context.Context) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	return s.Connect(ctx, "")
}

// runInterruptibly carries out commands that Ctrl-C can stop, and returns the exit code of the last one. After a cd that failed the others
// would act on the wrong nodes.
func (s *Shell) runInterruptibly(ctx context.Context, list []command) int {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	code := 0
	for _, c := range list {
		code = 0
		if err := s.runCommand(ctx, c); err != nil && !errors.Is(err, errQuit) {
			s.complain(err)
			code = 1
		}
		if s.ended || ctx.Err() != nil || code != 0 && c.words[0].Text == "cd" {
			break
		}
	}
	return code
}

// secret tells whether a command holds a credential, which belongs in no file.
func secret(list []command) bool { return slices.ContainsFunc(list, command.holdsCredential) }
