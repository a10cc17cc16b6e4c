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
	"github.com/troupekeeper/troupe/server/feature"
)

// Reconciler requests admission whenever this server is not a member, and promotion whenever it should be a voter but is not. On the
// leader it also removes members that stay unreachable.
//
// It makes one request at a time. The Enter and Remove functions must call their done callback once, either before they return or later
// on any goroutine. They may block, because the reconciler's actor has its own event loop. A request without a result is abandoned
// after 20 seconds.
type Reconciler struct {
	Process         uint64
	Status          func() cluster.Status
	Seeks           bool            // this server requests its own membership
	Observer        bool            // it does not want to become a voter
	Line            messages.Member // its membership entry
	RemoveAfter     time.Duration   // 0 disables automatic removal
	BootstrapExpect int
	Log             zerolog.Logger

	// Enter sends a request to the leader, which decides with Plan.
	Enter func(ctx context.Context, r Request, done func(Answer))
	// Remove commits a change that removes the member id. It is called on the leader.
	Remove func(ctx context.Context, id messages.ServerID, c messages.MembershipChange, done func(error))

	state   membershipState
	away    map[messages.ServerID]int64 // when each member became unreachable, in milliseconds
	checked int64                       // when away was last updated
	waitLog Calm

	pending  chan func(now int64) // delivers the result handler of the request in flight; nil if there is none
	deadline int64                // for that request
}

const (
	reconcileInterval = 250 * time.Millisecond
	// requestTimeout covers waiting for another change and then performing the requested one.
	requestTimeout = 2 * changeTimeout
)

// Start runs the reconciler as a supervised actor of the kind "reconciler" on the runtime's clock. A panic aborts only the current
// round.
func (r *Reconciler) Start(rt *engine.Runtime) (stop func()) {
	return feature.StartTask(rt, feature.TaskOptions{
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

// request starts a request by calling the start function. When the result arrives, that function must call finish with a handler that
// processes the result.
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

// lost measures how long each member has been unreachable, and returns the one to remove, or 0. The measurement restarts with each
// leader, and after the leader was suspended. A member that is syncing counts as reachable, however long that takes.
func (r *Reconciler) lost(s cluster.Status, now int64) messages.ServerID {
	before := r.away
	if now-r.checked >= suspendedMs {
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
					r.waitLog.Say(&r.Log, now, fmt.Sprintf("failed to remove server %d, which is unreachable (members.removeAfter): %v", id, err))
					return
				}
				delete(r.away, id) // it may be a member again in the next round
			})
		})
	})
}

// seek requests admission or promotion if this server needs it.
func (r *Reconciler) seek(ctx context.Context, s cluster.Status, now int64) {
	if m, member := s.Members.Member(s.ID); member {
		r.Line = m
	}
	r.state.grace = electionGrace(r.RemoveAfter)
	r.state.notePause(r.RemoveAfter, now)
	was := r.state.out
	role, ok := r.state.wants(s, r.Observer, now)
	if r.state.out && !was {
		r.Log.Warn().Msg("this server was demoted to observer; it will request promotion again at its next start")
	}
	if !ok || r.pending != nil {
		return
	}
	line := r.Line
	line.ID, line.Role = s.ID, role
	q := Request{Process: r.Process, ID: s.ID, Line: line.String(), Standing: Following, Removed: r.state.removed, Last: r.state.last}
	r.request(now, func(finish func(func(int64))) {
		r.Enter(ctx, q, func(a Answer) { finish(func(now int64) { r.entered(a, role, now) }) })
	})
}

func (r *Reconciler) entered(a Answer, role messages.MemberRole, now int64) {
	switch {
	case a.Problem == "":
		r.Log.Info().Str("role", role.String()).Msg("the leader granted this server's membership request")
	case a.Final && r.state.removed:
		r.state.out = true
		r.Log.Warn().Msg(a.Problem)
	case a.Final:
		r.state.out = true
		r.Log.Error().Msg("this server's membership request was rejected: " + a.Problem)
	default:
		r.waitLog.Say(&r.Log, now, "this server's membership request is waiting: "+a.Problem)
	}
}

// membershipState tracks a server's own membership, to distinguish an automatic removal during its absence from an operator's decision.
type membershipState struct {
	seen    int64         // time of the last check, in milliseconds
	served  bool          // it was a serving member at the last check, or has been a member without a leader for less than grace
	voted   bool          // it was a voter when it last served
	last    messages.Zxid // version of the last membership that included this server
	removed bool          // it was removed while serving; only the leader knows whether an earlier absence was the cause
	out     bool          // it was removed or demoted deliberately

	servedAt   int64 // time of the last check at which it was a serving member
	grace      int64 // see electionGrace
	staleUntil int64 // until this time, the status may date from before a pause of this process
}

// electionGrace returns for how many milliseconds a member without a leader still counts as present. A reconfiguration can cause an
// election, so a server may learn of its removal or demotion only after it has stopped serving. An automatic removal needs an absence
// of removeAfter, so it does not fall within this time.
func electionGrace(removeAfter time.Duration) int64 {
	if removeAfter <= 0 {
		return suspendedMs
	}
	return min(suspendedMs, removeAfter.Milliseconds()/2)
}

// suspendedMs is the gap between two checks after which a server assumes that it was suspended and may have missed changes.
const suspendedMs = 5000

// notePause detects a process pause that was long enough for the leader to remove this server automatically. In the first round after
// the pause, the status still shows the server as a serving member, so the removal would look like an operator's decision, which is
// final. The server cannot rely on the leader to correct that mistake, because a leader that restarts forgets which removals were
// automatic.
func (p *membershipState) notePause(removeAfter time.Duration, now int64) {
	if pause := now - p.seen; p.served && (pause >= suspendedMs || removeAfter > 0 && pause >= removeAfter.Milliseconds()) {
		p.staleUntil = now + suspendedMs
	}
}

// wants returns the role that the server should request now. ok is false if no request is needed.
func (p *membershipState) wants(s cluster.Status, observer bool, now int64) (role messages.MemberRole, ok bool) {
	m, member := s.Members.Member(s.ID)
	votes := member && m.Role == messages.Participant
	serves := s.State != messages.Looking && s.Phase == zab.PhaseBroadcast
	cutOff := s.LastEnd != nil && s.LastEnd.CutOff && s.LastEnd.LastUs/1000 >= p.seen
	there := p.served && !cutOff && now-p.seen < suspendedMs && now >= p.staleUntil
	p.out = p.out || there && member && p.voted && !votes
	p.removed = !member && (p.removed || there)
	if member {
		p.last = s.Members.Version
	}
	p.seen, p.served = now, member && (serves || there && now-p.servedAt < p.grace)
	if member && serves {
		p.servedAt, p.voted = now, votes
	}
	switch {
	case !serves || p.out || votes || member && observer:
		return 0, false
	case !member:
		return messages.Observer, true
	}
	return messages.Participant, true
}
