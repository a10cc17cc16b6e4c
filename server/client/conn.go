package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Conn is a long-lived client. It has one session at a time, and opens a new one when that session has ended. Ephemeral nodes and
// everything else that belongs to a session end with it, and no call is retried on a later session. A Conn ends only when it is closed,
// or when a server rejects its credentials. All methods are safe for concurrent use.
//
// With Options.ReadOnly, it may connect to a server without a quorum even if another has one. Writes and Sync then fail with
// ErrNotReadOnly, and the client keeps trying all addresses, with at most a second between rounds. A session of the quorum cannot move to
// such a server, so reads resume only after it has ended. ZooKeeper 3.8 opens read-only sessions only with localSessionsEnabled.
type Conn struct {
	opts   Options
	life   context.Context
	end    context.CancelCauseFunc
	exited chan struct{} // closed when all sessions have been closed

	mu       sync.Mutex
	current  *Client
	replaced chan struct{} // closed when current changes
	failure  error         // why the last attempt to replace current failed
	closeErr error         // from closing the last session; only the first Close returns it
}

// Dial connects to an ensemble and opens the first session. servers is a connection string such as "zk1,zk2:2182/chroot"; if it is empty,
// Options.Servers applies. ctx limits only the call, not the life of the Conn.
//
// If any step of connecting fails or hangs, Dial continues with the next server. It fails with [ErrNoServer] after it has tried every
// server once, unless Options.Wait is set. Rejected credentials ([ErrAuthFailed]) and settings that fit no server ([ErrUnfit]) are not
// retried.
//
// The sessions of a Conn have Options.RetryReads set. Options.Session and Options.Password apply only to the first session.
func Dial(ctx context.Context, servers string, opts Options) (*Conn, error) {
	if servers != "" || len(opts.Servers) == 0 {
		list, chroot, err := ParseServers(servers)
		if err != nil {
			return nil, err
		}
		if chroot != "" && opts.Chroot != "" && chroot != opts.Chroot {
			return nil, fmt.Errorf("options: Chroot %q conflicts with the chroot in %q; specify only one", opts.Chroot, servers)
		}
		if opts.Servers = list; chroot != "" {
			opts.Chroot = chroot
		}
	}
	opts.RetryReads, opts.MaxRequest = true, cmp.Or(opts.MaxRequest, jute.DefaultFrameLimit)
	first, err := Connect(ctx, opts)
	if err != nil {
		return nil, err
	}
	opts.Session, opts.Password, opts.Wait, opts.Logger = 0, nil, true, first.Logger()
	c := &Conn{opts: opts, current: first, replaced: make(chan struct{}), exited: make(chan struct{})}
	c.life, c.end = context.WithCancelCause(context.Background())
	go c.run(first)
	return c, nil
}

// run replaces each session that ends, until the Conn ends.
func (c *Conn) run(s *Client) {
	defer close(c.exited)
	var retiring sync.WaitGroup
	defer retiring.Wait()
	for s != nil {
		select {
		case <-s.stopped: // the last call of OnEvent has returned, so the events of two sessions do not overlap
		case <-c.life.Done():
			err := s.Close()
			c.mu.Lock()
			c.closeErr = err
			c.mu.Unlock()
			return
		}
		ended := s
		retiring.Go(func() {
			select {
			case <-ended.exited:
			case <-c.life.Done():
				_ = ended.Close() // a session that has ended returns no error
			}
		})
		s = c.replace(ended)
	}
}

// replace opens the successor of a session. It returns nil if the Conn has ended.
func (c *Conn) replace(ended *Client) *Client {
	opts := c.opts
	opts.successor = true
	opts.Auth = ended.Credentials() // includes those added with AddAuth
	err := ended.Err()
	delay := opts.jitter.spread(ended.Timeout())
	for failures := 1; !errors.Is(err, ErrAuthFailed); failures++ {
		if pause(c.life, delay); c.life.Err() != nil {
			return nil
		}
		var s *Client
		s, err = Connect(c.life, opts)
		c.mu.Lock()
		if c.failure = err; err == nil {
			close(c.replaced)
			c.current, c.replaced = s, make(chan struct{})
		}
		c.mu.Unlock()
		if err == nil {
			c.warnIfRestored(s, ended.LastZxid())
			return s
		}
		if c.life.Err() == nil && failures&(failures-1) == 0 {
			c.opts.Logger.Warn("failed to open a new session", "attempts", failures, "error", err)
		}
		delay = opts.jitter.backoff(failures, backoffMax)
	}
	c.opts.Logger.Error("a server rejected the credentials; the client has stopped", "error", err)
	c.end(err)
	return nil
}

// warnIfRestored logs an error if a new session sees an older state than its predecessor did.
func (c *Conn) warnIfRestored(s *Client, seen messages.Zxid) {
	if c.opts.Logger.Enabled(c.life, slog.LevelError) && s.Sync(c.life, messages.RootPath) == nil && s.LastZxid() < seen {
		c.opts.Logger.Error(ErrRestored.Error()+"; data that was read earlier may be lost", "zxid", s.LastZxid().String(), "seen", seen.String())
	}
}

// Session returns the current session, which may be reconnecting. If that session has ended, Session waits for the next one. It fails only
// if ctx or the Conn ends. Use one session for all steps that depend on an ephemeral node. Closing the session makes the Conn open another.
func (c *Conn) Session(ctx context.Context) (*Client, error) {
	for c.life.Err() == nil {
		c.mu.Lock()
		s, replaced := c.current, c.replaced
		c.mu.Unlock()
		if s.Err() == nil {
			return s, nil
		}
		select {
		case <-replaced:
		case <-c.life.Done():
		case <-ctx.Done():
			return nil, c.noSession(ctx.Err())
		}
	}
	return nil, context.Cause(c.life)
}

func (c *Conn) noSession(err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.failure != nil {
		return fmt.Errorf("wait for a new session: %w (last attempt: %s)", err, c.failure.Error())
	}
	return fmt.Errorf("wait for a new session: %w", err)
}

// State returns the state of the current session, or StateDisconnected between two sessions. After the end of the Conn it returns
// StateClosed or StateAuthFailed.
func (c *Conn) State() State {
	if state, ended := finalState(context.Cause(c.life)); ended {
		return state
	}
	c.mu.Lock()
	s := c.current
	c.mu.Unlock()
	if state := s.State(); s.Err() == nil {
		return state
	}
	return StateDisconnected
}

// Context returns a context that ends when the Conn does. Its cause is ErrClosed, or an error that wraps ErrAuthFailed.
func (c *Conn) Context() context.Context { return c.life }

// Logger returns Options.Logger, or a logger that discards everything. It never returns nil.
func (c *Conn) Logger() *slog.Logger { return c.opts.Logger }

// Close ends the Conn and closes its session, like Client.Close. Further calls do nothing.
func (c *Conn) Close() error {
	c.end(ErrClosed)
	<-c.exited
	c.mu.Lock()
	defer c.mu.Unlock()
	err := c.closeErr
	c.closeErr = nil
	return err
}
