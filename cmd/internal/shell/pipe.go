package shell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/cmd/internal/shell/terminal"
)

// pipeable lists the commands whose output can be piped at the prompt. None of them takes a value or changes a node, so a value that
// contains | is never mistaken for a program.
var pipeable = []string{
	"config", "diff", "du", "export", "find", "get", "getAcl", "getAllChildrenNumber", "getEphemerals", "help", "history", "leader",
	"listquota", "ls", "stat", "status", "top", "tree", "watch", "whoami",
}

// cutPipe splits a line of the form "COMMAND | PROGRAM". The bar must have a space on each side, be outside quotes, and follow a complete
// pipeable command. The program is left as it was typed, because the system's shell has its own quoting rules.
func (s *Shell) cutPipe(line string) (c command, found bool) {
	const bar = " | "
	for at := range len(line) {
		program, isBar := strings.CutPrefix(line[at:], bar)
		if !isBar || strings.TrimSpace(program) == "" {
			continue
		}
		var head splitter
		if head.add(line[:at]); len(head.words) == 0 || !slices.Contains(pipeable, head.words[0].Text) {
			break
		}
		if _, err := s.find(head.words[0].Text).ParseAt(s.place.String(), head.words[1:]); err == nil && head.quote == 0 {
			return command{words: head.words, text: line, program: program}, true
		}
	}
	return command{}, false
}

// runPiped runs a command with its results as the standard input of a program. The command stops when the program exits.
func (s *Shell) runPiped(ctx context.Context, c command) error {
	program := exec.Command("sh", "-c", c.program)
	if runtime.GOOS == "windows" {
		program = exec.Command("cmd", "/c", c.program)
	}
	program.Stdout, program.Stderr = os.Stdout, os.Stderr
	in, err := program.StdinPipe()
	if err != nil {
		return fmt.Errorf("cannot create a pipe to %s: %w", c.program, err)
	}
	if editor := s.editor; editor != nil { // the program may use the terminal, as less does
		editor.Close()
		s.editor = nil
		defer func() {
			editor.Reopen()
			s.editor = editor
		}()
	}
	if err := program.Start(); err != nil {
		return fmt.Errorf("cannot start %s: %w", c.program, err)
	}
	running, stop := context.WithCancel(ctx)
	defer stop()
	exited := make(chan error, 1)
	go func() {
		exited <- program.Wait()
		stop()
	}()
	s.piped = terminal.NewScreen(pipeWriter{in, stop}, false)
	err = s.Run(running, c.words)
	s.piped = nil
	_ = in.Close() // Wait may have closed it already
	var exit *exec.ExitError
	failed := errors.As(<-exited, &exit)
	switch {
	case err != nil && (ctx.Err() != nil || !errors.Is(err, context.Canceled)):
		return err
	case failed:
		return commands.Status(max(exit.ExitCode(), 1))
	}
	return nil
}

// pipeWriter writes to a program's standard input. A program such as head may stop reading early, which is not a failure.
type pipeWriter struct {
	in     io.Writer
	closed func()
}

// Write implements io.Writer.
func (w pipeWriter) Write(p []byte) (int, error) {
	if _, err := w.in.Write(p); err != nil {
		w.closed()
	}
	return len(p), nil
}

// results returns the destination of the running command's results.
func (s *Shell) results() *terminal.Screen {
	if s.piped != nil {
		return s.piped
	}
	return s.screen
}
