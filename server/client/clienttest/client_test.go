package clienttest_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// longSession never expires during a test.
var longSession = client.Options{Timeout: time.Minute}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func sessionOf(t *testing.T, c *clienttest.Client) *client.Client {
	t.Helper()
	session, err := c.Conn.Session(t.Context())
	check(t, err)
	return session
}

func create(t *testing.T, c *clienttest.Client, path string, mode client.Mode) {
	t.Helper()
	_, err := c.Conn.Create(t.Context(), path, nil, mode)
	check(t, err)
}

// exists reports whether a node exists after all writes that the ensemble has committed.
func exists(t *testing.T, c *clienttest.Client, path string) bool {
	t.Helper()
	session := sessionOf(t, c)
	check(t, session.Retry(t.Context(), func() error { return session.Sync(t.Context(), "/") }))
	_, err := session.Exists(t.Context(), path)
	if !errors.Is(err, client.ErrNoNode) {
		check(t, err)
	}
	return err == nil
}

// sendCreate sends a create request without waiting for its reply. Send does not apply the chroot.
func sendCreate(c *clienttest.Client, session *client.Client, path string) *client.Call {
	request := client.NewCreate(c.Options().Chroot+path, nil, client.Persistent)
	return session.Send(messages.OpCreate, client.CreateRecord(messages.OpCreate, request))
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func TestExpireEndsOnlyTheCurrentSession(t *testing.T) {
	t.Parallel()
	ensemble := startSteady(t, 3)
	victim, other := ensemble.Dial(t, longSession), ensemble.Dial(t, longSession)
	create(t, other, "/other", client.Ephemeral)
	for range 3 {
		session := sessionOf(t, victim)
		create(t, victim, "/victim", client.Ephemeral)
		victim.Expire()
		if !errors.Is(session.Err(), client.ErrSessionExpired) {
			t.Fatalf("the session's error is %v", session.Err())
		}
		if exists(t, other, "/victim") || !exists(t, other, "/other") {
			t.Fatal("the wrong ephemeral nodes exist")
		}
	}
}

func TestPartitionedClientLearnsOfExpiryAfterHealing(t *testing.T) {
	t.Parallel()
	ensemble := clienttest.Start(t, 1)
	victim, other := ensemble.Dial(t, longSession), ensemble.Dial(t, longSession)
	session := sessionOf(t, victim)
	create(t, victim, "/victim", client.Ephemeral)
	victim.Partition()
	victim.Expire()
	if exists(t, other, "/victim") || session.Err() != nil || !session.State().Connected() {
		t.Fatalf("the node remains, or the client has noticed: %v, %v", session.State(), session.Err())
	}
	victim.Heal()
	if <-session.Done(); !errors.Is(session.Err(), client.ErrSessionExpired) {
		t.Errorf("the session's error is %v", session.Err())
	}
}

func TestDropNextReplyWaitsForTheGivenRequests(t *testing.T) {
	t.Parallel()
	c := clienttest.Start(t, 1).Dial(t, longSession)
	session := sessionOf(t, c)
	first, second := c.DropNextReply(messages.OpCreate), c.DropNextReply(messages.OpMulti, messages.OpDelete)
	release, err := session.Lease(t.Context()) // on ZooKeeper, its proofs include a multi
	check(t, err)
	release()
	if exists(t, c, "/a") || isClosed(first) || isClosed(second) {
		t.Fatal("a reply to another request was dropped")
	}
	_, _, err = session.CreateStat(t.Context(), "/a", make([]byte, 100_000), client.CreateOptions{})
	if <-first; !errors.Is(err, client.ErrConnectionLoss) || !exists(t, c, "/a") {
		t.Fatalf("create: %v", err)
	}
	err = session.Delete(t.Context(), "/a", -1)
	if <-second; !errors.Is(err, client.ErrConnectionLoss) || exists(t, c, "/a") {
		t.Fatalf("delete: %v", err)
	}
	create(t, c, "/a", client.Persistent)
	if session.Err() != nil {
		t.Errorf("the session has ended: %v", session.Err())
	}
}

func TestInboundPartitionHoldsBackOnlyReplies(t *testing.T) {
	t.Parallel()
	ensemble := clienttest.Start(t, 1)
	victim, other := ensemble.Dial(t, longSession), ensemble.Dial(t, longSession)
	victim.PartitionInbound()
	call := sendCreate(victim, sessionOf(t, victim), "/a")
	for executed := false; !executed; {
		executed = exists(t, other, "/a")
	}
	if isClosed(call.Done) {
		t.Fatal("the reply passed the partition")
	}
	victim.Heal()
	check(t, call.Wait(t.Context()))
}

func TestOutboundPartitionHoldsBackOnlyRequests(t *testing.T) {
	t.Parallel()
	ensemble := clienttest.Start(t, 1)
	created := make(chan struct{})
	victim := ensemble.Dial(t, client.Options{Timeout: time.Minute, OnEvent: func(e client.Event) {
		if e.Type == messages.EventNodeCreated {
			close(created)
		}
	}})
	other, session := ensemble.Dial(t, longSession), sessionOf(t, victim)
	if _, err := session.ExistsW(t.Context(), "/event"); !errors.Is(err, client.ErrNoNode) {
		t.Fatal(err)
	}
	victim.PartitionOutbound()
	call := sendCreate(victim, session, "/a")
	create(t, other, "/event", client.Persistent)
	if <-created; exists(t, other, "/a") {
		t.Fatal("the request passed the partition")
	}
	victim.Heal()
	check(t, call.Wait(t.Context()))
}

func TestHeldRequestsOfAClosedConnectionAreLost(t *testing.T) {
	t.Parallel()
	c := clienttest.Start(t, 1).Dial(t, longSession)
	session := sessionOf(t, c)
	// A request that the client has not written yet goes out on the next connection and succeeds, so the test tries again.
	servertest.RetrySlower(t, 300*time.Millisecond, func(wait time.Duration) error {
		stalls := servertest.NewStallMeter(t, wait/4)
		c.Partition()
		path := "/after-" + wait.String()
		call := sendCreate(c, session, path)
		ctx, cancel := context.WithTimeout(t.Context(), wait)
		err := call.Wait(ctx)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("create: %v", err)
		}
		session.DropConnection()
		c.Heal()
		err = call.Wait(t.Context())
		if err == nil {
			return stalls.Excuse(errors.New("the request succeeded"))
		}
		if !errors.Is(err, client.ErrConnectionLoss) || exists(t, c, path) {
			return fmt.Errorf("the request arrived, or failed for another reason: %w", err)
		}
		return nil
	})
}

func TestNewConnectionsHangDuringAPartition(t *testing.T) {
	t.Parallel()
	ensemble := clienttest.Start(t, 1)
	c := ensemble.Dial(t, longSession)
	dial := func(ctx context.Context) (net.Conn, error) { return c.Options().Dial(ctx, ensemble.Servers()[0]) }
	for _, partition := range []func(){c.Partition, c.PartitionInbound, c.PartitionOutbound} {
		partition()
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		_, err := dial(ctx)
		cancel()
		if !os.IsTimeout(err) {
			t.Errorf("dial: %v, want a timeout", err)
		}
		go c.Heal()
		conn, err := dial(t.Context())
		check(t, err)
		check(t, conn.Close())
	}
}
