package service

import (
	"context"
	"errors"
	"fmt"
	"net"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// Run returns the Spec.New of a stage that calls f on its own goroutine, with a connection from Dial. The Place of the stage must be
// custom.Service.
//
// ctx is Env.Lifetime, and f should return when it ends. A server that is shutting down waits up to five seconds for that, and conn keeps
// working meanwhile. After a change of role, conn is cut immediately.
//
// If f returns an error or panics before ctx ends, the stage fails, and the server calls f again after a delay, with a new connection. If f
// returns nil, the connection is closed, and f is not called again until the server creates a new instance, for example after it has
// become the leader. While the service waits for its session, it reports a failure after each stage.<id>.limit.
//
// To write buffered work during a shutdown, use context.WithoutCancel(ctx).
func Run(f func(ctx context.Context, env *custom.Env, conn *client.Conn) error) func(*custom.Env) (custom.Stage, error) {
	return func(env *custom.Env) (custom.Stage, error) {
		if env.Place != custom.Service {
			return nil, fmt.Errorf("service.Run needs the Place custom.Service, not %v: at a hook point, use service.Dial", env.Place)
		}
		if _, _, err := env.Dialer(true); err != nil {
			return nil, err
		}
		r := &runner{returned: make(chan struct{})}
		go r.run(env, f)
		return r, nil
	}
}

// closeTimeout keeps a function that ignores its context from occupying the stage's dispatcher. It exceeds the wait of a shutdown.
const closeTimeout = 10 * time.Second

// runner is the stage that Run creates.
type runner struct {
	claimed  atomic.Bool // the function has been called, or Close has come first and it never will be
	returned chan struct{}
}

// Handle implements custom.Stage. A service receives no items.
func (*runner) Handle(batch []custom.Item) []custom.Item { return batch }

// Close implements custom.Closer. It waits for the function, so that a shutdown does too.
func (r *runner) Close() {
	if r.claimed.Swap(true) {
		select {
		case <-r.returned:
		case <-time.After(closeTimeout):
		}
	}
}

func (r *runner) run(env *custom.Env, f func(context.Context, *custom.Env, *client.Conn) error) {
	signalReturn := sync.OnceFunc(func() { close(r.returned) })
	defer signalReturn()
	ctx, err := env.Lifetime(), errors.New("the service called runtime.Goexit")
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("panic: %v", reason)
			env.Log.Error().Bytes("stack", debug.Stack()).Msgf("stage %s panicked: %v", env.ID, reason)
		}
		if ctx.Err() == nil {
			env.Fail(err)
		}
	}()
	r.reportWaiting(env)
	conn, dialErr := Dial(env, client.Options{})
	if dialErr != nil || r.claimed.Swap(true) {
		err = dialErr
		return
	}
	err = f(ctx, env, conn)
	signalReturn()
	if err == nil {
		_ = conn.Close() // a session that cannot be closed expires
	}
}

// reportWaiting reports failures until the function has been called. The instance keeps waiting, because a restart would only delay it.
// The timer uses real time, as the client does: the clock of a test can outrun the service's goroutine.
func (r *runner) reportWaiting(env *custom.Env) {
	interval := min(env.Settings.Duration("limit"), time.Minute) // rarer failures would not make the status degraded
	time.AfterFunc(interval, func() {
		if !r.claimed.Load() && env.Lifetime().Err() == nil {
			env.ReportFailure(errors.New("the service has not started: its server has not given it a session yet"))
			r.reportWaiting(env)
		}
	})
}

// Dial connects the Go client to the stage's own server, and waits until it has a session or the instance stops. The connection is closed
// when the instance stops or fails.
//
// The client is the super user, which no ACL restricts. If opts.Auth is set, it has only those identities instead. Its requests pass all
// stages, including the calling one, with the client address "stage:<id>". A stage at a hook point must therefore not wait for the client
// in New, or while it holds items. A node that it creates without an ACL gets the ACL of its parent.
//
// Options that select a server or an existing session, or that secure a socket, must not be set.
//
// maxClientCnxns does not apply. If the member stays down, or finds no quorum within 2 s when it shuts down, the stage's sessions remain
// until they expire: after 10 s by default, and after 40 s for the writes of Env.
func Dial(env *custom.Env, opts client.Options) (*client.Conn, error) {
	if len(opts.Servers) > 0 || opts.Dial != nil || opts.LookupHost != nil || opts.TLS != nil || opts.SASL != nil || opts.Session != 0 {
		return nil, errors.New("service.Dial connects inside the process: do not set Servers, Dial, LookupHost, TLS, SASL or Session")
	}
	access, dial, err := env.Dialer(len(opts.Auth) == 0)
	if err != nil {
		return nil, err
	}
	opts.Servers, opts.Wait = []string{"in-process"}, true
	opts.InheritACL = true
	opts.Dial = func(ctx context.Context, _ string) (net.Conn, error) {
		stream, err := dial(ctx)
		if err != nil {
			return nil, err
		}
		return stream.(net.Conn), nil // package custom does not import net
	}
	conn, err := client.Dial(access, "", opts)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(access, func() { _ = conn.Close() }) // the server closes the session
	context.AfterFunc(conn.Context(), func() { stop() })
	return conn, nil
}

// State returns Env.StatePath(name), after creating that node with an empty value if it does not exist. Every client may read the node,
// but only stages, the super user and sasl.rootUsers may change or delete it.
//
// State blocks until the stage has received the result, so it must not be called from New, Handle or the Receive of the stage's own actor.
// Use Env.Create there.
func State(ctx context.Context, env *custom.Env, name string) (string, error) {
	path, done := env.StatePath(name), make(chan error, 1)
	env.Create(path, []byte{}, 0, func(a custom.Answer) []custom.Item {
		done <- a.Err
		return nil
	})
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		err = ctx.Err()
	case <-env.Lifetime().Done():
		err = env.Lifetime().Err()
	}
	if err != nil && !errors.Is(err, messages.ErrNodeExists) {
		return "", fmt.Errorf("create the state node %s: %w", path, err)
	}
	return path, nil
}
