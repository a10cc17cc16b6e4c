package e2e_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/feature/console"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestConsoleReportsShutdownsAndTheLostQuorum checks that a page names the missing quorum instead of waiting for its session. It does not
// run in parallel, because a retry cannot extend the time that a member has for announcing its shutdown.
func TestConsoleReportsShutdownsAndTheLostQuorum(t *testing.T) {
	slowtest.Mark(t)
	e := servertest.Start(t, servertest.Options{Voters: 3})
	last, stopping := e.Leader(), e.Follower()
	const announceTimeout = 500 * time.Millisecond // after which a member stops without having announced it
	servertest.RetrySlower(t, announceTimeout, func(time.Duration) error {
		// A member announces its shutdown only to those that its status shows as linked, and the status lags behind the log.
		e.AwaitLinks()
		servertest.Eventually(t, "the follower's status shows its election links", func() bool {
			return slices.ContainsFunc(statusReport(t, stopping).Members, func(m status.Member) bool {
				return int(m.ID) == stopping.ID && m.Facts != nil && len(m.Facts.Unlinked) == 0
			})
		})
		began := time.Now()
		stopping.Stop()
		took := time.Since(began)
		var kinds []string
		for _, event := range getConsole[status.Charts](t, last, "charts").Events {
			kinds = append(kinds, event.Kind)
		}
		if slices.Contains(kinds, "stop") {
			return nil
		}
		if took < announceTimeout {
			return fmt.Errorf("no shutdown among the events %v", kinds)
		}
		stopping.Start()
		e.AwaitServing()
		return fmt.Errorf("%w: the shutdown took %v, and is not among the events %v", servertest.ErrTooSlow, took, kinds)
	})
	for _, m := range e.Running(last) {
		m.Stop()
	}
	awaitConsole(t, last, "me", func(me console.Me) bool { return me.NoQuorum })
	for _, route := range []string{"node?path=/", "changes?path=/"} {
		r := last.HTTP(http.MethodGet, "/console/api/"+route, "")
		if r.Status != http.StatusServiceUnavailable || !strings.Contains(r.Body, "no quorum") {
			t.Errorf("%s: %d %s", route, r.Status, r.Body)
		}
	}
}
