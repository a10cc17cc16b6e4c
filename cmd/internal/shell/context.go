package shell

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

func (s *Shell) contextCommand() *commands.Command {
	return &commands.Command{
		Name: "context", Usage: "[name]", Most: 1, Local: true,
		About: "switches to another context with a new session, or lists the contexts. Use \"troupe context\" to edit contexts or to choose " +
			"the context in which new shells start",
		Example: "context prod",
		Run: func(ctx context.Context, env *commands.Env, a commands.Arguments) error {
			if name := a.Word(0); name != "" {
				return s.enter(ctx, name)
			}
			return s.listContexts(env)
		},
	}
}

// contextRow is one entry of the context list.
type contextRow struct {
	Name string `json:"name"`
	Here bool   `json:"here"` // the session is in this context
}

func (s *Shell) listContexts(env *commands.Env) error {
	rows := []contextRow{}
	if s.opts.Contexts != nil {
		for _, name := range s.opts.Contexts() {
			rows = append(rows, contextRow{name, name == s.opts.Context.Name})
		}
	}
	return env.Show(rows, func() {
		for _, r := range rows {
			mark := " "
			if r.Here {
				mark = "*"
			}
			s.printf("%s %s\n", mark, text.OneLine(r.Name))
		}
		if len(rows) == 0 {
			s.printf("There are no contexts; create one with \"troupe context add\".\n")
		}
	})
}

// other returns the connection settings of another context. If the ask argument is true, it may prompt for passwords, and it restores
// the terminal's original mode while it does so.
func (s *Shell) other(name string, ask bool) (*connect.Connection, error) {
	if s.opts.Other == nil {
		return nil, errors.New("contexts are not available here")
	}
	if s.editor != nil && ask {
		s.editor.Close()
		defer s.editor.Reopen()
	}
	return s.opts.Other(name, ask)
}

// enter opens a session in another context. If that fails, the old session stays open.
func (s *Shell) enter(ctx context.Context, name string) error {
	to, err := s.other(name, true)
	if err != nil {
		return err
	}
	servers, chroot, err := client.ParseServers(to.Servers)
	if err != nil {
		return err
	}
	old, oldOptions := s.client, s.opts
	s.opts.Servers, s.opts.Admin, s.opts.Context = to.Servers, to.Admin, to.Context
	s.opts.Auth, s.opts.TLS, s.opts.SASL = to.Auth, to.TLS, to.SASL
	if err := s.open(ctx, servers, chroot, to.Auth); err != nil {
		s.opts = oldOptions
		return err
	}
	s.http, s.place = s.newHTTP(), place{}
	if old != nil {
		if err := old.Close(); err != nil {
			s.complain(err)
		}
	}
	for _, note := range to.Notes {
		fmt.Fprintln(s.opts.Err, "warning:", note)
	}
	return nil
}

// leaves reports whether connecting to the given servers leaves the current context, because none of them belongs to it.
func (s *Shell) leaves(servers []string) bool {
	own, _, err := client.ParseServers(s.opts.Servers)
	return err != nil || !slices.ContainsFunc(servers, func(server string) bool { return slices.Contains(own, server) })
}

// beforeWrite is called before each write request.
func (s *Shell) beforeWrite(op messages.OpCode) error {
	if err := s.opts.Context.BeforeWrite(op); err != nil {
		return err
	}
	s.changed.Store(true)
	return nil
}

// tellWhere prints the context in which a change was made, unless the prompt or the command line already shows it.
func (s *Shell) tellWhere() {
	of := s.opts.Context
	if !s.changed.Swap(false) || s.interactive || s.opts.Quiet || s.told || of.Name == "" || !of.Current && !s.opts.Terminal {
		return
	}
	s.told = true // print it only once per script
	which := ""
	if of.Current {
		which = ", the current context"
	}
	_ = s.screen.Flush()
	fmt.Fprintf(s.opts.Err, "  in %s%s\n", text.Printable(of.Name), which)
}

// newHTTP returns the HTTP client for admin requests.
func (s *Shell) newHTTP() *http.Client {
	o := connect.HTTPOptions{TLS: s.opts.TLS, SASL: s.opts.SASL, Credentials: s.credentials, NamedAdmin: s.opts.Admin != ""}
	return s.opts.Context.Guard(o.Client(), nil)
}
