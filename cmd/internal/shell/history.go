package shell

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
)

// historyCommand extends the command that lists a node's history. Without a path it is zkCli's history command.
func (s *Shell) historyCommand() *commands.Command {
	ofNode := s.commands["history"]
	c := *ofNode
	c.Usage, c.Least = "[path]", 0
	c.About = "prints the commands of this session with their numbers. With a path, it " + ofNode.About
	c.Run = func(ctx context.Context, env *commands.Env, a commands.Arguments) error {
		if a.Word(0) != "" {
			return ofNode.Run(ctx, env, a)
		}
		lines := make([]string, len(s.log))
		for i, c := range s.log {
			lines[i] = c.shown()
		}
		return env.Show(map[string][]string{"history": lines}, func() {
			for i, line := range lines {
				s.printf("%d - %s\n", i, line)
			}
		})
	}
	return &c
}

func (s *Shell) redoCommand() *commands.Command {
	return &commands.Command{
		Name: "redo", Usage: "cmdno", Least: 1, Most: 1, Local: true,
		About:   "runs a command from this session's history again",
		Example: "redo 2",
		Run:     s.runRedo,
	}
}

func (s *Shell) runRedo(ctx context.Context, _ *commands.Env, a commands.Arguments) error {
	n, err := strconv.Atoi(a.Word(0))
	if err != nil {
		return a.Misuse("%q is not a command number; history lists them", a.Word(0))
	}
	if n < 0 || n >= len(s.log) {
		return fmt.Errorf("Command index out of range: must be 0 to %d", len(s.log)-1)
	}
	again := s.log[n]
	if again.words[0].Text == "redo" {
		return errors.New("Cannot redo a redo command: it would loop forever")
	}
	s.log[len(s.log)-1] = again
	return s.execute(ctx, again)
}
