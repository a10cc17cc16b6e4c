package shell

import (
	"context"
	"errors"
	"strings"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// place is the current node, against which relative paths are resolved. Only an interactive shell has a current node, because a script
// would continue at the wrong node after a failed cd.
type place struct {
	dir, before string // "" means the root
}

func (p place) String() string {
	if p.dir == "" {
		return messages.RootPath
	}
	return p.dir
}

func (p *place) move(dir string) { p.dir, p.before = dir, p.String() }

func (s *Shell) cdCommand() *commands.Command {
	return &commands.Command{
		Name: "cd", Usage: "[path]", Most: 1,
		About: "changes the current node, against which relative paths are resolved. \"cd prod:/app\" also switches the context, and \"cd " +
			"-\" returns to the previous node",
		Example: "cd /services",
		Run:     s.runCd,
	}
}

func (s *Shell) runCd(ctx context.Context, _ *commands.Env, a commands.Arguments) error {
	if !s.interactive {
		return errors.New("cd is only available at the prompt; use absolute paths instead")
	}
	to := a.Word(0)
	switch {
	case to == "":
		to = messages.RootPath
	case to == commands.AbsolutePath(s.place.String(), "-") && s.place.before != "":
		to = s.place.before
	}
	name, to := commands.SplitPlace(to)
	if len(to) > 1 {
		to = strings.TrimSuffix(to, "/")
	}
	if name != "" && name != s.opts.Context.Name {
		if err := s.enter(ctx, name); err != nil {
			return err
		}
	}
	if err := commands.CheckPath(to); err != nil {
		return err
	}
	if _, err := s.client.Exists(ctx, to); err != nil {
		return err
	}
	s.place.move(to)
	return nil
}

func (s *Shell) pwdCommand() *commands.Command {
	return &commands.Command{
		Name: "pwd", Local: true,
		About:   "prints the path of the current node",
		Example: "pwd",
		Run: func(_ context.Context, env *commands.Env, _ commands.Arguments) error {
			at := s.place.String()
			return env.Show(map[string]string{"path": at}, func() { s.printf("%s\n", text.OneLine(at)) })
		},
	}
}
