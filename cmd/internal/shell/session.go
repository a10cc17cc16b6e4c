package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// waitInSilence is how long Options.Wait says nothing.
const waitInSilence = time.Second

// Connect opens a session with the servers of the connection string, or of Options when it is empty. An earlier
// session is closed.
func (s *Shell) Connect(ctx context.Context, servers string) error {
	list, chroot, err := client.ParseServers(cmp.Or(servers, s.opts.Servers))
	if err != nil {
		return err
	}
	if servers != "" {
		if s.leaves(list) {
			s.opts.Context, s.opts.Admin = connect.Context{}, "" // both belong to the ensemble that the shell leaves
			s.http = s.newHTTP()
		}
		s.opts.Servers, s.place = servers, place{}
	}
	s.Close()
	return s.open(ctx, list, chroot, s.opts.Auth)
}

func (s *Shell) open(ctx context.Context, servers []string, chroot string, auth []client.Auth) error {
	if s.opts.Wait {
		note := time.AfterFunc(waitInSilence, func() {
			fmt.Fprintf(s.opts.Err, "waiting for a server at %s\n", text.Printable(s.opts.Servers))
		})
		defer note.Stop()
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	suspicion := time.AfterFunc(httpProbeDelay, func() {
		if s.opts.TLS == nil && allSpeakHTTP(ctx, servers) {
			stop(client.ErrHTTP)
		}
	})
	defer suspicion.Stop()
	c, err := client.Connect(ctx, client.Options{
		Servers: servers, Chroot: chroot, Timeout: s.opts.Timeout, Wait: s.opts.Wait, Auth: auth, OnEvent: s.onEvent,
		TLS: s.opts.TLS, SASL: s.opts.SASL, ReadOnly: s.opts.ReadOnly || s.opts.Context.ReadOnly, BeforeWrite: s.beforeWrite,
		KeepSession: true,
	})
	if err != nil && errors.Is(context.Cause(ctx), client.ErrHTTP) {
		return fmt.Errorf("%w at %s: %w", client.ErrNoServer, strings.Join(servers, ","), client.ErrHTTP)
	}
	if err != nil {
		return err
	}
	s.client, s.chroot = c, chroot
	return nil
}

// openOther opens a session in another context. ask allows questions for passwords.
func (s *Shell) openOther(ctx context.Context, name string, ask bool) (*client.Client, connect.Context, func(), error) {
	to, err := s.other(name, ask)
	if err != nil {
		return nil, connect.Context{}, nil, err
	}
	servers, chroot, err := client.ParseServers(to.Servers)
	if err != nil {
		return nil, to.Context, nil, err
	}
	c, err := client.Connect(ctx, client.Options{
		Servers: servers, Chroot: chroot, Timeout: s.opts.Timeout, Auth: to.Auth, TLS: to.TLS, SASL: to.SASL,
		ReadOnly: to.Context.ReadOnly, BeforeWrite: to.Context.BeforeWrite, KeepSession: true,
	})
	if err != nil {
		return nil, to.Context, nil, err
	}
	return c, to.Context, func() { _ = c.Close() }, nil // the session ends with its timeout if the server doesn't hear of it
}

// needSession fails unless there is a session. A person at a prompt gets a new one for one that has expired; the lines of a script may
// count on what the old one held.
func (s *Shell) needSession(ctx context.Context) error {
	if s.client == nil {
		return commands.ErrNotConnected
	}
	err := s.client.Err()
	if s.interactive && errors.Is(err, client.ErrSessionExpired) {
		return s.renew(ctx)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", commands.ErrNotConnected, err)
	}
	return nil
}

// renew opens a session in the place of one that has expired, with the same credentials.
func (s *Shell) renew(ctx context.Context) error {
	list, chroot, err := client.ParseServers(s.opts.Servers)
	if err != nil {
		return err
	}
	if err := s.open(ctx, list, chroot, s.client.Credentials()); err != nil {
		return err
	}
	fmt.Fprintln(s.opts.Err, "the session expired, and its ephemeral nodes and watches are gone; opened a new session")
	return nil
}

// Close ends the session, if there is one.
func (s *Shell) Close() {
	if s.client == nil {
		return
	}
	if err := s.client.Close(); err != nil {
		s.complain(err)
	}
	s.client = nil
}

func (s *Shell) connectCommand() *commands.Command {
	return &commands.Command{
		Name: "connect", Usage: "host:port", Most: 1, Local: true,
		About:   "closes the session and opens a new one, with the given servers or the same ones as before",
		Example: "connect 127.0.0.1:2181,127.0.0.1:2182/chroot",
		Run: func(ctx context.Context, _ *commands.Env, a commands.Arguments) error {
			return s.Connect(ctx, a.Word(0))
		},
	}
}

func (s *Shell) closeCommand() *commands.Command {
	return &commands.Command{
		Name: "close", Local: true,
		About:   "closes the session, which deletes its ephemeral nodes",
		Example: "close",
		Run: func(_ context.Context, _ *commands.Env, _ commands.Arguments) error {
			if s.client == nil {
				return commands.ErrNotConnected
			}
			s.Close()
			return nil
		},
	}
}

func (s *Shell) quitCommand() *commands.Command {
	return &commands.Command{
		Name: "quit", Local: true, Most: 1,
		About:   "closes the session and exits",
		Example: "quit",
		Run: func(_ context.Context, _ *commands.Env, _ commands.Arguments) error {
			s.ended = true
			return errQuit
		},
	}
}

// optionalSessionTimeout is how long a command waits for a session that only adds details to its output.
const optionalSessionTimeout = 3 * time.Second
