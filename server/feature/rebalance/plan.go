package rebalance

import "github.com/troupekeeper/troupe/messages"

// The spread is even within evenPercent of the mean. A plan aims at aimPercent, so that the next few clients do not undo its result.
const evenPercent, aimPercent = 10, 5

// Load is the number of a member's clients, now and after the planned moves.
type Load struct {
	Member  messages.ServerID `json:"member"`
	Clients int               `json:"clients"`
	Planned int               `json:"planned"`
	movable []conn
}

// Plan is the response of both routes.
type Plan struct {
	Members []*Load        `json:"members"`
	Even    bool           `json:"even"`
	Moves   int            `json:"moves"`
	Skipped map[string]int `json:"skipped"` // by conn.Skip
	// Unmatched lists the users to skip that no client is known to have.
	Unmatched []string `json:"unmatched,omitempty"`

	// These fields are the results of a POST. The others describe the state before it.
	Moved    int      `json:"moved"`             // clients that have reconnected to a member that needs them
	Returned int      `json:"returned"`          // clients that have reconnected to another member, or to the same one
	Missing  []string `json:"missing,omitempty"` // sessions that have not reconnected
}

// choose completes the plan with moves from the fullest member to the emptiest one. It returns the connections to close, and the members
// that need more clients.
func (p *Plan) choose() (moves []conn, receivers []messages.ServerID) {
	total := 0
	for _, l := range p.Members {
		l.Planned = l.Clients
		total += l.Clients
	}
	p.Even = p.within(evenPercent, total)
	for !p.within(aimPercent, total) {
		from := &Load{}
		to := p.Members[0]
		for _, l := range p.Members {
			if len(l.movable) > 0 && l.Planned > from.Planned {
				from = l
			}
			if l.Planned < to.Planned {
				to = l
			}
		}
		if from.Planned*len(p.Members) <= total || from.Planned-to.Planned < 2 {
			break
		}
		moves = append(moves, from.movable[0])
		from.movable = from.movable[1:]
		if to.Planned == to.Clients {
			receivers = append(receivers, to.Member)
		}
		from.Planned--
		to.Planned++
	}
	p.Moves = len(moves)
	return moves, receivers
}

// within reports whether each planned number differs from the mean by at most a percentage, or by less than one client.
func (p *Plan) within(percent, total int) bool {
	n := len(p.Members)
	for _, l := range p.Members {
		if d := max(l.Planned*n-total, total-l.Planned*n); d >= n && d*100 > percent*total {
			return false
		}
	}
	return true
}
