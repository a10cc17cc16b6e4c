package sim

import (
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/probes"
)

// beat is the result of a heartbeat, which package probes sends before it approves a stop.
type beat struct {
	status  cluster.Status
	askedUs int64
	zxid    messages.Zxid
	inSync  []messages.ServerID
}

// asLeader follows the method of probes.Prober: two heartbeats, then a call for the condition of each voter that has replied. It reports
// nil if the server is not the leader, and never reports if the process ends.
func (q *asking) asLeader(s *server, done func(*probes.Standing)) {
	l := s.life
	if pending := q.standings[l]; pending != nil {
		pending.waiting = append(pending.waiting, done)
		return
	}
	q.standings[l] = &pendingStanding{waiting: []func(*probes.Standing){done}}
	finish := func(result *probes.Standing) {
		pending := q.standings[l]
		delete(q.standings, l)
		for _, f := range pending.waiting {
			f(result)
		}
	}
	q.heartbeat(l, firstBeat, nil, func(first *beat) {
		if first == nil {
			finish(nil)
			return
		}
		q.heartbeat(l, secondBeat, first, func(last *beat) {
			if last == nil {
				finish(nil)
			} else {
				q.judge(s, last, finish)
			}
		})
	})
}

// heartbeat waits until all connected learners have replied to a heartbeat. After a previous one, it considers only those that replied.
func (q *asking) heartbeat(l *life, timeout time.Duration, previous *beat, done func(*beat)) {
	first, view := l.board.Status(), l.view.Load()
	if view == nil || first.State != messages.Leading || first.Phase != zab.PhaseBroadcast {
		done(nil)
		return
	}
	b := &beat{askedUs: l.process.MonoUs() / 1000 * 1000, zxid: max(view.LastZxid(), first.Proposed)}
	l.rt.System.Root.Send(view.Leader, &messages.SyncRequests{Items: []messages.SyncRequest{{}}})
	awaited := func(id messages.ServerID) bool { return previous == nil || slices.Contains(previous.inSync, id) }
	var check func()
	check = func() {
		b.status, b.inSync = l.board.Status(), nil
		b.status.Learners = slices.DeleteFunc(slices.Clone(b.status.Learners), func(l zab.LearnerStatus) bool { return !awaited(l.ID) })
		healthy := map[messages.ServerID]feature.Condition{}
		for _, m := range b.status.Members.Members {
			healthy[m.ID] = feature.Condition{}
		}
		standing, err := probes.Judge(b.status, b.askedUs, b.zxid, healthy)
		if err != nil || b.status.Epoch != first.Epoch {
			done(nil)
			return
		}
		complete := true
		for _, m := range standing.Members {
			if m.InStep {
				b.inSync = append(b.inSync, m.ID)
			} else if m.ID == first.ID || slices.ContainsFunc(b.status.Learners, func(l zab.LearnerStatus) bool { return l.ID == m.ID }) {
				complete = complete && !awaited(m.ID)
			}
		}
		if complete || l.process.MonoUs()-b.askedUs >= timeout.Microseconds() {
			done(b)
		} else {
			l.process.After(heartbeatCheckInterval, check)
		}
	}
	l.process.After(heartbeatCheckInterval, check)
}

func (q *asking) judge(s *server, b *beat, done func(*probes.Standing)) {
	asked := slices.DeleteFunc(ids(s), func(id messages.ServerID) bool {
		return id != s.id && !(slices.Contains(b.inSync, id) && slices.Contains(b.status.Members.Voters(), id))
	})
	conditions := map[messages.ServerID]feature.Condition{}
	collected := afterAll(len(asked), func() {
		standing, _ := probes.Judge(b.status, b.askedUs, b.zxid, conditions) // nil if it fails
		done(standing)
	})
	conditionOf := func(to *server) feature.Condition { return q.environment(to).Condition() }
	for _, id := range asked {
		fetch(q, s, id, smallCall, conditionTimeout, true, conditionOf, func(c feature.Condition, o outcome) {
			if o == responded {
				conditions[id] = c
			}
			collected()
		})
	}
}
