package recovery

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/recovery/recoverystep"
)

// Check judges a survey, whose first state is this server's own. It is a pure function, and is exported only for the simulation.
func Check(request recoverystep.Request, states []State, nowMs int64) (r Report, v recoverystep.Verdict) {
	v.Starting = slices.ContainsFunc(states, func(s State) bool { return s.State == Running })
	v.Order = request.Order
	if request.Order == nil {
		r, v.Order = DecideAccepting(states, nowMs, request.AcceptedLoss)
	} else {
		r.Obstacle, v.Temporary = Recheck(request.Order, states)
	}
	d, err := compare(states)
	if r.Obstacle != "" || err != nil {
		v.Obstacle = fmt.Errorf("%w: %s", ErrImpossible, r.Obstacle)
		return r, v
	}
	member := func(s *State) recoverystep.Member {
		return recoverystep.Member{ID: s.ID, Address: s.at.Election, Self: s.ID == states[0].ID}
	}
	v.Chosen = member(&states[0])
	if request.Order == nil {
		v.Chosen = member(d.best)
		if request.Agreed != r.Fingerprint() {
			v.Obstacle = ErrChanged
		}
	}
	for i := range d.states {
		if s := &d.states[i]; d.needsFence(s, v.Chosen.ID) {
			v.Doubters = append(v.Doubters, member(s))
		}
	}
	return r, v
}

// needsFence reports whether a member would regain its vote if its files returned. The state may be nil.
func (d *decision) needsFence(s *State, chosen messages.ServerID) bool {
	return s != nil && s.Doubt != nil && s.Doubt.Reason != "" && s.ID != chosen && d.isMember(s) && !d.otherEnsemble(s)
}

// fencedPrefix precedes the ids of fenced members in a fingerprint.
const fencedPrefix = "-fence"

// Fingerprint identifies what the operator confirms: whose data is used, which servers stay, their last zxids, and which are fenced.
func (r *Report) Fingerprint() string {
	text := fmt.Sprintf("%d", r.DataOf)
	for _, s := range r.Servers {
		if s.Stays {
			text += fmt.Sprintf("-%d:%s", s.ID, s.LastZxid)
		}
	}
	for _, s := range r.Servers {
		if s.Fenced { // if it stopped responding, it would count as lost and keep its vote
			text += fmt.Sprintf("%s%d", fencedPrefix, s.ID)
		}
	}
	return text
}
