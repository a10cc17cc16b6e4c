package clienttest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
)

// A write whose reply is lost has an unknown outcome, although the server has applied it.
func Example() {
	t := newFakeTest() // in a test, use its *testing.T
	defer t.finish()
	ctx := context.Background()

	app := clienttest.Start(t, 1).Dial(t, client.Options{})
	app.DropNextReply()
	_, err := app.Conn.Create(ctx, "/order", []byte("42"), client.Persistent)
	fmt.Println("unknown outcome:", client.OutcomeOf(err) == client.OutcomeUnknown)

	data, _, err := app.Conn.Get(ctx, "/order")
	fmt.Println(string(data), err)
	// Output:
	// unknown outcome: true
	// 42 <nil>
}

func TestEphemeralNodeExpires(t *testing.T) {
	t.Parallel()
	ensemble := clienttest.Start(t, 1)
	app := ensemble.Dial(t, client.Options{})
	if _, err := app.Conn.Create(t.Context(), "/worker", nil, client.Ephemeral); err != nil {
		t.Fatal(err)
	}
	app.Expire()
	if _, err := app.Conn.Exists(t.Context(), "/worker"); !errors.Is(err, client.ErrNoNode) {
		t.Errorf("after the expiry: %v, want no node", err)
	}
}

func TestLostReplyHasAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	app := clienttest.Start(t, 1).Dial(t, client.Options{})
	dropped := app.DropNextReply(messages.OpCreate)
	_, err := app.Conn.Create(t.Context(), "/job", nil, client.Persistent)
	<-dropped
	if client.OutcomeOf(err) != client.OutcomeUnknown {
		t.Errorf("create: %v, want an unknown outcome", err)
	}
	if _, err := app.Conn.Exists(t.Context(), "/job"); err != nil {
		t.Errorf("the server did not execute the request: %v", err)
	}
}

func TestPartitionEndsTheSession(t *testing.T) {
	t.Parallel()
	app := clienttest.Start(t, 1).Dial(t, client.Options{Timeout: 500 * time.Millisecond})
	session, err := app.Conn.Session(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	app.Partition()
	<-session.Done()
	app.Heal()
	if next, err := app.Conn.Session(t.Context()); err != nil || next == session {
		t.Errorf("the client has no new session: %v", err)
	}
}

func TestSessionSurvivesTheLeader(t *testing.T) {
	t.Parallel()
	ensemble := clienttest.Start(t, 3)
	app := ensemble.Dial(t, client.Options{Timeout: time.Minute})
	if _, err := app.Conn.Create(t.Context(), "/worker", nil, client.Ephemeral); err != nil {
		t.Fatal(err)
	}
	ensemble.Stop(ensemble.Leader())
	ensemble.Leader() // waits for the election
	if _, err := app.Conn.Exists(t.Context(), "/worker"); err != nil {
		t.Errorf("after the election: %v", err)
	}
}

func TestOwnConnectionLosesItsSession(t *testing.T) {
	t.Parallel()
	ensemble := clienttest.Start(t, 1)
	conn, err := client.Dial(t.Context(), ensemble.ConnectString(), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	session, err := conn.Session(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	ensemble.ExpireSessions()
	if <-session.Done(); !errors.Is(session.Err(), client.ErrSessionExpired) {
		t.Errorf("the session ended with %v, want an expiry", session.Err())
	}
}
