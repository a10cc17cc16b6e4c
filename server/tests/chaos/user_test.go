package chaos

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

const (
	// keptTimeout is that of sessions which must last through all faults; each fault is much shorter.
	keptTimeout = 20 * time.Second
	// dialTimeout is how long a server may take to accept a connection.
	dialTimeout = time.Second
	// requestTimeout is how long a client waits for a reply before it drops the connection and tries another server.
	requestTimeout = 3 * time.Second
)

// thinking returns the average time that a client waits between two requests.
var thinking = sync.OnceValue(func() time.Duration { return sized(20*time.Millisecond, 8*time.Millisecond) })

// actor is the common part of the clients of a run. Each has one goroutine.
type actor struct {
	name string
	rng  *rand.Rand
	c    *chaos
}

// pace returns the time until the next request.
func (a actor) pace() time.Duration { return time.Duration(a.rng.Int64N(int64(2 * thinking()))) }

// sessionLost fails the test, unless the session may have been local to a server that its client has left.
func (a actor) sessionLost(err error) {
	if !a.c.recorder.LocalSessions {
		a.c.t.Errorf("%s has lost its session at %.4f: %v", a.name, a.c.recorder.Now().Seconds(), err)
	}
}

// user is a Go client, which moves between the servers by itself and restores its watches there.
type user struct {
	actor
	timeout  time.Duration
	conn     *client.Client
	notified chan struct{} // receives a value after one or more watch events
}

func newUser(a actor, timeout time.Duration) *user {
	return &user{actor: a, timeout: timeout, notified: make(chan struct{}, 1)}
}

// alive opens a session if there is none that can be used, and returns false if ctx ends first.
func (u *user) alive(ctx context.Context) bool {
	if u.conn != nil && u.conn.Err() == nil {
		return ctx.Err() == nil
	}
	if u.conn != nil {
		u.sessionLost(u.conn.Err())
	}
	var err error
	u.conn, err = client.Connect(ctx, client.Options{
		Servers: u.c.Addresses(), Timeout: u.timeout, Wait: true, SASL: u.c.SASL(), KeepSession: true,
		Dial: func(ctx context.Context, addr string) (net.Conn, error) { return u.c.dial(ctx, u.name, addr) },
		OnEvent: func(e client.Event) {
			if e.Type != client.EventSession {
				select {
				case u.notified <- struct{}{}:
				default:
				}
			}
		},
	})
	return err == nil
}

// try waits for the replies to some requests, and moves to another server if that takes too long. The model checks the replies.
func (u *user) try(ctx context.Context, requests func(context.Context) error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if errors.Is(requests(ctx), context.DeadlineExceeded) {
		u.conn.DropConnection()
	}
}

// leave drops the connection without closing the session.
func (u *user) leave() {
	if u.conn != nil {
		u.conn.Abandon()
	}
}
