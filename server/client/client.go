package client

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Client is one session of a [Conn]; see [Conn.Session]. It is the low-level API, for steps that must share a session and for tools.
// Applications use the methods of Conn instead.
//
// A Client reconnects by itself until its session ends, and all its calls fail afterwards. All methods are safe for concurrent use.
type Client struct {
	opts     Options
	clock    *clock
	delivery delivery

	life        context.Context // ends when the session does, or when Close is called
	endLife     context.CancelCauseFunc
	running     context.Context // ends with life, except that it lasts until Close has its reply
	stop        context.CancelCauseFunc
	stopCleanup context.CancelFunc // ends the attempts to close a session that the client has given up

	ready       chan struct{} // closed when the first connection is established, or Connect fails
	markReady   func()
	done        chan struct{} // see Done
	closeDone   func()
	stopped     chan struct{} // closed when all calls have finished and all events have been delivered
	exited      chan struct{} // closed when the client's goroutines have exited
	closeCalled chan struct{} // receives a token when Close is called after the end of the session
	wakeBeat    chan struct{} // tells keepAlive to check its schedule
	wake        chan struct{} // tells the writer that there is something in out; one token is enough
	walks       chan struct{} // holds a token for each running walk

	// spare is a new session whose login failed after the handshake. The next attempt resumes it, so that retries do not accumulate
	// sessions. Only attach uses it.
	spare *greeting
	// lastFailure is the error of the last round before the first connection. Connect reads it after the goroutines have exited.
	lastFailure error

	mu       sync.Mutex
	expiry   expiry
	beat     heartbeat
	retained retention
	probes   int32         // counts probes, for their xids
	changed  chan struct{} // closed by broadcast; nil if no goroutine waits
	state    State
	server   string // of the current or the last connection
	conn     net.Conn
	session  messages.SessionID
	password []byte
	reasons  bool          // a server has confirmed that it gives the reasons of rejections
	timeout  time.Duration // as the server granted it
	last     messages.Zxid // the newest zxid seen in a reply
	xid      int32
	out      []byte // frames that overtake the queued requests: credentials, watches, pings and probes
	authing  []*authCall
	auths    []Auth // Options.Auth and the credentials accepted since, for each connection
	watches  watchTable
	shared   sharedWatches
	writable bool            // a server that takes writes has served the session: others know it, too
	plain    map[string]bool // servers without the operations for large trees
	closing  bool            // closeSession is on its way: the end of the connection is expected
	final    error           // why the client is of no more use

	committed messages.Zxid // like last, but without read-only servers, which may show transactions that are never committed
	moving    bool          // the client is leaving a read-only server; queued calls wait for the next connection

	requests
}

// authCall is a credential on its way. Its replies have an xid of their own and may overtake others.
type authCall struct {
	Call
	auth    Auth
	replay  bool             // accepted on an earlier connection
	refused messages.ErrCode // by the server
}

// Connect is the low-level form of [Dial]: it opens a single session, which is not replaced when it ends. It retries and fails as Dial
// does. ctx limits only the call, not the life of the session.
func Connect(ctx context.Context, opts Options) (*Client, error) {
	opts, err := opts.complete()
	if err != nil {
		return nil, err
	}
	c := newClient(opts)
	cleanup, stopCleanup := context.WithCancel(context.Background())
	c.stopCleanup = stopCleanup
	go c.run(cleanup)
	select {
	case <-c.ready:
	case <-ctx.Done():
		c.Abandon()
		if c.lastFailure != nil {
			return nil, fmt.Errorf("connect to %s: %w (last attempt: %s)", opts.given, ctx.Err(), c.lastFailure.Error())
		}
		return nil, fmt.Errorf("connect to %s: %w", opts.given, ctx.Err())
	}
	if err := c.Err(); err != nil {
		c.Abandon()
		return nil, err
	}
	return c, nil
}

func newClient(opts Options) *Client {
	c := &Client{
		opts: opts, clock: newClock(), session: opts.Session, password: opts.Password, timeout: opts.Timeout,
		ready: make(chan struct{}), done: make(chan struct{}), stopped: make(chan struct{}), exited: make(chan struct{}),
		closeCalled: make(chan struct{}, 1), wakeBeat: make(chan struct{}, 1),
		wake: make(chan struct{}, 1), walks: make(chan struct{}, maxWalks), auths: slices.Clone(opts.Auth),
	}
	c.life, c.endLife = context.WithCancelCause(context.Background())
	c.running, c.stop = context.WithCancelCause(context.Background())
	c.markReady = sync.OnceFunc(func() { close(c.ready) })
	c.closeDone = sync.OnceFunc(func() { close(c.done) })
	c.expiry.earlier = make(chan struct{}, 1)
	c.expiry.deadline.store(never)
	hasCallback := opts.OnEvent != nil
	if !hasCallback {
		c.opts.OnEvent = func(Event) {}
	}
	c.initRequests()
	c.delivery.progress.L = &c.delivery.mu
	if onEvent := c.opts.OnEvent; hasCallback && !opts.KeepSession { // with KeepSession, a late reply to a ping does no harm
		c.opts.OnEvent = func(e Event) { c.delivery.push(func() { onEvent(e) }) }
	}
	if c.writable = c.session != 0; !c.writable {
		c.password = make([]byte, messages.PasswordLength)
	}
	return c
}

// Session returns the session's id and password, with which another Client can resume it. If the session was opened on a read-only server,
// both change with each connection until the client has reached a server with a quorum.
func (c *Client) Session() (SessionID, []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.session, c.password
}

// Timeout returns the session timeout that the server granted.
func (c *Client) Timeout() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.timeout
}

// State returns the current state of the session and its connection.
func (c *Client) State() State {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.checkLocked(); gaveUp(c.final) {
		return StateExpired
	}
	return c.state
}

// WaitConnected waits until the client has a connection. It fails if ctx or the session ends first.
func (c *Client) WaitConnected(ctx context.Context) error {
	return c.waitUntil(ctx, func(time.Duration) bool { return c.conn != nil })
}

// waitUntil waits until reached, which runs with c.mu held, reports true. It checks again after each broadcast.
func (c *Client) waitUntil(ctx context.Context, reached func(now time.Duration) bool) error {
	for {
		c.mu.Lock()
		now := c.checkLocked()
		err := context.Cause(c.life)
		if err == nil {
			err = ctx.Err()
		}
		if err != nil || reached(now) {
			c.mu.Unlock()
			return err
		}
		if c.changed == nil {
			c.changed = make(chan struct{})
		}
		changed := c.changed
		c.mu.Unlock()
		select {
		case <-changed:
		case <-c.life.Done():
		case <-ctx.Done():
		}
	}
}

// broadcast wakes the callers of waitUntil. The caller must hold c.mu.
func (c *Client) broadcast() {
	if c.changed != nil {
		close(c.changed)
		c.changed = nil
	}
}

// Server returns the address of the server of the current or the last connection.
func (c *Client) Server() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.server
}

// LastZxid returns the newest zxid that the client has seen in a reply. Zxids from read-only servers count only until the client reaches a
// server with a quorum.
func (c *Client) LastZxid() Zxid {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

// Err returns nil while the session may be alive. Afterwards it returns why the session ended: an error that wraps ErrClosed,
// ErrSessionExpired or ErrAuthFailed. It checks the clock, so it is accurate immediately after the process was stopped.
func (c *Client) Err() error {
	c.now()
	return context.Cause(c.life)
}

// Done returns a channel that is closed when the session has ended; Err returns why. OnEvent has received the last event by then, unless
// waiting for it would have delayed Done beyond the session's deadline.
func (c *Client) Done() <-chan struct{} {
	c.now()
	return c.done
}

// closeWait is how long Close waits for the server's answer.
const closeWait = 3 * time.Second

// Close ends the session, which deletes its ephemeral nodes. It waits up to three seconds for the server's reply. An error means that the
// session stays open until it times out. Further calls do nothing.
func (c *Client) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeWait)
	defer cancel()
	return c.CloseSession(ctx)
}

// CloseSession is like Close, but waits for the server's reply until ctx ends.
func (c *Client) CloseSession(ctx context.Context) error {
	c.mu.Lock()
	if c.checkLocked(); c.final != nil || c.closing {
		c.mu.Unlock()
		c.awaitCleanup(ctx)
		return nil
	}
	c.endLife(ErrClosed) // holders of locks must know before the server releases them
	connected := c.state.Connected() || c.moving
	c.closing = true
	c.mu.Unlock()
	err := ErrConnectionLoss
	if connected {
		err = c.Send(messages.OpCloseSession, nil).Wait(ctx)
	}
	c.Abandon()
	if err != nil {
		return &Error{Op: messages.OpCloseSession, Err: fmt.Errorf("session %v stays open until it times out: %w", c.session, err)}
	}
	return nil
}

// awaitCleanup waits until a session that is ending has ended. If the client has given the session up, it gets a last chance to close it.
func (c *Client) awaitCleanup(ctx context.Context) {
	nudge(c.closeCalled)
	<-c.stopped
	ctx, cancel := context.WithTimeout(ctx, cleanupWait)
	defer cancel()
	select {
	case <-c.exited:
	case <-ctx.Done():
	}
	c.Abandon()
}

// Abandon is a low-level call that closes the connection and lets the session time out, as a crash would.
func (c *Client) Abandon() {
	c.finish(ErrClosed)
	c.stopCleanup()
	<-c.exited
}

// DropConnection is a low-level call for tests. It breaks the connection, as a network fault would, and the client reconnects.
func (c *Client) DropConnection() {
	c.mu.Lock()
	conn := c.conn
	c.mu.Unlock()
	if conn != nil {
		conn.Close()
	}
}

// setState publishes a change of state.
func (c *Client) setState(s State) {
	c.mu.Lock()
	changed := c.state != s
	c.state = s
	c.mu.Unlock()
	if changed {
		c.publish(s)
	}
}

// AddAuth presents a credential in addition to Options.Auth, and repeats it on each later connection. If the server rejects it, the error
// is ErrAuthFailed; the client then reconnects and keeps its session.
func (c *Client) AddAuth(ctx context.Context, scheme string, auth []byte) error {
	call := &authCall{Call: Call{Op: messages.OpAuth, Done: make(chan struct{})}, auth: Auth{scheme, auth}}
	call.credential = call
	c.submit(ctx, nil, &call.Call, &jute.AuthPacket{Scheme: scheme, Auth: auth})
	return c.await(ctx, &call.Call, "", nil)
}

// Credentials returns the credentials that a server has accepted, for use in another session.
func (c *Client) Credentials() []Auth {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.auths)
}

func appendAuth(dst []byte, a Auth) []byte {
	h := jute.RequestHeader{Xid: messages.XidAuth, Op: messages.OpAuth}
	return appendRequest(dst, h, &jute.AuthPacket{Scheme: a.Scheme, Auth: a.Auth})
}

func (c *Client) wakeWriter() { nudge(c.wake) }
