//go:build full

package client_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// shortLease is the timeout of a session that has to expire during a test.
const shortLease = 3 * time.Second

// leasedSession returns a session with a lease that owns /held. A short session can expire on a loaded machine, so it tries several.
func leasedSession(t *testing.T, c *clienttest.Client) (s *client.Client) {
	t.Helper()
	servertest.RetrySlower(t, shortLease, func(time.Duration) error {
		s = currentSession(t, c.Conn)
		err := s.WaitDeleted(t.Context(), "/held")
		if err == nil {
			_, err = s.Create(t.Context(), "/held", nil, client.Ephemeral)
		}
		if err == nil {
			_, err = s.Lease(t.Context())
		}
		if errors.Is(err, client.ErrSessionExpired) || errors.Is(err, client.ErrConnectionLoss) {
			_ = s.Close() // otherwise it expires
			return fmt.Errorf("%w: %w", servertest.ErrTooSlow, err)
		}
		return err
	})
	return s
}

func TestLeasedSessionEndsBeforeItsNodeIsDeleted(t *testing.T) {
	t.Parallel()
	for name, cut := range map[string]func(e *clienttest.Ensemble, c *clienttest.Client, member int){
		"partition":       func(_ *clienttest.Ensemble, c *clienttest.Client, _ int) { c.Partition() },
		"inbound":         func(_ *clienttest.Ensemble, c *clienttest.Client, _ int) { c.PartitionInbound() },
		"outbound":        func(_ *clienttest.Ensemble, c *clienttest.Client, _ int) { c.PartitionOutbound() },
		"isolated server": func(e *clienttest.Ensemble, _ *clienttest.Client, member int) { e.Isolate(member) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// The isolated follower keeps serving for much longer than the session timeout.
			e := startSteady(t)
			leader := e.Leader()
			follower := (leader + 1) % 3
			holder := e.Dial(t, client.Options{Servers: e.Servers()[follower : follower+1], Timeout: shortLease})
			s := leasedSession(t, holder)
			rival := currentSession(t, e.Dial(t, client.Options{Servers: e.Servers()[leader : leader+1], Timeout: time.Minute}).Conn)
			cut(e, holder, follower)
			mustSucceed(t, rival.WaitDeleted(t.Context(), "/held"))
			mustFailWith(t, s.Err(), client.ErrSessionExpired)
		})
	}
}

func TestLeasedSessionSurvivesTheLossOfTheLeader(t *testing.T) {
	t.Parallel()
	e := startSteady(t)
	s := leasedSession(t, e.Dial(t, client.Options{Timeout: time.Minute}))
	e.Stop(e.Leader())
	mustSucceed(t, s.Sync(t.Context(), "/"))
	ticker := time.NewTicker(10 * time.Millisecond)
	defer ticker.Stop()
	for before := s.Deadline(); s.Err() == nil && s.Deadline().Sub(before) < time.Millisecond; {
		<-ticker.C // until the new leader has confirmed the session
	}
	_, err := s.Exists(t.Context(), "/held")
	mustSucceed(t, err)
}
