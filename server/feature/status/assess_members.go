package status

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/members"
)

// member returns a member's identity, state and lag.
func (a *assessment) member(id messages.ServerID) Member {
	answer := a.answers[id]
	m := Member{ID: id, State: Unknown, Answered: answer.Facts != nil, Problem: answer.Problem, Facts: answer.Facts}
	line, isMember := a.members.Member(id)
	if isMember {
		m.Role, m.ClientAddress = line.Role.String(), line.AnyClient()
		for _, at := range line.Addresses {
			m.Addresses = append(m.Addresses, at.String())
		}
	}
	l, known := a.learner(id)
	switch {
	case answer.Facts != nil:
		m.State = answer.Facts.State
		if m.ClientAddress == "" || unspecified(m.ClientAddress) {
			m.ClientAddress = answer.Facts.ClientAddress
		}
	case id == a.Leader:
		m.State = Leader
	case known && l.Connected && line.Role == messages.Observer:
		m.State = Observer
	case known && l.Connected:
		m.State = Follower
	case a.leader != nil:
		m.State = Away
	}
	if unspecified(m.ClientAddress) && len(line.Addresses) > 0 {
		_, port, _ := net.SplitHostPort(m.ClientAddress)
		m.ClientAddress = net.JoinHostPort(a.hostOf(line), port)
	}
	if id == a.Leader {
		m.LagZxids, m.LagSeconds, m.AwaySeconds = new(int64), new(int64), new(int64)
	} else if known {
		m.LagZxids, m.LagSeconds, m.AwaySeconds = &l.LagZxids, &l.LagSeconds, &l.AwaySeconds
		m.RoundTripMs = l.RoundTripMs
	} else if m.State == Away {
		m.AwaySeconds = &a.leader.StateSeconds
	}
	if line.Role == messages.Observer && !m.Answered { // the leader knows only what it has sent, not what has arrived
		m.LagZxids, m.LagSeconds = nil, nil
	}
	return m
}

// hostOf returns the host in a member's line. For a wildcard address, it returns the host by which another member knows it.
func (a *assessment) hostOf(line messages.Member) string {
	for _, id := range a.ids() {
		if f := a.answers[id].Facts; f != nil && net.ParseIP(line.Addresses[0].Host).IsUnspecified() {
			theirs, _ := messages.ParseMembership(f.Membership) // empty if it is invalid
			if known, ok := theirs.Member(line.ID); ok {
				line = known
			}
		}
	}
	return line.Addresses[0].Host
}

// unspecified reports whether an address is a wildcard address.
func unspecified(address string) bool {
	host, _, err := net.SplitHostPort(address)
	ip := net.ParseIP(host)
	return err == nil && (host == "" || ip != nil && ip.IsUnspecified())
}

// name returns how findings refer to a member.
func (m *Member) name() string {
	switch {
	case m.ID == 0:
		return "the server"
	case m.ClientAddress == "":
		return fmt.Sprintf("server %d", m.ID)
	}
	return fmt.Sprintf("server %d (%s)", m.ID, m.ClientAddress)
}

// checkMember adds the findings for one member.
func (a *assessment) checkMember(m *Member) {
	switch {
	case a.answers[m.ID].Unjoined:
		a.advise(MemberExcluded, Degraded, m.ID, watchCommand, "%s does not vote: it has lost its data, and waits for a leader to admit its new "+
			"data directory", m.name())
	case m.Answered && a.keptOutBy(m.ID) != 0:
		return // the finding of that leader names the cause
	case !m.Answered && m.State == Away:
		away := "is unreachable"
		if m.AwaySeconds != nil && *m.AwaySeconds > 0 {
			away = "has been unreachable for " + spanOfSeconds(*m.AwaySeconds)
		}
		a.find(MemberAway, Degraded, m.ID, "%s %s%s", m.name(), away, because(m.Problem))
	case !m.Answered && m.ID != a.Leader:
		a.find(MemberSilent, Degraded, m.ID, "%s does not respond%s", m.name(), because(m.Problem))
	}
	if m.LagSeconds != nil && m.State != Away && *m.LagSeconds >= int64(maxLag/time.Second) {
		a.find(MemberBehind, Degraded, m.ID, "%s is %s (%s) behind the leader", m.name(),
			spanOfSeconds(*m.LagSeconds), text.Plural(*m.LagZxids, "transaction"))
	}
	if m.Facts != nil {
		a.checkState(m)
		a.checkFalseAlarms(m)
	}
}

// checkFalseAlarms explains recent elections that were needless, and why the next failover may take longer.
func (a *assessment) checkFalseAlarms(m *Member) {
	if alarms := m.Facts.FalseAlarms; alarms != nil && alarms.LastSeconds < int64(recentFalseAlarm/time.Second) {
		a.find(falseAlarms, Note, m.ID, "%s had a false alarm %s ago (%d since its start), and now waits %d ms for a "+
			"silent leader: a failed leader is replaced only after that time, so locks of shorter sessions may be lost. Heartbeats were late, "+
			"so check for overload, pauses and packet loss, or raise failover.leaderTimeout", m.name(),
			spanOfSeconds(alarms.LastSeconds), alarms.Count, alarms.TimeoutMs)
	}
}

// checkState compares the state of a responding member with the expected one.
func (a *assessment) checkState(m *Member) {
	f := m.Facts
	if a.outsider(m.ID) {
		a.exclusion(m)
		return
	}
	l, known := a.learner(m.ID)
	switch {
	case f.DiskStalled: // it has its own finding
	case f.failing() != nil:
		a.find(roleFails, Degraded, m.ID, "%s keeps failing to lead or to follow the leader: %s", m.name(), f.Outage.Reason)
	case known && !l.Connected && f.Leader == a.Leader && f.established():
		a.advise(MemberOut, Degraded, m.ID, watchCommand, "%s has lost its connection to the leader", m.name())
	case !f.Responsive:
		a.find(MemberStuck, Degraded, m.ID, "the request pipeline of %s does not respond", m.name())
	case f.LeaseLapsed && f.established() && f.Leader == m.ID:
		a.find(leaseLapsed, Degraded, m.ID, "%s is the leader, but lets its clients wait, because it has lost contact with a "+
			"quorum and may have been replaced", m.name())
	case f.LeaseLapsed && f.established():
		a.find(leaseLapsed, Degraded, m.ID, "%s lets its clients wait, because its leader, server %d, has lost contact with a "+
			"quorum and may have been replaced", m.name(), f.Leader)
	case f.Lagging && f.Leader == a.Leader && !a.has(MemberBehind, m.ID):
		a.find(MemberBehind, Degraded, m.ID, "%s serves no clients, because its data is more than syncLimit old: "+
			"check its disk and its link to the leader", m.name())
	case f.Leader == a.Leader && f.established() && !f.Serving && f.ID != a.Leader && !a.has(MemberBehind, m.ID):
		a.find(MemberBehind, Degraded, m.ID, "%s serves no clients until it has caught up with the leader", m.name())
	case f.Unsteady && f.Leader == a.Leader && f.established() && !a.has(MemberBehind, m.ID):
		a.advise(MemberBehind, Degraded, m.ID, watchCommand, "%s has caught up, but does not count as in sync yet, because it recently "+
			"lagged or repeatedly lost contact with the leader", m.name())
	case a.Leader == 0 || f.Leader == a.Leader && f.established():
	case f.Leader == a.Leader:
		a.advise(MemberOut, Degraded, m.ID, "troupe status --watch", "%s has been syncing with the leader (%s) for %s", m.name(), f.Phase,
			spanOfSeconds(f.StateSeconds))
	case f.Following != nil && f.Following.Phase == zookeeper.PhaseStopped:
		a.stopped(m)
	case f.Following != nil:
		a.advise(MemberOut, Degraded, m.ID, "troupe takeover --dry-run", "%s follows ZooKeeper, but the other servers have their own leader: "+
			"they took over without it, or their configuration lacks followZookeeper", m.name())
	case f.State != Leader || !a.has(TwoLeaders, m.ID):
		a.find(MemberOut, Degraded, m.ID, "%s is not following the leader: its state has been %s for %s", m.name(), f.State,
			spanOfSeconds(f.StateSeconds))
	}
	if m.Role == "" && !a.awaitedByList(m.ID) {
		a.find(NoMember, Degraded, m.ID, "%s is not a member of the ensemble that it follows", m.name())
	}
	// A server in leader election learns of a reconfiguration once it finds the leader.
	if a.leader != nil && f.established() {
		if difference := membershipDifference(f, a.leader); difference != "" {
			a.find(Memberships, Degraded, m.ID, "%s has a different membership than the leader: %s", m.name(), difference)
		}
	}
}

// unlistedLearners names the servers that follow the leader without being members. That is only a note, because it also happens while a
// server is being added or removed.
func (a *assessment) unlistedLearners() {
	if a.leader == nil {
		return
	}
	for _, l := range a.leader.Learners {
		if _, member := a.members.Member(l.ID); member || !l.Connected || a.has(NoMember, l.ID) || a.awaitedByList(l.ID) {
			continue
		}
		name := (&Member{ID: l.ID, ClientAddress: l.Address}).name()
		a.find(unlistedLearner, Note, 0, "%s is not a member, but follows the leader and receives all data: add it, "+
			"stop it, or keep it out with a join token that it does not have", name)
	}
}

// membershipDifference describes how the membership of one server differs from that of another, or returns "". The hosts of those two are
// ignored, because a server's own line only specifies where it listens, and often has 0.0.0.0.
func membershipDifference(f, other *Facts) string {
	got, _ := messages.ParseMembership(f.Membership) // empty if it is invalid
	want, _ := messages.ParseMembership(other.Membership)
	if versionOf(got) != versionOf(want) {
		return versionOf(got) + " instead of " + versionOf(want)
	}
	samePorts := func(x, y messages.MemberAddress) bool {
		return x.QuorumPort == y.QuorumPort && x.ElectionPort == y.ElectionPort
	}
	for i, line := range got.Members {
		wanted, own := want.Members[i], line.ID == f.ID || line.ID == other.ID
		equivalent := own && line.Role == wanted.Role && slices.EqualFunc(line.Addresses, wanted.Addresses, samePorts)
		if !equivalent && !line.Equal(wanted) {
			return fmt.Sprintf("server.%d=%v instead of %v", line.ID, line, wanted)
		}
	}
	got.Members = want.Members
	if !got.Equal(want) {
		return "other groups or weights"
	}
	return ""
}

// versionOf describes a membership by its version and member ids.
func versionOf(m messages.Membership) string {
	ids := make([]string, len(m.Members))
	for i, one := range m.Members {
		ids[i] = strconv.Itoa(int(one.ID))
	}
	return fmt.Sprintf("version %x (%s)", uint64(m.Version), strings.Join(ids, ", "))
}

// fullRelease returns the release, with the commit and the name of a custom build if there are any.
func (f *Facts) fullRelease() string {
	return strings.Join(strings.Fields(f.Release+" "+f.Commit+" "+f.Build), " ")
}

// releases adds a finding for each member whose release is unsupported, and a note if the other members run different releases.
func (a *assessment) releases() {
	by := map[string][]string{}
	for _, m := range a.Members {
		if m.Facts != nil && !members.Supported(m.Facts.Release) {
			a.find(Releases, Degraded, m.ID, "server %d runs Troupe %s, which is too old to serve together with this release: install this "+
				"release there, and restart it", m.ID, m.Facts.Release)
		} else if m.Facts != nil {
			release := m.Facts.fullRelease()
			by[release] = append(by[release], strconv.Itoa(int(m.ID)))
		}
	}
	if len(by) < 2 {
		return
	}
	var all []string
	for _, version := range slices.Sorted(maps.Keys(by)) {
		all = append(all, fmt.Sprintf("%s: %s", version, strings.Join(by[version], ", ")))
	}
	a.find(Releases, Note, 0, "the members run different releases (%s): %s", strings.Join(all, "; "),
		a.unlessStageFailed("finish the upgrade"))
}
