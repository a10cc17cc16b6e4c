package recovery

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Recheck returns the reason why a recovery order must not run now, or "" if it may run. The states must include the state of the
// server that holds the order, with the Asked field set. The temporary result is true if some server is changing roles or cannot load
// its files, so that a later check may pass. Recheck is a pure function.
func Recheck(order *persistence.RecoveryOrder, states []State) (obstacle string, temporary bool) {
	d, err := compare(states)
	if err != nil {
		return err.Error(), false
	}
	d.rechecked, d.acceptedLoss = order, order.AcceptedLoss
	return d.firstObstacle(rechecking)
}

// superseded describes a server whose data should be used instead of this server's, or returns "" if there is none. If two servers have
// equal data and each holds a recovery order, the order with the higher epoch wins.
func (d *decision) superseded() string {
	order := d.rechecked
	ordered := &State{Current: order.Mark.LastEpoch, Last: order.Mark.LastZxid}
	if own := d.state(messages.ServerID(order.Mark.Server)); own != nil && own.Last == ordered.Last {
		ordered.Standalone, ordered.Abstains = own.Standalone, own.incomplete()
	}
	for i := range d.states {
		s := &d.states[i]
		if !survives(s) || !intact(s) || int(s.ID) == order.Mark.Server {
			continue
		}
		switch newer := d.rank(s, ordered); {
		case newer > 0:
			return fmt.Sprintf("Server %d has newer data (%v of epoch %d): run troupe recover again", s.ID, s.Last, s.Current)
		case newer == 0 && s.Ordered > order.Mark.Epoch:
			return fmt.Sprintf("Server %d has the same data and its own recovery order", s.ID)
		}
	}
	return ""
}

// Confirm merges the result of a Survey from another machine into a survivor's report. The recovery becomes impossible if that machine
// reaches a leader, or a member with data that the survivor cannot reach.
func (r *Report) Confirm(seen []State) {
	if !r.Possible {
		return
	}
	states := []State{{Members: r.membership().String(), Ensemble: r.Ensemble, Last: 1, Asked: true, unseen: true}}
	for _, row := range r.Servers {
		if row.State == Running || row.Stays {
			states = append(states, Unseen(row.ID))
		}
	}
	var cutOff *State
	ensemble := decision{report: Report{Ensemble: r.Ensemble}}
	for _, s := range seen {
		row := slices.IndexFunc(r.Servers, func(x Server) bool { return x.ID == s.ID && (x.State == Lost || x.State == Running) })
		if row >= 0 && s.queryErr == nil {
			r.Servers[row].State, r.Servers[row].LastHeard = Running, nil
			if (!s.Abstains || s.Last != 0 || s.Excluded == cluster.ExcludedDamaged) && !ensemble.otherEnsemble(&s) && cutOff == nil {
				s.cause = cmp.Or(r.Servers[row].Error, s.cause)
				cutOff = &s
			}
		}
		if row >= 0 || s.hasLeader() || s.ID == 0 { // for the other servers, the survivor has better information
			states = append(states, s)
		}
	}
	d, err := compare(states)
	if err != nil {
		r.Possible, r.Obstacle = false, err.Error()
		return
	}
	d.cutOff = cutOff
	if r.Obstacle, _ = d.firstObstacle(confirming); r.Obstacle == "" {
		return
	}
	r.Leader = d.report.Leader
	r.Possible, r.DataOf, r.Epoch, r.Missing = false, 0, 0, ""
	for i := range r.Servers {
		row := &r.Servers[i]
		if s := d.state(row.ID); s != nil && s.hasLeader() {
			row.State = s.State
		}
		row.Stays, row.Rejoins, row.Fenced = false, false, false
	}
}

// membership returns the members, or none if the report has no valid membership.
func (r *Report) membership() messages.Membership {
	m, _ := messages.ParseMembership(r.Members)
	return m
}

// Pending compares this report with the outcome that an earlier report announced, and describes what has not happened yet. It returns
// "" once one of the remaining servers is the leader with the recovered history and the others, including those that rejoin,
// are members and in sync with it.
func (r *Report) Pending(announced *Report) string {
	leads := false
	for _, was := range announced.Servers {
		if !was.Stays && (!was.Rejoins || was.State == Stopped) {
			continue
		}
		i := slices.IndexFunc(r.Servers, func(now Server) bool { return now.ID == was.ID })
		if i < 0 || r.Servers[i].Role == formerRole {
			return fmt.Sprintf("server %d is not a member", was.ID)
		}
		now := r.Servers[i]
		if !now.Serving || (now.Recovery != 0 && now.Recovery != announced.Epoch) {
			return fmt.Sprintf("server %d is not serving the recovered data (%s)", was.ID, now.State)
		}
		leads = leads || now.State == leader
	}
	if !leads || r.membership().Version.Epoch() < announced.Epoch {
		return "none of the remaining servers is the leader of the recovered ensemble"
	}
	return ""
}
