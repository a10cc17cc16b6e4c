package client_test

import (
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

func wantState(t *testing.T, c *client.Client, want client.State) {
	t.Helper()
	if got := c.State(); got != want {
		t.Fatalf("the state is %v, want %v (error: %v)", got, want, c.Err())
	}
}

func TestReadOnlyClientMovesOnlyAfterACompleteLogin(t *testing.T) {
	forEachBreakage(t, func(t *testing.T, m *model, o client.Options, b breakage) {
		m.set(readOnly, "a")
		o.ReadOnly, o.Timeout, m.broken["b"] = true, granted, b
		c := m.connect(o)
		var changes []client.ChangeType
		watched := inBackground(func() error {
			for change, err := range c.Watch(t.Context(), "/n", client.WatchOptions{}) {
				if err != nil {
					return err
				}
				changes = append(changes, change.Type)
			}
			return nil
		})
		leased := inBackground(func() error { _, err := c.Lease(t.Context()); return err })
		advance(granted * 3 / 2)
		wantState(t, c, client.StateConnectedReadOnly)
		m.change(func() { clear(m.broken) })
		waitFor(t, leased, nil)
		advance(granted)
		wantState(t, c, client.StateSyncConnected)
		m.wantOpenSessions(1)
		mustSucceed(t, c.Close())
		waitFor(t, watched, client.ErrClosed)
		if want := []client.ChangeType{client.Resync, client.Disconnected, client.Resync}; !slices.Equal(changes, want) {
			t.Errorf("Watch reported %v, want %v", changes, want)
		}
	})
}

func TestMoveToAnyAddressOfANameFailsNoCall(t *testing.T) {
	for _, quorum := range []string{"10.0.0.1", "10.0.0.2"} {
		withModel(t, func(t *testing.T, m *model) {
			m.set(readOnly, "10.0.0.1", "10.0.0.2")
			o := m.withNames(m.options("zk"), map[string][]string{"zk": {"10.0.0.1", "10.0.0.2"}})
			o.ReadOnly, m.latency = true, 30*time.Millisecond
			c := m.connect(o)
			time.AfterFunc(time.Second, func() { m.set(healthy, quorum) })
			for range 100 {
				_, err := c.Exists(t.Context(), "/")
				mustSucceed(t, err)
			}
			wantState(t, c, client.StateSyncConnected)
			m.wantOpenSessions(1)
		})
	}
}

func TestWritableSessionReturnsFromAReadOnlyServerUnlessItHasExpired(t *testing.T) {
	for expired, want := range map[bool]client.State{false: client.StateSyncConnected, true: client.StateExpired} {
		withModel(t, func(t *testing.T, m *model) {
			m.set(readOnly, "b")
			o := m.options("a", "b")
			o.ReadOnly, o.KeepSession = true, expired
			c := m.connect(o)
			m.set(down, "a")
			advance(granted / 2)
			wantState(t, c, client.StateConnectedReadOnly)
			m.change(func() { m.closed[1] = expired })
			m.set(healthy, "a")
			advance(granted)
			wantState(t, c, want)
			if id, _ := c.Session(); id != 1 {
				t.Errorf("the session is %v", id)
			}
		})
	}
}

func TestUncommittedZxidOfAReadOnlyServerDoesNotLockTheClientOut(t *testing.T) {
	for _, former := range []fault{readOnly, down} {
		withModel(t, func(t *testing.T, m *model) {
			m.set(readOnly, "a", "b")
			o := m.options("a", "b")
			o.ReadOnly = true
			c := m.connect(o)
			_, err := c.Exists(t.Context(), "/")
			mustSucceed(t, err)
			m.change(func() { m.zxid -= 5 })
			m.set(former, "a")
			m.set(healthy, "b")
			for range 2 {
				advance(granted)
				wantState(t, c, client.StateSyncConnected)
				c.DropConnection()
			}
		})
	}
}

func TestCloseDuringAMoveClosesBothSessions(t *testing.T) {
	for _, delay := range []time.Duration{50 * time.Millisecond, 150 * time.Millisecond} { // during the new login, and after it
		withModel(t, func(t *testing.T, m *model) {
			m.set(readOnly, "a")
			o := m.options("a", "b")
			o.ReadOnly, m.latency = true, 100*time.Millisecond
			c := m.connect(o)
			advance(delay)
			mustSucceed(t, c.Close())
			m.wantOpenSessions(0)
		})
	}
}
