package takeover

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/feature/takeover"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// Stage indicates how far the migration has progressed.
type Stage string

// The stages of a migration.
const (
	NotReady  Stage = "not_ready"  // see Look.Obstacles
	Ready     Stage = "ready"      // ZooKeeper is running, and the Troupe servers are in sync
	Ended     Stage = "ended"      // ZooKeeper has stopped, and Troupe has not taken over
	TakenOver Stage = "taken_over" // the Troupe ensemble has its own leader
	Lone      Stage = "lone"       // ZooKeeper is standalone and cannot be followed
)

// Look is the result of checking both ZooKeeper and Troupe.
type Look struct {
	Stage     Stage            `json:"stage"`
	Obstacles []string         `json:"obstacles"` // reasons why the takeover cannot proceed
	Notes     []string         `json:"notes"`     // things for the operator to check or do
	Zxid      string           `json:"zxid"`      // ZooKeeper's final or current zxid
	ZooKeeper []Sight          `json:"zookeeper"`
	Troupe    *takeover.Report `json:"troupe"`
}

func (l *Look) obstacle(format string, args ...any) {
	l.Obstacles = append(l.Obstacles, fmt.Sprintf(format, args...))
}

func (l *Look) note(format string, args ...any) {
	l.Notes = append(l.Notes, fmt.Sprintf(format, args...))
}

const (
	// A server counts as in sync once it has been caught up in syncChecks checks. Together, the checks last longer than the ping interval
	// of ZooKeeper's leader.
	syncChecks, syncCheckInterval = 4, 400 * time.Millisecond
	// syncTimeout limits the total time for the sync checks, which can take longer under load.
	syncTimeout = 10 * time.Second
)

// awaitSync polls until a quorum of Troupe servers has been found caught up several times. It returns the last report and how often
// each member was caught up.
func (m *migration) awaitSync(ctx context.Context) (r *takeover.Report, times map[messages.ServerID]int, err error) {
	times = map[messages.ServerID]int{}
	for begun := time.Now(); ; {
		if r, err = m.troupe.report(ctx); err != nil {
			return nil, nil, err
		}
		followed := r.Followed()
		for _, one := range r.Members {
			if one.State == nil || followed == nil || one.State.Following == nil {
				continue
			}
			if f := one.State.Following; f.Phase == zookeeper.PhaseFollowing && f.Epoch == followed.Epoch && f.Behind == 0 {
				times[one.ID]++
			}
		}
		enough := followed == nil || r.Leader() != 0 || r.Quorum(func(one *takeover.Member) bool { return times[one.ID] >= syncChecks })
		if enough || time.Since(begun) > syncTimeout {
			return r, times, nil
		}
		if err := sleep.For(ctx, syncCheckInterval); err != nil {
			return nil, nil, err
		}
	}
}

// check determines the stage of the migration and what blocks the next step. zxid is ZooKeeper's last zxid as specified by the
// operator, or 0.
func (m *migration) check(ctx context.Context, flag string, zxid takeover.Zxid) (*Look, error) {
	l := &Look{Stage: NotReady, Obstacles: []string{}, Notes: []string{}, ZooKeeper: []Sight{}}
	r, times, err := m.awaitSync(ctx)
	if err != nil {
		return nil, err
	}
	l.Troupe = r
	m.members, err = findMembers(flag, r)
	l.ZooKeeper = append(l.ZooKeeper, m.probeAll(ctx, m.members, probeTimeout)...)
	m.gone = map[string]bool{}
	for i, s := range l.ZooKeeper {
		m.gone[s.Client] = isGone(s)
		m.members[i].Votes = m.members[i].Votes && s.Mode != "observer"
	}
	at, known := r.Ended()
	isAlive := m.isAlive(l.ZooKeeper)
	switch followed := r.Followed(); {
	case r.Leader() != 0 && (err == nil || flag == ""):
		l.Stage, l.Zxid = TakenOver, at.String()
		return l, nil
	case err != nil && flag == "" && !slices.ContainsFunc(r.Members, followsZooKeeper):
		l.explainNotFollowing(false)
		return l, nil
	case err != nil:
		return nil, err
	case slices.ContainsFunc(l.ZooKeeper, func(s Sight) bool { return s.Mode == "standalone" }):
		l.Stage = Lone
	case followed == nil && !isAlive && !known && zxid != 0 && !l.reached(zxid):
		l.obstacle("no Troupe server has ZooKeeper's last transaction, %v: start ZooKeeper again and let this command shut it down", zxid)
	case followed == nil && !isAlive && (known || zxid != 0):
		if !known { // an interrupted takeover has passed this check, and clients wait for it
			at = zxid
			l.checkQuotas()
		}
		if len(l.Obstacles) == 0 {
			l.Stage = Ended
		}
		l.Zxid = at.String()
	case followed == nil:
		l.explainNotFollowing(isAlive || slices.ContainsFunc(l.ZooKeeper, func(s Sight) bool { return s.Presence == Answers }))
	default:
		l.Zxid = followed.Zxid.String()
		m.checkZooKeeper(l, followed)
		l.checkClients(m.force)
		m.settings(ctx, l)
		l.checkTroupe(times, followed)
		l.checkQuotas()
		if len(l.Obstacles) == 0 {
			l.Stage = Ready
		}
	}
	return l, nil
}

// reached reports whether any Troupe server has reached ZooKeeper's last zxid. A server that is behind would refuse to take over at
// that zxid.
func (l *Look) reached(end takeover.Zxid) bool {
	return slices.ContainsFunc(l.Troupe.Members, func(one takeover.Member) bool {
		return one.State != nil && one.State.Following != nil && one.State.Following.Zxid == end
	})
}

// isAlive reports whether ZooKeeper has a leader or can elect one.
func (m *migration) isAlive(sights []Sight) bool {
	answer := 0
	for i, s := range sights {
		if s.Mode == "leader" || s.Mode == "follower" {
			return true
		}
		if s.Presence == Answers && m.members[i].Votes {
			answer++
		}
	}
	return answer*2 > m.votes()
}

func followsZooKeeper(m takeover.Member) bool { return m.State != nil && m.State.Following != nil }

// explainNotFollowing records why no Troupe server is connected to a ZooKeeper leader.
func (l *Look) explainNotFollowing(isAlive bool) {
	any := false
	for _, one := range l.Troupe.Members {
		if followsZooKeeper(one) {
			any = true
			if reason := one.State.Following.Reason; reason != "" {
				l.note("server %d: %s", one.ID, reason)
			}
		}
	}
	switch {
	case !any:
		l.obstacle("no Troupe server is following ZooKeeper: start them with followZookeeper; see `troupe help migration`")
	case isAlive:
		l.obstacle("the Troupe servers cannot reach ZooKeeper's leader, or it has no leader")
	default:
		l.obstacle("ZooKeeper has stopped, and it is unknown whether the Troupe servers have all its transactions. Find the highest last zxid " +
			"in its members' data directories with `troupe import DIR --dry-run` and pass it with --zxid, or start ZooKeeper again")
	}
}

// checkZooKeeper checks ZooKeeper's members and finds their leader.
func (m *migration) checkZooKeeper(l *Look, followed *takeover.Following) {
	leaders := 0
	for i, s := range l.ZooKeeper {
		k := m.members[i]
		switch {
		case s.Mode == "leader" || s.Mode == "" && s.Presence == Answers && k.Peer == followed.Leader:
			m.leader = k
			leaders++
		case s.Presence == Silent:
			l.obstacle("%s is not responding: if it is frozen, thaw it with `%s`", s.Client, signal(Thaw, k))
		case s.Presence == Unreachable:
			l.obstacle("%s is unreachable: check the address", s.Client)
		case s.Presence == Gone:
			l.note("%s is not running: make sure that it stays down", s.Client)
		}
		if s.Mode == "leader" && !sameTerm(s.Zxid, followed) {
			l.obstacle("ZooKeeper's leader is %s (zxid %s), but the Troupe servers follow %s (zxid %v): this is a different ZooKeeper ensemble, "+
				"or an election is in progress",
				s.Client, s.Zxid, followed.Leader, followed.Zxid)
		}
		if s.Version != "" && s.Version != l.ZooKeeper[0].Version {
			l.note("%s runs ZooKeeper %s, but %s runs %s", s.Client, s.Version, l.ZooKeeper[0].Client, l.ZooKeeper[0].Version)
		}
	}
	if m.votes() == 1 {
		l.obstacle("ZooKeeper has only one voter, which can commit writes while all other members are frozen: stop it, then start Troupe with " +
			"its configuration and data")
	}
	if leaders != 1 {
		l.obstacle("found %d leaders among these ZooKeeper members: list all members with --zookeeper, or wait for the election to "+
			"finish", leaders)
	}
}

// checkClients blocks the takeover while clients use ZooKeeper. Only the operator knows whether they also have Troupe's addresses.
func (l *Look) checkClients(force bool) {
	var total int64
	var where []string
	for _, s := range l.ZooKeeper {
		if s.clients > 0 {
			total += s.clients
			where = append(where, fmt.Sprintf("%d on %s", s.clients, s.Client))
		} else if s.Presence == Answers && s.Mode == "" {
			l.note("%s does not report how many clients use it", s.Client)
		}
	}
	if total == 0 {
		return
	}
	harm := fmt.Sprintf("ZooKeeper still has %s (%s): clients that know only its addresses will lose their sessions in the takeover",
		text.Plural(total, "client"), strings.Join(where, ", "))
	if force {
		l.note("%s", harm)
		return
	}
	l.obstacle("%s. Move them, or pass --force if they also know Troupe's addresses", harm)
}

// sameTerm reports whether a ZooKeeper leader that reports the given zxid could be the leader that the Troupe servers follow.
func sameTerm(leader string, followed *takeover.Following) bool {
	var z takeover.Zxid
	return z.UnmarshalText([]byte(leader)) != nil || z == followed.Zxid || messages.Zxid(z).Epoch() == followed.Epoch
}

// settings compares the settings that must match on both sides, as far as ZooKeeper reports them.
func (m *migration) settings(ctx context.Context, l *Look) {
	theirs := m.conf(ctx, m.leader.Client)
	var ours *takeover.State
	for _, one := range l.Troupe.Members {
		if one.State != nil {
			ours = one.State
			l.checkTimeouts(one.ID, ours, theirs)
		}
	}
	m.limit = time.Duration(ours.TickMs*ours.SyncLimit) * time.Millisecond
	if ticks, ms := theirs["syncLimit"], theirs["tickTime"]; ticks > 0 && ms > 0 {
		m.limit = time.Duration(ticks*ms) * time.Millisecond
	}
	m.limit = m.limit * 4 / 5 // leave the remaining time for thawing
	if len(theirs) == 0 {
		l.note("ZooKeeper does not report its settings: compare tickTime, session timeouts and jute.maxbuffer manually")
	}
}

// checkTimeouts blocks the takeover if a server would shorten a session's timeout at a reconnect. The session could then expire while its
// client still counts on its locks. Higher limits are safe, because a reconnect never gets more than the stored timeout.
func (l *Look) checkTimeouts(id messages.ServerID, s *takeover.State, theirs map[string]int64) {
	const harm = "sessions would expire earlier than their clients expect. Raise the setting, and restart that server"
	if s.LongestSessionMs > s.MaxSessionMs { // ZooKeeper does not report its settings by default
		l.obstacle("a session has a timeout of %d ms, but maxSessionTimeout is %d ms on server %d: %s",
			s.LongestSessionMs, s.MaxSessionMs, id, harm)
	}
	for _, key := range []struct {
		name string
		ours int64
	}{{"minSessionTimeout", s.MinSessionMs}, {"maxSessionTimeout", s.MaxSessionMs}} {
		const differs = "%s is %d ms in ZooKeeper and %d ms on server %d: %s"
		if value, ok := theirs[key.name]; value > key.ours {
			l.obstacle(differs, key.name, value, key.ours, id, harm)
		} else if ok && value < key.ours {
			l.note(differs, key.name, value, key.ours, id, "new sessions may get a longer timeout")
		}
	}
}

// checkTroupe checks the servers that will take over.
func (l *Look) checkTroupe(times map[messages.ServerID]int, followed *takeover.Following) {
	if !l.Troupe.Quorum(func(one *takeover.Member) bool { return times[one.ID] >= syncChecks }) {
		l.obstacle("fewer than a majority of the Troupe servers are in sync with ZooKeeper")
	}
	for _, one := range l.Troupe.Members {
		if times[one.ID] == 0 {
			l.note("server %d %s", one.ID, whyNotInSync(&one, followed))
		}
	}
}

// checkQuotas blocks the takeover if it would start to enforce an exceeded quota without the operator's choice.
func (l *Look) checkQuotas() {
	var servers []string
	var excess string
	for _, one := range l.Troupe.Members {
		if one.State != nil && one.State.AboveQuota != "" {
			servers = append(servers, fmt.Sprint("server ", one.ID))
			excess = one.State.AboveQuota
		}
	}
	if excess != "" {
		l.obstacle("%v: %s. On %s, %s; then restart each in turn",
			persistence.ErrAboveQuota, excess, strings.Join(servers, ", "), persistence.QuotaChoices)
	}
}

// whyNotInSync explains why a Troupe server is not in sync with ZooKeeper.
func whyNotInSync(m *takeover.Member, followed *takeover.Following) string {
	if m.State == nil {
		return "is not responding: " + strings.TrimPrefix(m.Problem, fmt.Sprintf("server %d: ", m.ID))
	}
	f := m.State.Following
	switch {
	case f == nil:
		return "is not following ZooKeeper: followZookeeper is not set in its configuration"
	case m.State.TakenOver():
		return "has already taken over and is waiting for the others"
	case f.Phase == zookeeper.PhaseStopped:
		return "has stopped: " + f.Reason
	case f.Phase != zookeeper.PhaseFollowing:
		return fmt.Sprintf("is %s: %s", f.Phase, f.Reason)
	case f.Leader != followed.Leader:
		return "follows " + f.Leader
	}
	return fmt.Sprintf("is %s behind", text.Plural(f.Behind, "transaction"))
}
