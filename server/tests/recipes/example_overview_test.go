//go:build full

//nolint:errcheck // the listings defer Close, as programs do
package recipes_test

import (
	"context"
	"errors"
	"log"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

// The functions in this file are the listings of README.md and cmd/troupe/manual/clients.md.

func lockInFiveLines(ctx context.Context, conn *client.Conn, sendInvoices func(context.Context) error) error {
	lock := recipes.NewMutex(conn, "/locks/billing") // conn comes from client.Dial
	err := lock.Run(ctx, func(ctx context.Context) error {
		// Only the holder gets here. ctx ends before another client can get the lock.
		return sendInvoices(ctx)
	})
	return err
}

func TestExampleOfTheReadme(t *testing.T) {
	t.Parallel()
	conn := clienttest.Start(t, 1).Dial(t, client.Options{Timeout: time.Minute}).Conn
	err := lockInFiveLines(t.Context(), conn, func(context.Context) error {
		_, err := recipes.NewMutex(conn, "/locks/billing").TryLock(t.Context())
		return err
	})
	if !errors.Is(err, recipes.ErrLocked) {
		t.Fatalf("another participant got %v, want ErrLocked", err)
	}
}

func lockAndWatchedValue(ctx context.Context, servers string) error {
	conn, err := client.Dial(ctx, servers, client.Options{}) // servers is "127.0.0.1:2181" or "zk1,zk2,zk3"
	if err != nil {
		return err
	}
	defer conn.Close()

	go func() {
		for range conn.Watch(ctx, "/app/config", client.WatchOptions{}) { // runs now and after each change
			if data, stat, err := conn.Get(ctx, "/app/config"); err == nil {
				log.Printf("config: %s, version %d", data, stat.Version)
			}
		}
	}()

	return recipes.NewMutex(conn, "/app/lock").Run(ctx, func(ctx context.Context) error { // blocks until the lock is acquired
		_, err := conn.Create(ctx, "/app/config", []byte("red"), client.Persistent)
		if errors.Is(err, client.ErrNodeExists) {
			_, err = conn.Set(ctx, "/app/config", []byte("red"), client.AnyVersion)
		}
		return err
	})
}

func TestExampleOfClientProgramming(t *testing.T) {
	t.Parallel()
	e := clienttest.Start(t, 1)
	conn := e.Dial(t, client.Options{Timeout: time.Minute}).Conn
	for version := range int32(2) {
		if err := lockAndWatchedValue(t.Context(), e.ConnectString()); err != nil {
			t.Fatal(err)
		}
		if data, stat, err := conn.Get(t.Context(), "/app/config"); err != nil || string(data) != "red" || stat.Version != version {
			t.Fatalf("the node holds %q in version %d (%v), want red in version %d", data, stat.Version, err, version)
		}
	}
}
