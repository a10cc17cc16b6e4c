//go:build full

package client_test

import (
	"errors"
	"os"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

// startSteady starts three members that tolerate 30 seconds of silence, so that a loaded machine causes no election.
func startSteady(t *testing.T) *clienttest.Ensemble {
	t.Helper()
	if os.Getenv("TROUPE_TEST_SERVERS") != "" { // options would skip the test
		return clienttest.Start(t, 3)
	}
	return clienttest.Start(t, 3, clienttest.WithConfig("syncLimit", "600"), clienttest.WithConfig("initLimit", "600"))
}

func dialKitSession(t *testing.T, e *clienttest.Ensemble, o client.Options) (*clienttest.Client, *client.Client) {
	t.Helper()
	o.Timeout = time.Minute
	c := e.Dial(t, o)
	session, err := c.Conn.Session(servertest.Context(t))
	if err != nil {
		t.Fatal(err)
	}
	return c, session
}

func currentSession(t *testing.T, conn *client.Conn) *client.Client {
	t.Helper()
	s, err := conn.Session(t.Context())
	mustSucceed(t, err)
	return s
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func mustFailWith(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("got error %v, want %v", err, want)
	}
}

func wantOutcome(t *testing.T, err, want error, outcome client.Outcome) {
	t.Helper()
	if got := client.OutcomeOf(err); !errors.Is(err, want) || got != outcome {
		t.Fatalf("got error %v with outcome %q, want %v with outcome %q", err, got, want, outcome)
	}
}

// inBackground runs f concurrently and delivers its error.
func inBackground(f func() error) <-chan error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	return done
}
