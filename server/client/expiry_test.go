package client_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

func TestCutOffSessionEndsWithinTheGrantedTimeoutOfTheLastAnsweredRequest(t *testing.T) {
	for name, f := range map[string]fault{"both directions": unreachable, "replies only": mute} {
		t.Run(name, func(t *testing.T) {
			withModel(t, func(t *testing.T, m *model) {
				m.latency = granted / 8 // the time counts from the request, not from the reply
				c := m.connect(m.options("a", "b"))
				advance(3 * granted)
				mustSucceed(t, c.Sync(t.Context(), "/"))
				sent := lastOf(m.received(messages.OpSync)).at
				m.set(f, "a", "b")
				deadline := c.Deadline()
				<-c.Done()
				if got, want := time.Since(sent), granted*9/10; got > want+granted/20 || got < want {
					t.Errorf("the session ended %v after the last answered request, want %v", got, want)
				}
				if !deadline.Equal(sent.Add(granted*9/10)) || c.State() != client.StateExpired {
					t.Errorf("Deadline was %v after that request, and the state is %v", deadline.Sub(sent), c.State())
				}
				mustFailWith(t, c.Err(), client.ErrSessionExpired)
				mustFailWith(t, context.Cause(c.Context()), client.ErrSessionExpired)
			})
		})
	}
}

func TestShortOutageKeepsTheSession(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		c := m.connect(m.options("a"))
		for range 20 {
			advance(granted * 2 / 7)
			m.set(down, "a")
			advance(granted * 6 / 10)
			m.set(healthy, "a")
			mustSucceed(t, c.WaitConnected(t.Context()))
		}
	})
}

func TestKeepSessionWaitsForAServer(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		o := m.options("a")
		o.KeepSession = true
		c := m.connect(o)
		m.set(down, "a")
		advance(10 * granted)
		if !c.Deadline().IsZero() {
			t.Errorf("Deadline is %v, want none", c.Deadline())
		}
		m.set(healthy, "a")
		mustSucceed(t, c.WaitConnected(t.Context()))
	})
}

func TestSessionEndsImmediatelyAfterAPause(t *testing.T) {
	for name, observe := range map[string]func(*client.Client) bool{
		"Err":         func(c *client.Client) bool { return c.Err() != nil },
		"Context.Err": func(c *client.Client) bool { return c.Context().Err() != nil },
		"State":       func(c *client.Client) bool { return c.State() == client.StateExpired },
		"Done": func(c *client.Client) bool {
			select {
			case <-c.Done():
				return true
			default:
				return false
			}
		},
		"write": func(c *client.Client) bool {
			_, err := c.Set(context.Background(), "/n", nil, -1)
			return client.OutcomeOf(err) == client.OutcomeNotSent
		},
		"derived context": func(c *client.Client) bool {
			ended := false
			context.AfterFunc(c.Context(), func() { ended = true })
			synctest.Wait()
			return ended
		},
	} {
		t.Run(name, func(t *testing.T) {
			withModel(t, func(t *testing.T, m *model) {
				c := m.connect(m.options("a"))
				synctest.Wait()
				c.SkipTime(granted)
				if !observe(c) {
					t.Error("the session appears to be alive")
				}
			})
		})
	}
}

func TestGivenUpSessionIsClosedAfterTheMarginAndNeverRevived(t *testing.T) {
	for _, outage := range []time.Duration{0, 5 * granted} {
		withModel(t, func(t *testing.T, m *model) {
			c := m.connect(m.options("a"))
			m.set(down, "a")
			<-c.Done()
			ended := time.Now()
			advance(outage)
			m.set(healthy, "a")
			advance(granted / 4)
			closes := m.received(messages.OpCloseSession)
			if len(closes) != 1 || closes[0].session != 1 || closes[0].at.Sub(ended) < granted/10 {
				t.Errorf("the session ended at %v, and the server received %+v", ended, closes)
			}
			mustFailWith(t, c.Sync(t.Context(), "/"), client.ErrSessionExpired)
		})
	}
}

func TestContextEndsBeforeCloseReleasesTheNodes(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		c := m.connect(m.options("a"))
		m.change(func() { m.latency = time.Second })
		closed := inBackground(c.Close)
		synctest.Wait()
		mustFailWith(t, context.Cause(c.Context()), client.ErrClosed)
		mustSucceed(t, <-closed)
	})
}

func TestSlowCallbackNeitherStarvesPingsNorDelaysDone(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		unblock := make(chan struct{})
		defer close(unblock)
		o := m.options("a")
		o.OnEvent = func(e client.Event) {
			if e.State == client.StateDisconnected {
				<-unblock
			}
		}
		c := m.connect(o)
		_, err := c.Lease(t.Context())
		mustSucceed(t, err)
		c.DropConnection()
		advance(time.Second)
		synced := inBackground(func() error { return c.Sync(t.Context(), "/") })
		advance(5 * granted)
		mustSucceed(t, c.Err())
		if len(synced) > 0 {
			t.Error("a reply overtook an event")
		}
		m.set(unreachable, "a")
		cut := time.Now()
		if <-c.Done(); time.Since(cut) >= granted {
			t.Errorf("Done was closed after %v", time.Since(cut))
		}
	})
}

func TestProbesOvertakeAFullQueue(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.latency = granted / 100
		o := m.options("a")
		o.MaxPending = 2
		c := m.connect(o)
		_, err := c.Lease(t.Context())
		mustSucceed(t, err)
		var calls []<-chan error
		for range 500 {
			calls = append(calls, inBackground(func() error { _, err := c.Exists(t.Context(), "/"); return err }))
		}
		for _, done := range calls {
			mustSucceed(t, <-done)
		}
	})
}

func TestReadOnlyServerDoesNotExtendASession(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.set(readOnly, "b")
		o := m.options("a", "b")
		o.ReadOnly = true
		c := m.connect(o)
		m.set(down, "a")
		advance(granted)
		mustFailWith(t, c.Err(), client.ErrSessionExpired)

		// A session that was opened there owns nothing, so it stays. It cannot get a lease.
		c = m.connect(o)
		ctx, cancel := context.WithTimeout(t.Context(), 3*granted)
		defer cancel()
		_, err := c.Lease(ctx)
		mustFailWith(t, err, context.DeadlineExceeded)
		mustSucceed(t, c.Err())
	})
}
