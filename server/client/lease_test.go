package client_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// longestTick is the longest tick that a server allows with the granted timeout.
const longestTick = granted / 2

var products = map[string]product{"ZooKeeper": zooKeeper, "released Troupe": releasedTroupe, "Troupe": troupe}

// reportedTouch returns the last activity that the leader knows of if the follower is cut off at the given time. The follower's ticks and
// the leader's heartbeats start at origin.
func reportedTouch(p product, log []arrival, origin, cut time.Time) time.Time {
	if p == zooKeeper {
		cut = origin.Add(cut.Sub(origin).Truncate(longestTick / 2))
	}
	touch := log[0].at
	for _, a := range log {
		sameTick := a.at.Sub(origin)/longestTick == touch.Sub(origin)/longestTick
		if a.at.Before(cut) && (p != releasedTroupe || !sameTick) {
			touch = a.at
		}
	}
	return touch
}

func TestLeaseEndsBeforeTheLeaderCanExpireTheSessionOfACutOffFollower(t *testing.T) {
	for name, p := range products {
		t.Run(name, func(t *testing.T) {
			for held := time.Millisecond; held < 2*granted; held += 370 * time.Millisecond {
				withModel(t, func(t *testing.T, m *model) {
					m.product, m.latency = p, time.Millisecond
					start := time.Now()
					c := m.connect(m.options("a"))
					advance(held * 7 % granted)
					_, err := c.Lease(t.Context())
					mustSucceed(t, err)
					advance(held)
					m.set(noLeader, "a")
					cut := time.Now()
					<-c.Context().Done()
					if time.Since(cut) < granted/5 {
						t.Errorf("held for %v: the lease survived a cut for only %v", held, time.Since(cut))
					}
					for phase := time.Duration(0); phase < longestTick; phase += 50 * time.Millisecond {
						expiry := reportedTouch(p, m.received(), start.Add(-phase), cut).Add(granted)
						if left := time.Until(expiry); left < granted/10 {
							t.Fatalf("held for %v, phase %v: the lease ended only %v before the expiry", held, phase, left)
						}
					}
				})
			}
		})
	}
}

func TestLeaseEndsAtADeposedLeaderThatStillAnswersSyncs(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.product = zooKeeper
		c := m.connect(m.options("a"))
		_, err := c.Lease(t.Context())
		mustSucceed(t, err)
		advance(2 * granted)
		m.set(deposed, "a")
		advance(granted * 9 / 10) // a new leader may have started immediately
		mustFailWith(t, c.Err(), client.ErrSessionExpired)
	})
}

func TestLeaseMovesAwayFromAServerThatGivesNoProof(t *testing.T) {
	for name, p := range products {
		for _, f := range []fault{noLeader, unreachable} {
			t.Run(name, func(t *testing.T) {
				withModel(t, func(t *testing.T, m *model) {
					m.product = p
					c := m.connect(m.options("a", "b"))
					_, err := c.Lease(t.Context())
					mustSucceed(t, err)
					advance(2 * granted)
					m.set(f, "a")
					advance(3 * granted)
					if c.Err() != nil || c.Server() != "b:2181" {
						t.Errorf("the client is at %s with the error %v", c.Server(), c.Err())
					}
				})
			})
		}
	}
}

// The outages are those that the manual promises. Each starts at the worst time, just before the reply to a probe extends the lease.
func TestLeaseSurvivesAnElection(t *testing.T) {
	const probeInterval = granted / 12
	for name, election := range map[string]time.Duration{"ZooKeeper": granted * 4 / 10, "Troupe": granted * 6 / 10} {
		for _, latency := range []time.Duration{0, time.Millisecond} {
			t.Run(fmt.Sprintf("%s,latency=%v", name, latency), func(t *testing.T) {
				withModel(t, func(t *testing.T, m *model) {
					m.product, m.latency = products[name], latency
					c := m.connect(m.options("a", "b"))
					_, err := c.Lease(t.Context())
					mustSucceed(t, err)
					advance(granted)
					for i := range 4 { // covers the probes with and without a write
						advance(time.Duration(i) * probeInterval)
						nextReply := lastOf(m.received(messages.OpSync)).at.Add(probeInterval + 2*latency)
						advance(time.Until(nextReply) - time.Microsecond)
						left := time.Until(c.Deadline())
						m.set(down, "a", "b")
						advance(election)
						m.set(healthy, "a", "b")
						advance(granted)
						if err := c.Err(); err != nil {
							t.Fatalf("election %d took %v and started %v before the deadline: %v", i, election, left, err)
						}
					}
				})
			})
		}
	}
}

func TestLeaseWritesOnlyWhereASyncProvesNothingAndStopsWhenReleased(t *testing.T) {
	for p, maxWrites := range map[product]int{zooKeeper: 41, troupe: 0} {
		withModel(t, func(t *testing.T, m *model) {
			m.product = p
			o := m.options("a")
			o.KeepSession = true
			c := m.connect(o)
			first, err := c.Lease(t.Context())
			mustSucceed(t, err)
			second, err := c.Lease(t.Context())
			mustSucceed(t, err)
			first()
			first()
			advance(10 * granted)
			if writes := len(m.received(messages.OpMulti)); writes > maxWrites || c.Deadline().IsZero() {
				t.Errorf("%d writes, want at most %d; the deadline is %v", writes, maxWrites, c.Deadline())
			}
			second()
			syncs := len(m.received(messages.OpSync))
			advance(10 * granted)
			if extra := len(m.received(messages.OpSync)) - syncs; extra > 0 || !c.Deadline().IsZero() {
				t.Errorf("after the release: %d more syncs, and the deadline is %v", extra, c.Deadline())
			}
		})
	}
}
