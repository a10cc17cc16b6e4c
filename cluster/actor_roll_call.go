package cluster

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// The peer decides whether an election may lead to a roll call (zab/leader_roll_call.go). If so, servers with new directories take part in
// it. Their votes only start the term, and the leader checks the rule again with their promises.

// attendance is the peer's knowledge of the other servers that take part in elections.
type attendance struct {
	credentials map[messages.ServerID]*messages.Credentials // from the last handshake that succeeded
	members     map[messages.ServerID]string                // the membership that each present server knows
	answering   bool                                        // the current search was started for a roll call
}

// serverPresent reports the membership that another server knows. The text is "" if that server is no longer present.
type serverPresent struct {
	id      messages.ServerID
	members string
}

// otherServer handles a report about another server's identity or presence.
func (a *peerActor) otherServer(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case serverMet:
		a.serverMet(ctx, m)
	case serverPresent:
		a.serverPresent(ctx, m)
	}
}

func (a *peerActor) serverPresent(ctx actor.Context, m serverPresent) {
	if a.identity.attendance.members[m.id] = m.members; m.members == "" {
		delete(a.identity.attendance.members, m.id)
	}
	a.joinEditedMembers(ctx, m.members)
	a.attendanceChanged(ctx)
}

// attendanceChanged updates the reason why this server waits, and restarts its search if its vote has to change.
func (a *peerActor) attendanceChanged(ctx actor.Context) {
	if a.status.State != messages.Looking || a.status.Candidacy == nil || !a.status.Candidacy.Abstains {
		return
	}
	a.publishIdentity()
	a.show()
	if a.callsRoll() != a.identity.attendance.answering {
		a.standingChanged(ctx)
	}
}

// roll returns the present voters. A server that lists other voters than this one is not among them, and is returned in differing.
func (a *peerActor) roll() (roll *roster.Roll, differing []messages.ServerID) {
	id, current := &a.identity, a.members.Current()
	rules, _ := a.members.Rules() // an invalid membership stops the server elsewhere, and without rules no roll call is needed
	roll = &roster.Roll{
		Roster: id.known, Members: current, Rules: rules, Present: map[messages.ServerID]*messages.Credentials{a.m.Self.ID: a.credentials()},
	}
	for _, voter := range roll.Voters() {
		text, present := id.attendance.members[voter]
		if !present {
			continue
		}
		// Addresses are not compared, because each server may have a wildcard in its own line.
		if theirs, err := messages.ParseMembership(text); err != nil || !slices.Equal(theirs.Voters(), current.Voters()) {
			differing = append(differing, voter)
			continue
		}
		roll.Present[voter] = id.attendance.credentials[voter]
	}
	return roll, differing
}

// callsRoll reports whether the next term must and may start with a roll call.
func (a *peerActor) callsRoll() bool {
	id := &a.identity
	if !id.known.Confirmed || a.follows() || a.barred() || id.outvoted || id.forked != "" {
		return false
	}
	roll, _ := a.roll()
	return slices.Contains(roll.Voters(), a.m.Self.ID) && len(roll.Absent()) == 0 && roll.Needed() && roll.Obstacle() == ""
}

// mayLeadRollCall reports whether this server's history counts in a roll call.
func (a *peerActor) mayLeadRollCall() bool {
	return a.m.Store.MayVote() && roster.HasHistory(a.credentials(), a.identity.known)
}

// answerRollCall lets a server that would abstain take part in an election for a roll call. Without a history that counts, it supports
// any other candidate.
func (a *peerActor) answerRollCall(start *election.Start) {
	start.RollCall = a.callsRoll()
	answering := start.Abstain && start.RollCall
	if a.identity.attendance.answering = answering; !answering {
		return
	}
	a.log.Warn().Msg("too few admitted data directories are left, but every voter is present: electing the server with the newest history")
	if start.Abstain = false; !a.mayLeadRollCall() {
		start.Vote.Epoch, start.Vote.Zxid = 0, 0
	}
}

// newDirectory returns the exclusion of a server whose directory is not admitted, with the reason why it waits.
func (a *peerActor) newDirectory() *Exclusion {
	e := &Exclusion{Kind: ExcludedNewDirectory}
	isNew := fmt.Sprintf("the data directory of server %d is new to ensemble %v", a.m.Self.ID, a.identity.known.Ensemble)
	roll, differing := a.roll()
	absent := roll.Absent()
	switch {
	case a.status.State != messages.Looking || !roll.Needed() || len(absent) == 0 && roll.Obstacle() == "":
		e.Reason = isNew + "; the server votes once it has synchronized with a leader and the other members have admitted the directory"
	case len(differing) > 0:
		e.Reason = fmt.Sprintf("%s, and the voters differ in the membership of %s: give all members the same server.N lines and restart them",
			isNew, roster.Servers(differing))
	case len(absent) > 0:
		e.Reason = fmt.Sprintf("%s and cannot be admitted without %s, which may have newer data and must be started and connected. If that "+
			"is permanently impossible, run troupe recover", isNew, roster.Servers(absent))
	default:
		e.Command = "troupe recover"
		e.Reason = fmt.Sprintf("%s: %s. Start those servers with their former data directories or, if those are permanently lost, run %s to "+
			"continue with the newest remaining data", isNew, roll.Obstacle(), e.Command)
	}
	return e
}

// indispensable reports whether no transaction can be committed without this server under the memberships that it knows.
func (a *peerActor) indispensable() bool {
	rules, _ := a.members.Rules()
	others := func(id messages.ServerID) bool { return id != a.m.Self.ID }
	return len(rules) > 0 && !slices.ContainsFunc(rules, func(rule quorum.Rule) bool { return rule.Quorum(others) })
}

// noteIndispensable records a change of the result of indispensable after a reconfiguration.
func (a *peerActor) noteIndispensable() {
	next := a.identity.Identity
	if next.Indispensable = a.status.State != messages.Looking && a.indispensable(); next.Indispensable == a.identity.Indispensable {
		return
	}
	if err := a.storeIdentity(next); err != nil {
		a.identityNotStored(err)
	}
}

// distinguishCopy gives a directory a new id if it comes from another member, but has the id that is admitted for this server. That happens
// after a roll call has admitted several copies of one directory. The directory lacks what this server has acknowledged, so it must be new.
func (a *peerActor) distinguishCopy(id persistence.Identity) persistence.Identity {
	e, _ := roster.Entry(id.Roster, a.m.Self.ID)
	if id.AdmittedAs == 0 || id.AdmittedAs == a.m.Self.ID || e.Directory != id.Directory || !e.Admitted {
		return id
	}
	var b [8]byte
	if _, err := io.ReadFull(a.m.rt.Random, b[:]); err != nil {
		a.m.Failed(fmt.Errorf("generate a directory id: %w", err))
		return id
	}
	change := binary.BigEndian.Uint64(b[:])&^1 | 2 // the id stays odd, so it is never 0
	id.Renewal, id.Directory = id.Renewal^change, id.Directory^messages.DirectoryID(change)
	id.AdmittedAs, id.Trusted, id.Indispensable = 0, false, false
	if err := a.m.Store.SetIdentity(id); err != nil {
		a.identityNotStored(err)
	}
	return id
}
