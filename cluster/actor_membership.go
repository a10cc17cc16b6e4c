package cluster

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// What the peer does about the members of the ensemble: it keeps them on disk, lets the election, the ports and the board
// follow them, and ends a role that this server no longer has.

type (
	// leaveRole ends a role that this server has lost with a change of members, a moment later.
	leaveRole struct{ generation int }
	// retryListening is the time to try again to open a port.
	retryListening struct{}
)

// leavePause is how long a role goes on that this server has lost with a change of members, so that its clients get the
// answers that are under way.
const leavePause = 25 * time.Millisecond

// loadMembers finds out who belongs to the ensemble.
func (a *peerActor) loadMembers() error {
	configured := a.m.Membership
	own, _ := configured.Member(a.m.Self.ID)
	a.clientsAt = own.Client()
	stored, found, err := a.m.Store.Membership()
	if !a.keepsMembers(stored.Current) {
		a.members, _ = NewMembershipView(a.m.Self.ID, configured, persistence.Memberships{}, false)
		return nil
	}
	if err != nil {
		return err
	}
	var edited bool
	if a.members, edited = NewMembershipView(a.m.Self.ID, configured, stored, found); a.m.SeekVote {
		a.members.SeekVote()
	}
	if edited && !a.m.Reconfig {
		a.members.kept.Current.Version = stored.Current.Version // an older one would give way to that of the others
	}
	switch current := a.members.Current(); {
	case edited:
		a.log.Warn().Str("configured", configured.String()).Str("kept", stored.Current.String()).
			Msg("the membership in the configuration file was edited manually; using it instead of the stored membership")
	case !current.Equal(configured):
		a.log.Info().Str("members", current.String()).Msg("the membership has changed since this server was configured")
	}
	return nil
}

// recoverMembers looks whether a proposed change is in the log.
func (a *peerActor) recoverMembers(t *tree.Tree) {
	text := ""
	if n, ok := t.LookupString(messages.ConfigPath); ok {
		text = string(n.Data())
	}
	if a.members.Recovered(text) {
		a.membersUnsent = true
		a.log.Info().Msg("discarding a proposed reconfiguration that is not in this server's history")
		a.updateFiles(MembershipFiles.Withdraw)
	}
	if a.members.countHeard() {
		a.membersUnsent = true
		if err := a.keep(); err != nil {
			a.log.Error().Err(err).Msg("failed to persist the membership")
		}
	}
}

// tellMembers tells the election whose votes count, and lets the ports follow. False: nothing can be decided with these members.
func (a *peerActor) tellMembers(ctx actor.Context) bool {
	rules, err := a.members.Rules()
	if err != nil {
		a.m.Failed(err)
		return false
	}
	var others []link.Destination
	for _, id := range a.members.Others() {
		others = append(others, a.address(id, func(at messages.MemberAddress) int { return at.ElectionPort }))
	}
	current := a.members.Current()
	ctx.Send(a.election, election.SetMembers{
		Rules: rules, Version: current.Version, Text: current.String(), Others: others, Proposal: a.proposal(),
	})
	a.resolveNames(ctx)
	a.updateListeners(ctx)
	return true
}

// proposal is what this server knows of members that may be in effect somewhere.
func (a *peerActor) proposal() (b election.KnownProposal) {
	if p := a.members.Proposed(); p.Version != 0 {
		b.Acknowledged = p.String()
	}
	if h := a.members.Heard(); h.Version != 0 {
		if rule, err := quorum.RuleOf(h); err == nil {
			b.Rule, b.Heard = rule, h.String()
		}
	}
	return b
}

// hostPorts are a member's addresses for one purpose, each host:port.
func hostPorts(addresses []messages.MemberAddress, port func(messages.MemberAddress) int) (all []string) {
	for _, at := range addresses {
		all = append(all, net.JoinHostPort(at.Host, strconv.Itoa(port(at))))
	}
	return all
}

// address is where a server can be found by what is known of the members.
func (a *peerActor) address(id messages.ServerID, port func(messages.MemberAddress) int) (at link.Destination) {
	add := func(addresses ...messages.MemberAddress) {
		switch address := link.JoinAddresses(hostPorts(addresses, port)); {
		case at.Address == "":
			at.Address = address
		case address != at.Address && !slices.Contains(at.Also, address):
			at.Also = append(at.Also, address)
		}
	}
	for _, line := range a.members.Entries(id) {
		add(line.Addresses...)
	}
	if at.Address != "" {
		for _, place := range a.members.Former(id) {
			add(place)
		}
	}
	at.ID = id
	return at
}

// leaderAt is where a leader's learners connect to.
func (a *peerActor) leaderAt(leader messages.ServerID) (link.Destination, error) {
	port := func(at messages.MemberAddress) int { return at.QuorumPort }
	at := a.address(leader, port)
	if at.Address == "" && a.unlisted.ID == leader {
		at.Address = link.JoinAddresses(hostPorts(a.unlisted.Addresses, port))
		a.log.Warn().Uint8("leader", uint8(leader)).Str("address", at.Address).Msg("the leader is listed in its own configuration but not in " +
			"this server's; compare the server lines on all members")
	}
	if at.Address == "" {
		return at, fmt.Errorf("the elected leader, server %d, is not in the membership that this server knows", leader)
	}
	return at, nil
}

// learnerState is what this server is when it doesn't lead. Of a ZooKeeper it is an observer.
func (a *peerActor) learnerState() messages.ServerState {
	if a.follows() || a.members.IsObserver() {
		return messages.Observing
	}
	return messages.Following
}

// saveMembers keeps a change that the leader has proposed. What can't be kept can't be acknowledged.
func (r *role) saveMembers(ctx actor.Context, m *zab.SaveMembers, leave leaveFunc) {
	r.members.Propose(m.Members)
	if err := r.keep(); err != nil {
		leave(ctx, err.Error(), true)
		return
	}
	r.log.Info().Str("members", m.Members.String()).Msg("reconfiguration proposed")
	r.tellMembers(ctx)
	ctx.Send(r.pid, &zab.MembersSaved{Version: m.Members.Version})
	r.updateFiles(func(f MembershipFiles) error { return f.Propose(m.Members) })
}

// adoptMembers keeps what the leader of this learner knows, before the learner promises to follow it. A change that isn't in the
// leader's history won't be, so it is forgotten.
func (r *role) adoptMembers(ctx actor.Context, m *zab.AdoptMembers, leave leaveFunc) {
	news := r.members.Commit(m.Current)
	r.members.Propose(m.Proposed)
	if m.Proposed.Version <= r.members.Current().Version {
		r.members.Propose(messages.Membership{})
	}
	if err := r.keep(); err != nil {
		leave(ctx, err.Error(), true)
		return
	}
	r.tellMembers(ctx)
	ctx.Send(r.pid, &zab.MembersSaved{})
	if news {
		r.follow()
	}
}

// newerMembers takes over what another server knows, while this one looks for a leader: who decides isn't clear before.
func (a *peerActor) newerMembers(ctx actor.Context, m election.NewerMembers) {
	members, err := messages.ParseMembership(m.Members)
	if err == nil && members.Version != m.Version {
		err = fmt.Errorf("the membership has version %x, expected %x", uint64(members.Version), uint64(m.Version))
	}
	if err == nil {
		_, err = quorum.RuleOf(members)
	}
	if err != nil {
		a.log.Error().Err(err).Uint8("server", uint8(m.From)).Msg("received an invalid membership from another server")
		return
	}
	if a.status.State == messages.Looking {
		a.inEffect(ctx, members)
	}
}

// joinEditedMembers returns to the configured members once another server uses them too. A recovered membership keeps its version when
// the configurations are edited, so a server that was added by such an edit may have adopted the previous list, which does not include it.
func (a *peerActor) joinEditedMembers(ctx actor.Context, text string) {
	edited := a.m.Membership
	if _, listed := edited.Member(a.m.Self.ID); a.m.Reconfig || !listed || a.members.IsMember() {
		return
	}
	edited.Version = a.members.Current().Version
	theirs, err := messages.ParseMembership(text)
	if err != nil || theirs.Version != edited.Version || !slices.Equal(theirs.Voters(), edited.Voters()) {
		return
	}
	if _, listed := theirs.Member(a.m.Self.ID); !listed {
		return
	}
	a.members.Replace(edited)
	if err := a.keep(); err != nil {
		a.log.Error().Err(err).Msg("failed to persist the membership")
	}
	a.tellMembers(ctx)
	a.show()
}

// heardOfMembers notes members that another server has acknowledged, while this one looks for a leader: they may be needed to
// find one.
func (a *peerActor) heardOfMembers(ctx actor.Context, m election.ProposedElsewhere) {
	members, err := messages.ParseMembership(m.Members)
	if err == nil {
		_, err = quorum.RuleOf(members)
	}
	if err != nil {
		a.log.Error().Err(err).Uint8("server", uint8(m.From)).Msg("received an invalid proposed membership from another server")
		return
	}
	if a.status.State != messages.Looking || !a.members.Hear(members) {
		return
	}
	a.log.Info().Uint8("server", uint8(m.From)).Str("members", m.Members).Msg("another server has acknowledged a proposed membership")
	if a.members.Proposed().Version == members.Version { // they count here, too
		if err := a.keep(); err != nil {
			a.log.Error().Err(err).Msg("failed to persist the membership")
		}
	}
	a.tellMembers(ctx)
}

// membersCommitted lets a change take effect. A leader that has lost its place with it ends by itself; a learner
// does it here, when its clients have had a moment to get their answers.
func (r *role) membersCommitted(ctx actor.Context, m messages.Membership) {
	belonged := r.members.IsMember()
	if !r.inEffect(ctx, m) || r.status.State == messages.Leading {
		return
	}
	if r.removed = belonged && !r.members.IsMember(); r.removed || r.status.State != r.learnerState() {
		self, root, msg := ctx.Self(), r.m.rt.System.Root, leaveRole{r.generation}
		r.m.rt.Clock.After(leavePause, func() { root.Send(self, msg) })
	}
}

// leaveIfLost ends the role unless the next change has given it back.
func (r *role) leaveIfLost(ctx actor.Context, leave leaveFunc) {
	switch {
	case r.status.State != r.learnerState():
		leave(ctx, reasonOtherRole, false)
	case r.removed && !r.members.IsMember():
		leave(ctx, "this server is no longer a member", false)
	}
}

// inEffect notes members that are committed, and lets everything follow them. False: they are no news. That they can't be
// kept at the moment ends nothing: after a restart this server counts with the change as a proposed one.
func (a *peerActor) inEffect(ctx actor.Context, m messages.Membership) bool {
	if m.Version == 0 || !a.members.Commit(m) {
		return false
	}
	a.log.Info().Str("members", m.String()).Msg("ensemble membership changed")
	if err := a.keep(); err != nil {
		a.log.Error().Err(err).Msg("failed to persist the membership")
	}
	a.noteIndispensable()
	a.tellMembers(ctx)
	a.follow()
	a.attendanceChanged(ctx)
	return true
}

// follow lets board and files follow the current members.
func (a *peerActor) follow() {
	a.show()
	current := a.members.Current()
	if len(current.Members) == 1 && a.m.Actors.Prep.Change.StandaloneEnabled {
		return // with this one in its files the next start would be that of a server that runs alone, which nobody can join
	}
	if a.updateFiles(func(f MembershipFiles) error { return f.Activate(current) }) {
		a.members.Configured(current)
		if err := a.keep(); err != nil {
			a.log.Error().Err(err).Msg("failed to persist the membership")
		}
	}
}

// keep makes durable what this server knows of the members.
func (a *peerActor) keep() error {
	if !a.keepsMembers(a.members.Current()) {
		return nil
	}
	return a.m.Store.SetMembership(a.members.Kept())
}

// updateFiles brings members into the configuration files. It tells whether they are there.
func (a *peerActor) updateFiles(write func(MembershipFiles) error) bool {
	if a.m.Files == nil || !a.m.Reconfig {
		return false
	}
	if err := write(a.m.Files); err != nil {
		a.log.Warn().Err(err).Msg("failed to update the configuration files with the new membership; the data directory is up to date")
		return false
	}
	return true
}

// ensemble is what prep must know of the members; that of a server that runs alone has none.
func (a *peerActor) ensemble() stage.Ensemble {
	if a.m.Alone {
		return stage.Ensemble{}
	}
	return stage.Ensemble{Members: a.members.Current(), Quorum: quorumOf}
}

// quorumOf tells whether servers are a quorum of a membership.
func quorumOf(m messages.Membership, servers []messages.ServerID) (bool, error) {
	rule, err := quorum.RuleOf(m)
	if err != nil {
		return false, err
	}
	has := map[messages.ServerID]bool{}
	for _, id := range servers {
		has[id] = true
	}
	return rule.Quorum(func(id messages.ServerID) bool { return has[id] }), nil
}
