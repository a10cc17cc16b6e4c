package trace

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

const (
	// A request is overdue when it has been unanswered for overdueAge. A member reports at most maxOverdue of them in each poll.
	overdueAge = time.Second
	maxOverdue = 100
	// waitsForCommit is true of a write at any step after its connection, so it also fits if the leader cannot report its stages.
	waitsForCommit = "waiting to be committed and applied"
)

// overdue returns the matching requests that have become overdue since the last call.
func (s *subscription) overdue(nowUs int64) []record {
	afterUs := s.overdueUs
	s.overdueUs = nowUs - max(overdueAge, s.filter.Slower).Microseconds()
	found := &subscription{filter: s.filter, limit: maxOverdue}
	for f := range s.followers.Range {
		f.(*follower).offerPending(found, afterUs, s.overdueUs, nowUs)
	}
	return found.records
}

// offerPending offers the unanswered requests that were read in (afterUs, uptoUs] to s, each with its place on this member.
func (f *follower) offerPending(s *subscription, afterUs, uptoUs, nowUs int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	first, _ := slices.BinarySearchFunc(f.pending[f.next:], afterUs+1, func(p pending, us int64) int { return cmp.Compare(p.receivedUs, us) })
	for i := f.next + first; i < len(f.pending) && f.pending[i].receivedUs <= uptoUs && s.offered.Load() < s.limit; i++ {
		f.refresh()
		view := follower{recorder: f.recorder, session: f.session, client: f.client, traces: []*subscription{s}}
		switch p := &f.pending[i]; {
		case !s.filter.MatchesClient(&f.client):
			return
		case f.stats.Outstanding.Load() == 0 && f.stats.Limited.Load():
			view.client.Where = "held by a client limit on " + text.Server(f.recorder.self)
		case f.stats.Outstanding.Load() == 0:
			view.client.Where = "queued in its connection on " + text.Server(f.recorder.self)
		case i > f.next:
			view.client.Where = "behind an earlier request of its session"
		case p.op.IsWrite():
			view.client.Where = waitsForCommit
		default:
			view.client.Where = "in the pipeline of " + text.Server(f.recorder.self)
		}
		view.finish(&f.pending[i], messages.ErrOK, 0, nowUs)
	}
}

// holders returns the stage of this member that holds each request, or "".
func (r *recorder) holders(ctx context.Context, keys []key) []string {
	if len(keys) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, holdsTimeout)
	defer cancel()
	stages := make([]string, len(keys))
	x := indexOf(keys)
	for _, stage := range custom.BoardOf(r.rt).All() {
		for _, held := range stage.Requests(ctx) {
			for _, found := range x.within(space(held.Session), uint64(uint32(held.Xid)), uint64(uint32(held.Xid))) {
				stages[found.key] = stage.ID
			}
		}
	}
	return stages
}

// locate adds an event for each overdue request that is still unanswered. A stage that holds it is more precise than its member's view.
func (c *collector) locate(overdue []record, harvests map[messages.ServerID]harvest) {
	for i := range overdue {
		e := overdue[i].Event
		k := overdue[i].Key
		if slices.ContainsFunc(harvests[e.Member].Records, func(r record) bool { return r.Key.Session == k.Session && r.Key.Xid == k.Xid }) {
			continue
		}
		e.Type = Waiting
		e.Result = ""
		for _, id := range slices.Sorted(maps.Keys(harvests)) {
			if h := harvests[id]; i < len(h.Stages) && h.Stages[i] != "" {
				e.Where = fmt.Sprintf("in stage %s on %s", h.Stages[i], text.Server(id))
				break
			} else if h.DiskWait >= overdueAge/2 && overdue[i].Event.Where == waitsForCommit {
				e.Where += fmt.Sprintf("; the disk of %s has not responded for %.1f s", text.Server(id), h.DiskWait.Seconds())
			}
		}
		c.events = append(c.events, e)
	}
}
