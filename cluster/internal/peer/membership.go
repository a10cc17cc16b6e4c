package peer

import (
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// membership keeps this server's view of the members on disk, and makes the election, the ports and the files follow it.
type membership struct {
	MembershipView
	m *Machine

	damage      error // why the stored membership cannot be read, or nil; the file is not overwritten until it is repaired
	bound       bool  // the directory has or needs the file; see membership_start.go
	missing     bool  // no membership was stored at the start, and the history has not been compared with that yet
	unchecked   bool  // the history has not been compared with the file yet
	unsaved     bool  // the file is missing or behind the view
	unannounced bool  // the view has changed, and the election has not been notified yet
}

// store makes the view durable if the directory is bound, and then calls done. It may wait.
func (ms *membership) store(done func(error)) {
	if !ms.bound || ms.damage != nil || ms.m.config.Alone {
		done(nil)
		return
	}
	ms.m.onDisk(WriteMembership{ms.Kept()}, func(outcome Done) {
		ms.unsaved = outcome.Err != nil
		done(outcome.Err)
	})
}

// tryStore is like store, but only logs a failure. It may wait.
func (ms *membership) tryStore() { ms.store(ms.logFailure) }

// logFailure logs an error of a write, unless it is nil.
func (ms *membership) logFailure(err error) {
	if err != nil {
		ms.m.log(Error, "failed to persist the membership", "error", err)
	}
}

// storeForRole stores a view that the role's actor is about to acknowledge. If that fails, the role ends. It may wait.
func (ms *membership) storeForRole(next func()) {
	ms.bound = true
	ms.store(func(err error) {
		if err != nil {
			ms.m.leave(failure(err))
			return
		}
		next()
	})
}

// updateFiles runs a task on the configuration files, and calls next if it succeeds. A failure affects only the files. It may wait.
func (ms *membership) updateFiles(task Task, next func()) {
	m := ms.m
	if !m.config.HasFiles || !m.config.Reconfig {
		return
	}
	m.onDisk(task, func(outcome Done) {
		if outcome.Err != nil {
			m.log(Warn, "failed to update the configuration files with the new membership; the data directory is up to date", "error", outcome.Err)
			return
		}
		next()
	})
}

// inHistory returns the membership in the history, as text.
func (ms *membership) inHistory() string {
	if n, ok := ms.m.data.Tree.LookupString(messages.ConfigPath); ok {
		return string(n.Data())
	}
	return ""
}

// compareWithLog makes a proposed membership count if and only if the log has its transaction. It may wait.
func (ms *membership) compareWithLog() {
	if ms.Recovered(ms.inHistory()) {
		ms.unannounced = true
		ms.m.log(Info, "discarding a proposed reconfiguration that is not in this server's history")
		ms.updateFiles(WithdrawFromFiles{}, func() {})
	}
	ms.m.then(func() {
		if ms.countHeard() || (ms.unsaved && ms.bound && !ms.m.following.active()) {
			ms.unannounced = true
			ms.tryStore()
		}
	})
}

// announce reports to the election whose votes count, and updates the ports. It returns false if the membership is invalid.
func (ms *membership) announce() bool {
	rules, err := ms.Rules()
	if err != nil {
		ms.m.emit(Fail{Err: err})
		return false
	}
	message := election.SetMembers{Rules: rules, Version: ms.Current().Version, Text: ms.Current().String(), Proposal: ms.proposal()}
	for _, id := range ms.Others() {
		if ms.mayDial(id) {
			message.Others = append(message.Others, ms.address(id, ElectionPort))
		}
	}
	ms.m.send(Election, message)
	ms.resolveNames()
	ms.updatePorts()
	return true
}

func (ms *membership) announceChanges() {
	if ms.unannounced {
		ms.unannounced = false
		ms.announce()
	}
}

// proposal returns what this server knows of a membership that may be in effect elsewhere.
func (ms *membership) proposal() (known election.KnownProposal) {
	if proposed := ms.Proposed(); proposed.Version != 0 {
		known.Acknowledged = proposed.String()
	}
	if heard := ms.Heard(); heard.Version != 0 {
		if rule, err := quorum.RuleOf(heard); err == nil {
			known.Rule, known.Heard = rule, heard.String()
		}
	}
	return known
}

// learnerState returns this server's state when it does not lead. To ZooKeeper's leader it is an observer.
func (ms *membership) learnerState() messages.ServerState {
	if ms.m.following.active() || ms.IsObserver() {
		return messages.Observing
	}
	return messages.Following
}

// saveProposed stores a change that the leader has proposed, before it may be logged and acknowledged. It may wait.
func (ms *membership) saveProposed(e *zab.SaveMembers) {
	ms.Propose(e.Members)
	ms.storeForRole(func() {
		ms.m.log(Info, "reconfiguration proposed", "members", e.Members.String())
		ms.announce()
		ms.m.send(RoleActor, &zab.MembersSaved{Version: e.Members.Version})
		ms.updateFiles(ProposeInFiles{e.Members}, func() {})
	})
}

// adopt stores what the leader knows, before the learner promises to follow it. A change that is not in the leader's history will never be
// committed, so it is forgotten. It may wait.
func (ms *membership) adopt(e *zab.AdoptMembers) {
	changed := ms.Commit(e.Current)
	ms.compareList()
	if e.Proposed.Version > ms.Current().Version {
		ms.Propose(e.Proposed)
	} else {
		ms.Propose(messages.Membership{})
	}
	ms.unannounced = true // if the write fails, the next election must still use the new members
	ms.storeForRole(func() {
		ms.announceChanges()
		ms.m.send(RoleActor, &zab.MembersSaved{})
	})
	if changed {
		ms.m.then(ms.activate)
	}
}

// leaderFound applies the membership that an established leader's history has committed. It may wait.
func (ms *membership) leaderFound(committed messages.Membership) {
	if ms.LeaderFound() {
		ms.unannounced = true
	}
	ms.apply(committed)
}

// apply puts a committed membership into effect, and reports whether it is new. A failure to store it ends nothing: after a restart, this
// server treats the change as proposed. It may wait.
func (ms *membership) apply(members messages.Membership) bool {
	m := ms.m
	if members.Version == 0 || !ms.Commit(members) {
		return false
	}
	ms.compareList()
	m.log(Info, "ensemble membership changed", "members", ms.Current().String())
	m.then(ms.tryStore, m.identity.noteIndispensable, func() { ms.announce() }, ms.activate, m.attendance.changed)
	return true
}

// activate makes the status and the configuration files show the current membership. It may wait.
func (ms *membership) activate() {
	current := ms.Current()
	ms.m.status.show()
	if len(current.Members) == 1 && ms.m.config.StandaloneEnabled {
		return // with such files the server would start standalone next time, and no other server could join it
	}
	if len(ms.list.Members) > 0 {
		return // the files have a request that is not in effect yet
	}
	ms.updateFiles(ActivateInFiles{current}, func() {
		ms.Configured(current)
		ms.m.status.show()
		ms.tryStore()
	})
}

// parseMembers parses a membership that another server has sent, and checks that it has a quorum rule.
func parseMembers(text string) (messages.Membership, error) {
	members, err := messages.ParseMembership(text)
	if err == nil {
		_, err = quorum.RuleOf(members)
	}
	return members, err
}

// newerElsewhere adopts a membership that another server knows. A server that has a leader learns of it from that leader. It may wait.
func (ms *membership) newerElsewhere(e election.NewerMembers) {
	members, err := parseMembers(e.Members)
	if err == nil && members.Version != e.Version {
		err = fmt.Errorf("the membership has version %x, expected %x", uint64(members.Version), uint64(e.Version))
	}
	if err != nil {
		ms.m.log(Error, "received an invalid membership from another server", "error", err, "server", e.From)
		return
	}
	if ms.m.status.State == messages.Looking {
		ms.apply(members)
	}
}

// proposedElsewhere notes a membership that another server has acknowledged, because an election may need its members. It may wait.
func (ms *membership) proposedElsewhere(e election.ProposedElsewhere) {
	m := ms.m
	members, err := parseMembers(e.Members)
	if err != nil {
		m.log(Error, "received an invalid proposed membership from another server", "error", err, "server", e.From)
		return
	}
	if m.status.State != messages.Looking || !ms.Hear(members) {
		return
	}
	m.log(Info, "another server has acknowledged a proposed membership", "server", e.From, "members", e.Members)
	if ms.Proposed().Version == members.Version { // it counts here too
		ms.tryStore()
	}
	m.then(func() { ms.announce() }, m.attendance.changed)
}

// ensemble returns what prep must know of the members. It is empty for a server that appears standalone.
func (ms *membership) ensemble() stage.Ensemble {
	if ms.m.config.Alone {
		return stage.Ensemble{}
	}
	lacks := roster.Features(ms.m.identity.Features).Lack(ms.Current(), messages.FeatureMemberLists)
	return stage.Ensemble{Members: ms.Current(), Quorum: isQuorum, LacksLists: lacks}
}

// isQuorum reports whether servers are a quorum of a membership.
func isQuorum(members messages.Membership, servers []messages.ServerID) (bool, error) {
	rule, err := quorum.RuleOf(members)
	if err != nil {
		return false, err
	}
	return rule.Quorum(func(id messages.ServerID) bool { return slices.Contains(servers, id) }), nil
}

// roleCheckDue is the timer event that ends a role that a reconfiguration has taken from this server.
type roleCheckDue struct{ generation int }

// roleCheckDelay is how long such a role continues, so that pending replies reach their clients.
const roleCheckDelay = 25 * time.Millisecond

const reasonOtherRole = "this server's role in the membership has changed"

// membersCommitted puts a change into effect. A leader that has lost its role ends its term by itself. It may wait.
func (r *role) membersCommitted(members messages.Membership) {
	belonged := r.members.IsMember()
	if !r.members.apply(members) || r.status.leads() {
		return
	}
	r.then(func() {
		r.removed = belonged && !r.members.IsMember()
		if r.removed || r.status.State != r.members.learnerState() {
			r.after(roleCheckDelay, roleCheckDue{r.generation})
		}
	})
}

// checkRole ends the role, unless a later change has restored it.
func (r *role) checkRole() {
	switch {
	case r.status.State != r.members.learnerState():
		r.leave(because(reasonOtherRole))
	case r.removed && !r.members.IsMember():
		r.leave(because("this server is no longer a member"))
	}
}
