package join

import (
	"context"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/internal/periodic"
)

// Reconciler requests this server's membership and vote when it lacks them, and on the leader removes members that stay unreachable.
//
// It makes one request at a time. Enter and Remove call done once, either before they return (the actor has its own loop, so they may
// block) or later on any goroutine. A request without a result is abandoned after 20 seconds.
type Reconciler struct {
	Process         uint64
	Status          func() cluster.Status
	Seeks           bool            // this server requests its own membership
	Observer        bool            // it does not want to vote
	Line            messages.Member // how the others find it
	RemoveAfter     time.Duration   // 0: never
	BootstrapExpect int
	Log             zerolog.Logger

	// Enter sends a request to the leader, which decides with Plan.
	Enter func(ctx context.Context, r Request, done func(Answer))
	// Remove commits a change that removes the member id. It is called on the leader.
	Remove func(ctx context.Context, id messages.ServerID, c messages.MembershipChange, done func(error))

	place   place
	away    map[messages.ServerID]int64 // since when members have been unreachable, in milliseconds
	checked int64                       // when away was updated
	said    Calm

	pending  chan func(now int64) // delivers the handler of the result of the request in flight; nil: there is none
	deadline int64                // of that request
}

const (
	reconcileInterval = 250 * time.Millisecond
	// requestTimeout covers the wait for another change and the request's own.
	requestTimeout = 2 * changePatience
)

// Start runs the reconciler as a supervised actor of the kind "reconciler" on the runtime's clock. A panic aborts one round.
func (r *Reconciler) Start(rt *engine.Runtime) (stop func()) {
	return periodic.Start(rt, periodic.Options{
		Name: "reconciler", Interval: reconcileInterval,
		Run: func(ctx context.Context) { r.step(ctx, engine.MonoMs(rt.Clock)) },
	}).Stop
}

// step runs one round. now is monotonic milliseconds.
func (r *Reconciler) step(ctx context.Context, now int64) {
	r.collect(now)
	s := r.Status()
	if gone := r.lost(s, now); gone != 0 && r.pending == nil {
		r.remove(ctx, gone, s.Members.Version, now)
	}
	if r.Seeks {
		r.seek(ctx, s, now)
	}
}

// request starts a request, which passes the handler of its result to finish.
func (r *Reconciler) request(now int64, start func(finish func(handler func(now int64)))) {
	result := make(chan func(int64), 1)
	start(func(handler func(int64)) { result <- handler })
	r.pending, r.deadline = result, now+requestTimeout.Milliseconds()
	r.collect(now)
}

// collect handles the result of the request in flight, if it has arrived.
func (r *Reconciler) collect(now int64) {
	select {
	case handler := <-r.pending:
		r.pending = nil
		handler(now)
	default:
		if now >= r.deadline {
			r.pending = nil
		}
	}
}

// lost measures how long each member has been unreachable, and returns the one to remove; 0: none. The measurement restarts with each
// leader, and after the leader was suspended. A member that is synchronising is reachable, however long that takes.
func (r *Reconciler) lost(s cluster.Status, now int64) messages.ServerID {
	before := r.away
	if now-r.checked >= suspended {
		before = nil
	}
	r.away, r.checked = map[messages.ServerID]int64{}, now
	if r.RemoveAfter <= 0 || !leads(s) {
		return 0
	}
	durations := map[messages.ServerID]int64{}
	for _, m := range s.Members.Members {
		if connected(s, m.ID) {
			continue
		}
		since, known := before[m.ID]
		if !known {
			since = now
		}
		r.away[m.ID], durations[m.ID] = since, now-since
	}
	inSync := func(id messages.ServerID) bool { return acknowledges(s, id) }
	return lostAboveFloor(s.Members, inSync, durations, r.RemoveAfter.Milliseconds(), r.BootstrapExpect)
}

func (r *Reconciler) remove(ctx context.Context, id messages.ServerID, version messages.Zxid, now int64) {
	c := messages.MembershipChange{Leaving: fmt.Sprint(id), Expected: int64(version)}
	r.request(now, func(finish func(func(int64))) {
		r.Remove(ctx, id, c, func(err error) {
			finish(func(now int64) {
				if err != nil {
					r.said.Say(&r.Log, now, fmt.Sprintf("failed to remove server %d, which is unreachable (members.removeAfter): %v", id, err))
					return
				}
				delete(r.away, id) // it may be a member again in the next round
			})
		})
	})
}

// seek requests the membership or the vote that this server lacks.
func (r *Reconciler) seek(ctx context.Context, s cluster.Status, now int64) {
	if m, member := s.Members.Member(s.ID); member {
		r.Line = m
	}
	r.place.notePause(r.RemoveAfter, now)
	was := r.place.out
	role, ok := r.place.wants(s, r.Observer, now)
	if r.place.out && !was {
		r.Log.Warn().Msg("this server's vote was taken away; it asks for it again at its next start")
	}
	if !ok || r.pending != nil {
		return
	}
	line := r.Line
	line.ID, line.Role = s.ID, role
	q := Request{Process: r.Process, ID: s.ID, Line: line.String(), Standing: Following, Removed: r.place.taken, Last: r.place.last}
	r.request(now, func(finish func(func(int64))) {
		r.Enter(ctx, q, func(a Answer) { finish(func(now int64) { r.entered(a, role, now) }) })
	})
}

func (r *Reconciler) entered(a Answer, role messages.MemberRole, now int64) {
	switch {
	case a.Problem == "":
		r.Log.Info().Str("role", role.String()).Msg("this server has its place among the members")
	case a.Final && r.place.taken:
		r.place.out = true
		r.Log.Warn().Msg(a.Problem)
	case a.Final:
		r.place.out = true
		r.Log.Error().Msg("this server gets no place among the members: " + a.Problem)
	default:
		r.said.Say(&r.Log, now, "this server waits for its place among the members: "+a.Problem)
	}
}

// place is what a server remembers of its own place, to tell what was done to it while it was away from what an operator has done.
type place struct {
	seen   int64         // when it was last looked at, in milliseconds
	served bool          // it was a member that served, at that time
	voted  bool          // with a vote
	last   messages.Zxid // version of the last members with this server among them
	taken  bool          // it was removed while it served; the leader knows whether for an absence that is over
	out    bool          // its place was taken away on purpose

	staleUntil int64 // until then the status may describe the time before a pause of this process
}

// suspended is the time between two looks after which a server can't know what has been done meanwhile.
const suspended = 5000

// notePause detects a pause during which this server may have been removed automatically. The first round after it still sees the old
// role, which must not make the removal look like an operator's: the leader that knew better may have restarted since.
func (p *place) notePause(removeAfter time.Duration, now int64) {
	if pause := now - p.seen; p.served && (pause >= suspended || removeAfter > 0 && pause >= removeAfter.Milliseconds()) {
		p.staleUntil = now + suspended
	}
}

// wants decides which role a server asks for now; ok is false if it asks for nothing.
func (p *place) wants(s cluster.Status, observer bool, now int64) (role messages.MemberRole, ok bool) {
	m, member := s.Members.Member(s.ID)
	votes := member && m.Role == messages.Participant
	serves := s.State != messages.Looking && s.Phase == zab.PhaseBroadcast
	there := p.served && now-p.seen < suspended && now >= p.staleUntil
	p.out = p.out || there && member && p.voted && !votes
	p.taken = !member && (p.taken || there)
	if member {
		p.last = s.Members.Version
	}
	p.seen, p.served, p.voted = now, member && serves, votes && serves
	switch {
	case !serves || p.out || votes || member && observer:
		return 0, false
	case !member:
		return messages.Observer, true
	}
	return messages.Participant, true
}
