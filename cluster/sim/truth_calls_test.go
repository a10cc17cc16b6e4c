package sim

import (
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/probes"
	"github.com/troupekeeper/troupe/server/feature/status"
)

// The status collector and the prober block on calls between members. This file repeats their calls on the simulated network, with the
// same timeouts and about the same sizes, and passes the responses to the production decision functions.

const (
	callPort               = 8080
	smallCall, factsBytes  = 200, 3000
	factsTimeout           = 2 * time.Second
	refreshTimeout         = 500 * time.Millisecond
	processTimeout         = time.Second
	standingTimeout        = 6500 * time.Millisecond
	conditionTimeout       = 1500 * time.Millisecond
	firstBeat, secondBeat  = 2 * time.Second, time.Second
	heartbeatCheckInterval = 30 * time.Millisecond
)

// asking is one round of questions to all servers.
type asking struct {
	*deployment
	standings map[*life]*pendingStanding // the callers share one check by each leader, as they do in production
}

type pendingStanding struct{ waiting []func(*probes.Standing) }

// outcome is how a call has ended.
type outcome int

const (
	timedOut outcome = iota
	refused
	responded
)

func (d *deployment) environment(s *server) *feature.Env {
	l, p, c := s.life, &d.plan, config.Default()
	c.Session.Tick, c.Ensemble.InitLimit, c.Ensemble.SyncLimit = p.tick, p.initLimit, p.syncLimit
	c.Ensemble.LeaderServes = !p.leaderRefuses
	c.Ensemble.ReconfigEnabled = p.reconfig && !s.withoutReconfig
	env := &feature.Env{Config: c, Runtime: l.rt, View: l.view.Load, Board: l.board, Store: l.store}
	if d.misreport != nil {
		d.misreport(s, env)
	}
	return env
}

// membership returns the members that a server knows.
func membership(s *server) messages.Membership {
	if s.life == nil { // it has crashed while one of its calls was pending
		return s.configured
	}
	if m := s.life.board.Status().Members; len(m.Members) > 0 {
		return m
	}
	return s.configured
}

// machine returns the server at the address that s has for a member, or nil if there is none.
func (q *asking) machine(s *server, id messages.ServerID) *server {
	m, known := membership(s).Member(id)
	i := slices.IndexFunc(q.servers, func(other *server) bool { return known && other.name == m.Addresses[0].Host })
	switch {
	case id == s.id:
		return s
	case i < 0:
		return nil
	}
	return q.servers[i]
}

// call connects to a member, runs serve in its process, and transfers a response of the given size once serve calls respond. It calls done
// exactly once. It dials the IP address, because a member remembers the addresses of the others.
func (q *asking) call(from *server, id messages.ServerID, size int, timeout time.Duration, serve func(to *server, respond func()),
	done func(outcome),
) {
	to, ended := q.machine(from, id), false
	var conns []engine.Transport
	var listener engine.Acceptor
	end := func(o outcome) {
		if !ended {
			ended = true
			for _, c := range conns {
				c.Close()
			}
			if listener != nil {
				listener.Close()
			}
			done(o)
		}
	}
	q.later(timeout, func() { end(timedOut) })
	if to == from {
		serve(to, func() { end(responded) })
	}
	if to == from || to == nil {
		return
	}
	// receive calls f when a number of bytes has arrived.
	receive := func(t engine.Transport, left int, f func()) {
		conns = append(conns, t)
		t.Start(func(chunk []byte, _ error) {
			if left -= len(chunk); left == 0 && len(chunk) > 0 {
				f()
			}
		})
	}
	q.serial++
	port := callPort + q.serial
	if l := to.life; l != nil {
		listener, _ = to.host.Listen(to.address(port)) // the port is new
		listener.Start(func(t engine.Transport) {
			receive(t, smallCall, func() {
				l.process.Schedule(func() { serve(to, func() { _, _ = t.TryWrite(make([]byte, size)) }) })
			})
		}, nil)
	}
	from.host.Dial(strings.Replace(to.address(port), to.name, to.host.IP(), 1), timeout, func(t engine.Transport, err error) {
		switch {
		case err == nil && ended:
			t.Close()
		case err == nil:
			receive(t, size, func() { end(responded) })
			_, _ = t.TryWrite(make([]byte, smallCall))
		case strings.Contains(err.Error(), "refused"):
			end(refused)
		}
	})
}

// fetch calls a member for a value that it has at hand. With verify, the member first dials back to the caller.
func fetch[T any](q *asking, from *server, id messages.ServerID, size int, timeout time.Duration, verify bool, get func(*server) T,
	done func(T, outcome),
) {
	var value T
	q.call(from, id, size, timeout, func(to *server, respond func()) {
		l := to.life
		answer := func(o outcome) {
			if o == responded && to.life == l {
				value = get(to)
				respond()
			}
		}
		if verify {
			q.call(to, from.id, smallCall, timeout, func(_ *server, respond func()) { respond() }, answer)
		} else {
			answer(responded)
		}
	}, func(o outcome) { done(value, o) })
}

// afterAll returns a function that calls f on its nth call.
func afterAll(n int, f func()) func() {
	return func() {
		if n--; n == 0 {
			f()
		}
	}
}

// ids returns the ids of the members and of the server itself.
func ids(s *server) []messages.ServerID {
	list := []messages.ServerID{s.id}
	for _, m := range membership(s).Members {
		list = append(list, m.ID)
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// report follows status.Collector.Report.
func (q *asking) report(s *server, done func(*status.Report)) {
	l, all := s.life, ids(s)
	question := status.Question{Asked: s.id, Now: time.UnixMilli(l.process.WallMs()), Members: membership(s)}
	answers, slow := make([]status.Answer, len(all)), false
	facts := func(to *server) *status.Facts { return status.CoreFacts(q.environment(to)) }
	gathered := afterAll(len(all), func() {
		refreshed := afterAll(len(all), func() { done(status.Assess(question, answers)) })
		for _, a := range answers {
			if !slow || a.Facts == nil || a.Facts.State != status.Leader || s.life != l {
				refreshed()
				continue
			}
			fetch(q, s, a.ID, factsBytes, refreshTimeout, false, facts, func(f *status.Facts, o outcome) {
				if o == responded {
					a.Facts.Learners = f.Learners
				}
				refreshed()
			})
		}
	})
	for i, id := range all {
		fetch(q, s, id, factsBytes, factsTimeout, false, facts, func(f *status.Facts, o outcome) {
			answers[i], slow = status.Answer{ID: id, Facts: f}, slow || o == timedOut
			if o != responded {
				contact, known := l.board.Contact(id)
				recent := known && (contact.Up || l.process.WallMs()-contact.AtMs < time.Minute.Milliseconds())
				stopped := o == refused && !contact.Up && !contact.TimedOut && !q.excuseFirewall(s, q.machine(s, id))
				answers[i] = status.Answer{ID: id, Problem: "no response", Stopped: stopped, RecentContact: recent}
			}
			if to := q.machine(s, id); o == refused && to != nil && to.waiting != nil {
				answers[i] = status.Answer{ID: id, Unjoined: true}
			}
			gathered()
		})
	}
}

// standing follows probes.Prober.Standing. It reports nil if the server cannot get a response from a leader.
func (q *asking) standing(s *server, done func(*probes.Standing)) {
	l, all := s.life, ids(s)
	askLeader := func(leader messages.ServerID) {
		var found *probes.Standing
		q.call(s, leader, 4*smallCall, standingTimeout, func(to *server, respond func()) {
			q.asLeader(to, func(result *probes.Standing) {
				found = result
				respond()
			})
		}, func(o outcome) {
			if o != responded {
				found = nil
			}
			done(found)
		})
	}
	if now := l.board.Status(); now.State != messages.Looking {
		askLeader(now.Leader)
		return
	}
	leaders := make([]messages.ServerID, len(all))
	searched := afterAll(len(all), func() {
		if i := slices.IndexFunc(leaders, func(id messages.ServerID) bool { return id != 0 }); i >= 0 && s.life == l {
			askLeader(leaders[i])
		} else {
			done(nil)
		}
	})
	leaderOf := func(to *server) messages.ServerID { return to.life.board.Status().Leader }
	for i, id := range all {
		fetch(q, s, id, smallCall, processTimeout, true, leaderOf, func(leader messages.ServerID, o outcome) {
			if o == responded {
				leaders[i] = leader
			}
			searched()
		})
	}
}

// readReport copies the claims of a report.
func readReport(a *guarantees.Answer, r *status.Report) {
	if a.Verdict, a.Text = string(r.Verdict), string(r.Verdict)+": "+r.Summary; r.Uncertain {
		a.Verdict = "unknown"
	}
	a.Writable, a.Survives, a.Leader, a.HeardAll = r.Writable, r.Writable && !r.OneMoreLoss, int(r.Leader), true
	for _, m := range r.Members {
		if m.Role == messages.Participant.String() {
			a.Voters, a.HeardAll = append(a.Voters, int(m.ID)), a.HeardAll && m.Answered
		}
	}
}
