//go:build full

//nolint:errcheck // the listings defer Close, as programs do
package client_test

import (
	"context"
	"crypto/rand"
	"errors"
	"expvar"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// The functions in this file are examples, from which cmd/troupe/manual/go-client.md takes its listings.

func readAndWrite(ctx context.Context, servers string) error {
	conn, err := client.Dial(ctx, servers, client.Options{}) // servers is "zk1,zk2,zk3" or "zk1:2181/myapp"
	if err != nil {
		return err
	}
	defer conn.Close()

	_, err = conn.Create(ctx, "/color", []byte("blue"), client.Persistent)
	if err != nil && !errors.Is(err, client.ErrNodeExists) {
		return err
	}
	data, stat, err := conn.Get(ctx, "/color")
	if err != nil {
		return err
	}
	_, err = conn.Set(ctx, "/color", append(data, "ish"...), stat.Version) // ErrBadVersion if another client wrote first
	return err
}

func TestExampleOfDial(t *testing.T) {
	t.Parallel()
	e := clienttest.Start(t, 1)
	mustSucceed(t, readAndWrite(t.Context(), e.ConnectString()))
	conn := e.Dial(t, client.Options{Timeout: time.Minute}).Conn
	if data, _, err := conn.Get(t.Context(), "/color"); err != nil || string(data) != "blueish" {
		t.Fatalf("the node holds %q (%v)", data, err)
	}
}

func workAsOwner(ctx context.Context, conn *client.Conn, work func(context.Context) error) error {
	session, err := conn.Session(ctx)
	if err != nil {
		return err
	}
	release, err := session.Lease(ctx)
	if err != nil {
		return err
	}
	defer release()
	path, _, err := session.CreateProtected(ctx, "/worker-"+rand.Text(), nil, client.CreateOptions{Mode: client.Ephemeral})
	if err != nil {
		return err
	}
	alive, cancel := context.WithCancel(session.Context()) // ends before a server can expire the session and delete the node
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	return errors.Join(work(alive), session.DeleteGuaranteed(ctx, path))
}

func TestExampleOfLease(t *testing.T) {
	t.Parallel()
	c := clienttest.Start(t, 1).Dial(t, client.Options{Timeout: time.Minute})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c.DropNextReply(messages.OpCreate2)
	mustFailWith(t, workAsOwner(ctx, c.Conn, func(ctx context.Context) error {
		cancel()
		<-ctx.Done()
		return ctx.Err()
	}), context.Canceled)
	servertest.Eventually(t, "the node is deleted", func() bool {
		paths, err := currentSession(t, c.Conn).Ephemerals(t.Context(), "/")
		return err == nil && len(paths) == 0
	})
	mustFailWith(t, workAsOwner(t.Context(), c.Conn, func(ctx context.Context) error {
		c.Expire()
		<-ctx.Done()
		return context.Cause(ctx)
	}), client.ErrSessionExpired)
}

func dialWithMetrics(ctx context.Context, servers string, logger *slog.Logger, metrics *expvar.Map) (*client.Conn, error) {
	return client.Dial(ctx, servers, client.Options{
		Logger: logger,
		Hooks: client.Hooks{
			State:      func(s client.State) { metrics.Add("state "+s.String(), 1) },
			SessionEnd: func(error) { metrics.Add("sessions ended", 1) },
			Request: func(op client.OpCode, latency time.Duration, outcome client.Outcome, _ error) {
				metrics.Add(fmt.Sprint(op, " ", outcome), 1)
				metrics.AddFloat(fmt.Sprint(op, " seconds"), latency.Seconds())
			},
		},
	})
}

func TestExampleOfHooks(t *testing.T) {
	t.Parallel()
	var metrics expvar.Map
	conn, err := dialWithMetrics(t.Context(), clienttest.Start(t, 1).ConnectString(), slog.New(slog.DiscardHandler), &metrics)
	mustSucceed(t, err)
	_, err = conn.Exists(t.Context(), "/")
	mustSucceed(t, errors.Join(err, conn.Close()))
	for _, key := range []string{"state SyncConnected", "sessions ended", "exists done"} {
		if metrics.Get(key) == nil {
			t.Errorf("%q is missing from %v", key, &metrics)
		}
	}
}
