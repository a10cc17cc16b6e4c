package join

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/feature"
)

// Relocator completes the moves that began without a leader; see Move. A member whose new address is not committed announces it to the
// others. Each of them queries that address, which proves that the member is reachable and has the join token, and then dials the member
// there. The leader commits the new addresses in one reconfiguration, so members can even exchange their addresses.
type Relocator struct {
	Host     *Host
	Identity func() persistence.Identity
	Linked   func(messages.ServerID) bool // reports whether the election link to a member is up
	Peer     func(cluster.MemberMoved)    // sends the message to this server's quorum peer

	mu        sync.Mutex
	announced map[messages.ServerID]string // the election addresses to query
	waitLog   Calm
}

// Start runs the relocator as a supervised actor of the kind "relocator". It sends nothing unless a member has moved.
func (r *Relocator) Start(rt *engine.Runtime) (stop func()) {
	return feature.StartTask(rt, feature.TaskOptions{
		Name: "relocator", Interval: reconcileInterval, Run: func(ctx context.Context) { r.step(ctx, engine.MonoMs(rt.Clock)) },
	}).Stop
}

func (r *Relocator) presence(s cluster.Status) Presence {
	id, p := r.Identity(), PresenceOf(r.Host.Process, s, r.Host.Open)
	p.Place = &place{Started: true, Directory: id.Directory, Entries: id.Roster.Entries, Peers: electionAddresses(s.Moved)}
	for _, m := range s.Moved {
		if m.ID == s.ID {
			p.Place.Line = m.String()
		}
	}
	for _, m := range s.Members.Members {
		if r.Linked(m.ID) {
			p.Place.Linked = append(p.Place.Linked, int(m.ID))
		}
	}
	return p
}

// asked records the address that a running member announces, and returns the response to its query.
func (r *Relocator) asked(by Presence) Presence {
	if line, ok := movedLine(by); ok && by.Place.Started {
		r.mu.Lock()
		if r.announced == nil {
			r.announced = map[messages.ServerID]string{}
		}
		r.announced[line.ID] = electionAddress(line)
		r.mu.Unlock()
	}
	return r.presence(r.Host.Status())
}

// targets returns the addresses to query in the next round.
func (r *Relocator) targets(s cluster.Status) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := slices.Collect(maps.Values(r.announced))
	clear(r.announced)
	pending := slices.ContainsFunc(s.Moved, func(m messages.Member) bool { return m.ID == s.ID })
	for _, m := range s.Members.Members {
		i := slices.IndexFunc(s.Moved, func(o messages.Member) bool { return o.ID == m.ID })
		if i >= 0 {
			m = s.Moved[i]
		}
		if m.ID != s.ID && len(m.Addresses) > 0 && (pending || i >= 0) {
			all = append(all, electionAddress(m))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func (r *Relocator) step(ctx context.Context, now int64) {
	h, s := r.Host, r.Host.Status()
	targets := r.targets(s)
	if len(targets) == 0 && len(s.Moved) == 0 {
		return
	}
	round, own := make([]Sighting, len(targets)), r.presence(s)
	look := func(address string) (Presence, error) {
		ctx, cancel := context.WithTimeout(ctx, queryTimeout)
		defer cancel()
		return Look(ctx, h.Calls, address)
	}
	var all sync.WaitGroup
	for i, address := range targets {
		all.Go(func() {
			if seen := exchange(ctx, h.Calls, token(h.Token), own, address); !stillRuns(s, seen.Presence, look) {
				round[i] = seen
			}
		})
	}
	all.Wait()
	s = h.Status()
	dial, commit := relocations(s, r.Identity().Roster, round)
	for _, line := range dial {
		r.Peer(cluster.MemberMoved{Line: line})
	}
	if len(commit) == 0 || !leads(s) {
		return
	}
	release, err := h.wait(ctx)
	if err == nil {
		defer release()
		err = h.change(ctx, readdress(commit, s.Members.Version), "members have moved to new addresses")
	}
	if err != nil {
		r.waitLog.Say(&h.Log, now, "the new addresses of members are not stored yet: "+err.Error())
	}
}

// readdress returns the change that replaces the lines of members. Each of them leaves and joins in the same change, because a joining
// line is rejected while another member still has its address. The ids and roles in the resulting membership are unchanged.
func readdress(lines []messages.Member, version messages.Zxid) messages.MembershipChange {
	var leaving, joining []string
	for _, line := range lines {
		leaving = append(leaving, fmt.Sprint(line.ID))
		joining = append(joining, fmt.Sprintf("server.%d=%s", line.ID, line))
	}
	return messages.MembershipChange{Leaving: strings.Join(leaving, ","), Joining: strings.Join(joining, ","), Expected: int64(version)}
}

// stillRuns reports whether a server claims to be a member that has moved, although another process follows this server's leader as that
// member at the stored address. Any server may announce a move, so the rule for requests to join applies: a running member keeps its place.
func stillRuns(s cluster.Status, mover Presence, look func(address string) (Presence, error)) bool {
	line, moved := movedLine(mover)
	stored, member := s.Members.Member(mover.ID)
	if !moved || !member || s.Leader == 0 || len(stored.Addresses) == 0 || slices.Equal(line.Addresses, stored.Addresses) {
		return false
	}
	p, err := look(electionAddress(stored))
	return err == nil && p.ID == mover.ID && p.Process != mover.Process && p.Leader == s.Leader && p.Ensemble == s.Ensemble && !p.Excluded
}

// relocations returns the lines at which this server should dial other members, and the lines that a leader should commit.
//
// While there is a leader, only the data directory that the roster lists can move a member. A copy that has started elsewhere has another
// directory id.
func relocations(s cluster.Status, roster messages.Roster, round []Sighting) (dial, commit []messages.Member) {
	changed := map[messages.ServerID]messages.Member{}
	for _, own := range s.Moved {
		if own.ID == s.ID {
			changed[own.ID] = own
		}
	}
	for _, seen := range round {
		p := seen.Presence
		line, ok := movedLine(p)
		if !ok || !p.Place.Started || p.ID == s.ID || s.Ensemble != 0 && p.Ensemble != 0 && p.Ensemble != s.Ensemble {
			continue
		}
		listed := entryOf(roster.Entries, p.ID).Directory == p.Place.Directory
		if listed {
			changed[p.ID] = line
		}
		if listed || s.State == messages.Looking || s.Phase != zab.PhaseBroadcast {
			dial = append(dial, line)
		}
	}
	for _, stored := range s.Members.Members {
		line, moved := changed[stored.ID]
		if line.Role = stored.Role; moved && !line.Equal(stored) {
			commit = append(commit, line)
		}
	}
	return dial, commit
}
