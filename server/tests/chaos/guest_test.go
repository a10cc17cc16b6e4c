package chaos

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

// guestDir holds the ephemeral nodes of sessions that come and go.
const guestDir = "/guests"

// abandonedTimeout is that of sessions which are left to expire. A fault may be too long for them.
const abandonedTimeout = 5 * time.Second

// runGuest opens one session after the other, creates ephemeral nodes, moves between the servers, and closes or abandons the session.
func runGuest(ctx context.Context, a actor) {
	for n, name := 0, a.name; ; n++ {
		a.name = fmt.Sprint(name, "-", n)
		u, abandons := newUser(a, keptTimeout), a.rng.IntN(3) == 0
		if abandons {
			u.timeout = abandonedTimeout
		}
		if !u.alive(ctx) {
			return
		}
		u.visit(ctx)
		if abandons {
			u.abandon(ctx)
		} else {
			u.close(context.WithoutCancel(ctx))
		}
	}
}

func (u *user) visit(ctx context.Context) {
	for i := range 2 + u.rng.IntN(3) {
		u.try(ctx, func(ctx context.Context) error {
			_, err := u.conn.Create(ctx, fmt.Sprintf("%s/%s-%d", guestDir, u.name, i), nil, client.Ephemeral)
			return err
		})
	}
	for range u.rng.IntN(8) {
		if u.rng.IntN(3) == 0 {
			u.conn.DropConnection()
		}
		pause(ctx, 5*u.pace())
		u.try(ctx, func(ctx context.Context) error {
			_, _, err := u.conn.Children(ctx, guestDir)
			return err
		})
	}
}

// abandon leaves a session to its timeout. The two syncs prove to the model from when the leader must count that timeout.
func (u *user) abandon(ctx context.Context) {
	u.try(ctx, func(ctx context.Context) error {
		return errors.Join(u.conn.Sync(ctx, guestDir), u.conn.Sync(ctx, guestDir))
	})
	u.leave()
	pause(ctx, time.Duration(u.rng.Int64N(int64(abandonedTimeout/3))))
}

// close closes the session. If that has no reply, it resumes the session and tries again until the session must have expired.
func (u *user) close(ctx context.Context) {
	if err := u.conn.Err(); err != nil {
		u.sessionLost(err)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, u.timeout)
	defer cancel()
	for conn := u.conn; ; {
		closing, cancel := context.WithTimeout(ctx, requestTimeout)
		err := conn.CloseSession(closing)
		cancel()
		if err == nil {
			return
		}
		id, password := conn.Session()
		if conn, err = u.c.connect(ctx, client.Options{Servers: u.c.Addresses(), Session: id, Password: password}); err != nil {
			return
		}
	}
}
