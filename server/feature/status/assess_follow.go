package status

import (
	"cmp"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages/text"
)

// follows reports whether the servers follow a ZooKeeper ensemble. In that case their own ensemble has no leader and needs none.
func (a *assessment) follows() (some bool) {
	for _, answer := range a.answers {
		if f := answer.Facts; f != nil {
			if f.State == Leader && f.established() { // the takeover is done, even if some servers still follow ZooKeeper
				return false
			}
			some = some || f.Following != nil
		}
	}
	return some
}

// following assesses servers that follow ZooKeeper and forward their clients' writes to it.
func (a *assessment) following() {
	reach, leader := 0, ""
	for _, id := range a.ids() {
		m := a.member(id)
		if f := m.Facts; f != nil && f.Following != nil {
			m.LagZxids, m.LagSeconds, m.AwaySeconds = new(int64(f.Following.Behind)), &f.Following.BehindSeconds, nil
			if f.Following.Phase == zookeeper.PhaseFollowing {
				reach++
				leader = f.Following.Leader
			}
		}
		a.Members = append(a.Members, m)
	}
	a.Writable = reach > 0
	if a.rule, _ = quorum.RuleOf(a.members); a.rule == nil || len(a.rule.Voters()) == 0 { // standalone
		a.rule = quorum.NewMajority(a.ids())
	}
	a.Voters = len(a.rule.Voters())
	inSync := map[bool]int{}
	for i := range a.Members {
		m := &a.Members[i]
		m.InSync = a.followed(m, reach > 0)
		if a.rule.Votes(m.ID) {
			inSync[m.InSync]++
		}
	}
	a.VotersInStep = inSync[true]
	a.releases()
	if has, reason := a.copied(); reach == 0 && !has {
		a.find(NoZooKeeper, Down, 0, "no server has reached ZooKeeper yet, so clients are waiting%s", because(reason))
		return
	}
	if reach == 0 {
		a.advise(NoZooKeeper, Down, 0, "troupe takeover --dry-run", "no server can reach a ZooKeeper leader, so writes are waiting: either "+
			"ZooKeeper is electing a leader, or it has stopped and these servers can take over")
		return
	}
	a.summary = fmt.Sprintf("%d of %d servers follow ZooKeeper at %s and are in sync", a.VotersInStep, a.Voters, leader)
	if a.VotersInStep*2 > a.Voters {
		a.find(FollowsZooKeeper, Note, 0, "these servers follow ZooKeeper's leader until the takeover")
	}
}

// copied reports whether any server has ever received ZooKeeper's data. If none has, it also returns the reason.
func (a *assessment) copied() (has bool, reason string) {
	for _, m := range a.Members {
		if m.Facts != nil && m.Facts.Following != nil {
			has = has || m.Facts.Following.Zxid != 0
			reason = cmp.Or(reason, m.Facts.Following.Reason)
		}
	}
	return has, reason
}

// followed adds a finding if a server is not ready to take over, and reports whether it is ready.
func (a *assessment) followed(m *Member, others bool) bool {
	if m.Facts == nil {
		a.checkMember(m)
		return false
	}
	f := m.Facts.Following
	switch {
	case f == nil:
		a.advise(MemberOut, Degraded, m.ID, "troupe takeover --dry-run", "%s does not follow ZooKeeper, but other servers do", m.name())
	case f.Phase == zookeeper.PhaseStopped:
		a.stopped(m)
	case f.Phase == zookeeper.PhaseCopying:
		a.advise(MemberBehind, Note, m.ID, "troupe status --watch", "%s has been copying ZooKeeper's data for %s", m.name(),
			spanOfSeconds(f.PhaseSeconds))
	case f.Phase == zookeeper.PhaseLooking && others:
		a.find(MemberOut, Degraded, m.ID, "%s has not found a ZooKeeper leader for %s%s", m.name(),
			spanOfSeconds(f.PhaseSeconds), because(f.Reason))
	case f.Phase == zookeeper.PhaseFollowing && f.BehindSeconds >= int64(maxLag/time.Second):
		a.find(MemberBehind, Degraded, m.ID, "%s has been lagging behind ZooKeeper for %s, currently by %s",
			m.name(), spanOfSeconds(f.BehindSeconds), text.Plural(f.Behind, "transaction"))
	default:
		return f.Phase == zookeeper.PhaseFollowing
	}
	return false
}

// stopped reports a member that serves no clients because its tree differs from ZooKeeper's.
func (a *assessment) stopped(m *Member) {
	a.advise(MemberOut, Degraded, m.ID, "troupe help migration", "%s does not follow ZooKeeper and serves no clients: %s", m.name(),
		m.Facts.Following.Reason)
}
