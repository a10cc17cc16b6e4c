package client_test

import (
	"context"
	"errors"
	"math"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

func TestSilentServersArePassedOverBeforeTheSessionEnds(t *testing.T) {
	for _, f := range []fault{unreachable, mute, halfFrame} {
		withModel(t, func(t *testing.T, m *model) {
			c := m.connect(m.options("a", "b", "c"))
			advance(granted)
			m.set(mute, "a")
			m.set(f, "b")
			advance(2 * granted)
			if c.Err() != nil || c.Server() != "c:2181" {
				t.Errorf("fault %d: the client is at %s with the error %v", f, c.Server(), c.Err())
			}
		})
	}
}

// withNames makes the client resolve names in the given table. The name "hangs" never resolves, and "slow" takes a second.
func (m *model) withNames(o client.Options, names map[string][]string) client.Options {
	o.LookupHost = func(ctx context.Context, host string) ([]string, error) {
		switch host {
		case "hangs":
			<-ctx.Done()
			return nil, ctx.Err()
		case "slow":
			<-time.After(time.Second)
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		if names[host] == nil {
			return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
		}
		return names[host], nil
	}
	return o
}

func TestClientFollowsChangedAddressesPastNamesThatFailOrHang(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		names := map[string][]string{"zk": {"10.0.0.1"}}
		c := m.connect(m.withNames(m.options("hangs", "missing", "zk"), names))
		m.set(down, "10.0.0.1", "10.0.0.2", "10.0.0.3")
		advance(granted / 4)
		m.change(func() { names["zk"] = []string{"10.0.0.2", "10.0.0.3", "10.0.0.4"} })
		mustSucceed(t, c.WaitConnected(t.Context()))
		if got := lastOf(m.received(messages.OpCreateSession)).server; got != "10.0.0.4" || c.Server() != "zk:2181" {
			t.Errorf("connected to %s at %s", c.Server(), got)
		}
	})
}

func TestSlowLookupIsUsedWhileOtherServersFailQuickly(t *testing.T) {
	for _, wait := range []bool{false, true} {
		withModel(t, func(t *testing.T, m *model) {
			m.set(down, "10.0.0.1")
			o := m.withNames(m.options("slow", "10.0.0.1"), map[string][]string{"slow": {"10.0.0.2"}})
			o.Wait = wait
			if c := m.connect(o); c.Server() != "slow:2181" {
				t.Errorf("connected to %s", c.Server())
			}
		})
	}
}

func TestConnectReportsANameThatDoesNotResolve(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		_, err := client.Connect(t.Context(), m.withNames(m.options("missing"), nil))
		if !errors.Is(err, client.ErrNoServer) || !errors.As(err, new(*net.DNSError)) {
			t.Errorf("Connect: %v", err)
		}
	})
}

func TestLaggingServerIsPassedOverAndNotMistakenForARestore(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		c := m.connect(m.options("a", "b", "c"))
		mustSucceed(t, c.Sync(t.Context(), "/"))
		m.change(func() { m.lag["b"] = 5 })
		m.set(down, "a", "c")
		advance(granted / 2)
		m.set(healthy, "c")
		mustSucceed(t, c.WaitConnected(t.Context()))
		if c.Server() != "c:2181" {
			t.Errorf("connected to %s", c.Server())
		}
	})
}

func TestRestoredEnsembleEndsTheSessionWithAClearError(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		conn := m.dialConn(m.options("a", "b"))
		s := currentSession(t, conn)
		mustSucceed(t, s.Sync(t.Context(), "/"))
		m.change(func() { m.zxid = 10 })
		s.DropConnection()
		<-s.Done()
		mustFailWith(t, s.Err(), client.ErrRestored)
		mustFailWith(t, s.Err(), client.ErrSessionExpired)
		if text := s.Err().Error(); !strings.Contains(text, "0xa") || !strings.Contains(text, "0x64") {
			t.Errorf("the error does not name both zxids: %s", text)
		}
		_, err := conn.Exists(t.Context(), "/")
		mustSucceed(t, err)
	})
}

func TestCredentialsPrecedeWatchesProbesAndWaitingRequests(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		o := m.options("a")
		o.Auth = []client.Auth{{Scheme: "digest", Auth: []byte("amy:secret")}}
		c := m.connect(o)
		_, err := c.ExistsW(t.Context(), "/n")
		mustSucceed(t, err)
		_, err = c.Lease(t.Context())
		mustSucceed(t, err)
		for range 3 {
			synctest.Wait()
			before := len(m.received())
			c.DropConnection()
			synctest.Wait()
			_, err = c.Set(t.Context(), "/n", nil, -1)
			mustSucceed(t, err)
			var ops []messages.OpCode
			for _, a := range m.received()[before:][:3] {
				ops = append(ops, a.Op)
			}
			if want := []messages.OpCode{messages.OpCreateSession, messages.OpAuth, messages.OpSetWatches}; !slices.Equal(ops, want) {
				t.Fatalf("the connection started with %v, want %v", ops, want)
			}
		}
	})
}

// This test checks the distribution of the default source, which no other test on the fake clock uses. An interval expects 50 clients, and
// the probability that any interval gets more than 200 is below 1e-50.
func TestClientsOfAFailedServerReconnectAtSpreadTimes(t *testing.T) {
	withModelAndJitter(t, nil, func(t *testing.T, m *model) {
		const clients = 1000
		for range clients {
			m.connect(m.options("a", "b"))
		}
		m.set(down, "a")
		failed := time.Now()
		advance(time.Second)
		perInterval := map[time.Duration]int{}
		reconnects := m.received(messages.OpCreateSession)[clients:]
		for _, a := range reconnects {
			perInterval[a.at.Sub(failed).Truncate(10*time.Millisecond)]++
		}
		for at, n := range perInterval {
			if n > clients/5 {
				t.Errorf("%d clients reconnected within 10 ms after %v", n, at)
			}
		}
		if len(reconnects) != clients {
			t.Errorf("%d of %d clients reconnected", len(reconnects), clients)
		}
	})
}

func TestXidWrapsWithoutUsingReservedNumbers(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		c := m.connect(m.options("a"))
		c.SetLastXid(math.MaxInt32 - 1)
		var xids []int32
		for range 3 {
			mustSucceed(t, c.Sync(t.Context(), "/"))
			xids = append(xids, lastOf(m.received()).Xid)
		}
		if !slices.Equal(xids, []int32{math.MaxInt32, 1, 2}) {
			t.Errorf("the xids are %v", xids)
		}
	})
}

// A synctest bubble fails if a goroutine outlives it.
func TestCloseDuringADialLeavesNoGoroutine(t *testing.T) {
	for _, f := range []fault{unreachable, mute, halfFrame} {
		for _, outage := range []time.Duration{time.Second, 3 * granted} {
			withModel(t, func(t *testing.T, m *model) {
				conn, err := client.Dial(t.Context(), "", m.withNames(m.options("10.0.0.1", "hangs"), nil))
				mustSucceed(t, err)
				m.set(f, "10.0.0.1")
				currentSession(t, conn).DropConnection()
				advance(outage)
				_ = conn.Close() // the server cannot confirm it
				var before, after int
				m.change(func() { before = len(m.dials) })
				advance(granted)
				if m.change(func() { after = len(m.dials) }); after != before {
					t.Errorf("%d dials after Close", after-before)
				}
			})
		}
	}
}
