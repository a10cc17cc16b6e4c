//go:build full

package client_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
)

// The functions in this file are examples, from which cmd/troupe/manual/go-client.md takes its listings.

func setAndExplain(ctx context.Context, conn *client.Conn) error {
	_, err := conn.Set(ctx, "/color", []byte("green"), client.AnyVersion)
	switch client.OutcomeOf(err) {
	case client.OutcomeNotSent:
		return fmt.Errorf("the color is unchanged: %w", err)
	case client.OutcomeUnknown:
		return fmt.Errorf("the color may have changed: %w", err)
	}
	return err // nil, or the reason why the server refused the write
}

func TestExampleOfOutcomes(t *testing.T) {
	t.Parallel()
	c, _ := dialKitSession(t, clienttest.Start(t, 1), client.Options{})
	wantOutcome(t, setAndExplain(t.Context(), c.Conn), client.ErrNoNode, client.OutcomeDone)
	c.DropNextReply(messages.OpSetData)
	wantOutcome(t, setAndExplain(t.Context(), c.Conn), client.ErrConnectionLoss, client.OutcomeUnknown)
}

func withJobNode(ctx context.Context, conn *client.Conn, work func(path string) error) error {
	session, err := conn.Session(ctx)
	if err != nil {
		return err
	}
	options := client.CreateOptions{Mode: client.EphemeralSequential, Parents: true, ParentMode: client.Container}
	path, _, err := session.CreateProtected(ctx, "/app/jobs/"+rand.Text()+"-", nil, options)
	if err != nil {
		return err
	}
	return errors.Join(work(path), session.DeleteGuaranteed(ctx, path))
}

func TestExampleOfProtectedWrites(t *testing.T) {
	t.Parallel()
	c, session := dialKitSession(t, clienttest.Start(t, 1), client.Options{})
	wantNodes := func(n int) {
		t.Helper()
		if paths, err := session.Ephemerals(t.Context(), "/app"); err != nil || len(paths) != n {
			t.Errorf("the session owns %v, want %d nodes: %v", paths, n, err)
		}
	}
	c.DropNextReply(messages.OpCreate)
	wantOutcome(t, withJobNode(t.Context(), c.Conn, func(string) error {
		wantNodes(1)
		c.DropNextReply(messages.OpDelete)
		return nil
	}), nil, client.OutcomeDone)
	wantNodes(0)
}
