package recovery

import (
	"cmp"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
)

// describe fills in the report's list of servers.
func (d *decision) describe() {
	for _, m := range d.members.Members {
		r := d.row(m.ID)
		r.Role, r.Client = m.Role.String(), m.AnyClient()
		d.report.Servers = append(d.report.Servers, r)
	}
	for i := range d.states {
		s := &d.states[i]
		if !d.isMember(s) && s == d.state(s.ID) && s.reportsData() {
			r := d.row(s.ID)
			r.Role = formerRole
			d.report.Servers = append(d.report.Servers, r)
		}
		d.report.Leader = cmp.Or(d.report.Leader, s.Leader)
	}
}

func (d *decision) row(id messages.ServerID) Server {
	s, r := d.state(id), Server{ID: id, State: Lost}
	switch {
	case s == nil:
	case s.queryErr != nil:
		r.Error = s.queryErr.Error()
	case s.unseen, s.partial:
		r.State, r.Error = s.State, s.cause
	default:
		r.State, r.CurrentEpoch, r.AcceptedEpoch, r.LastZxid = s.State, s.Current, s.Accepted, s.Last.String()
		r.DataLost = d.empty(s) || s.incomplete()
		r.LastTime, r.Excluded, r.Serving = timeOf(s.LastMs), s.Excluded, s.Leader != 0 && !s.Syncing
		if r.Excluded == "" && d.best != nil && s != d.best && d.keepsStandalone(s) {
			r.Excluded = cluster.ExcludedStandaloneData
		}
		if s.Mark != nil {
			r.Recovery = s.Mark.Epoch
		}
		if s.class == classForeign && s.Leader == 0 {
			r.State = Foreign
		}
	}
	if r.State == Lost {
		r.LastHeard = d.lastSeen(id)
	}
	return r
}

func timeOf(ms int64) *time.Time {
	if ms == 0 {
		return nil
	}
	t := time.UnixMilli(ms).UTC()
	return &t
}

// lastSeen returns when any other server last had a connection to a lost server.
func (d *decision) lastSeen(id messages.ServerID) *time.Time {
	var last int64
	for i := range d.states {
		if c, ok := d.states[i].Contacts[id]; ok && !c.Up {
			last = max(last, c.AtMs)
		}
	}
	return timeOf(last)
}
