package sim

import (
	"slices"
	"sort"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// The promises that liveness mode checks.
const (
	majorityServes = "L1"
	slowIsFailed   = "L2"
)

// linkTimeout is the fixed time after which a silent election link is given up.
const linkTimeout = 2 * time.Second

// bound returns how long a healthy member may go without acknowledging a write. Each faulty voter may waste one term, which ends after
// initLimit or syncLimit and is followed by an election. One more term is for the healthy members.
func (l *liveness) bound() time.Duration {
	voters, terms := l.members().Voters(), 1
	for _, s := range l.faulty {
		if slices.Contains(voters, s.id) {
			terms++
		}
	}
	return time.Duration(terms) * (time.Duration(l.plan.initLimit)*l.plan.tick + l.plan.syncTime() + linkTimeout)
}

// lagLimit returns how far a member that answers reads may lag. The slack of two ticks is for a heartbeat and for closing the connections.
func (l *liveness) lagLimit() time.Duration { return l.plan.syncTime() + 2*l.plan.tick }

// probe is a client that stays with one server. It writes if the server is healthy, and otherwise reads.
type probe struct {
	*client
	healthy   bool
	writes    int   // that were acknowledged
	sentAt    int64 // when the last acknowledged write was sent
	writtenAt int64 // when it was acknowledged
	excusedAt int64 // when another probe last wrote through a leader that this probe's server is cut off from
	nextAt    int64
}

func (p *probe) waitingSince() int64 { return max(p.writtenAt, p.excusedAt) }

func (l *liveness) isProbe(c *client) bool {
	return slices.ContainsFunc(l.probes, func(p *probe) bool { return p.client == c })
}

// cutOff reports whether the link between a server and a leader is faulty. If that leader commits with other members, they are a healthy
// majority too, and no member can tell which end of the link is at fault. The leader then stays, and the server need not serve.
func (l *liveness) cutOff(s *server, leader messages.ServerID) bool {
	return slices.ContainsFunc(l.faulty, func(other *server) bool {
		return other.id == leader && (l.net.Impaired(s.name, other.name) || l.net.Impaired(other.name, s.name))
	})
}

func (l *liveness) newProbe(s *server) *probe {
	c := l.newClient(s)
	c.idle, c.timeout = true, int32(40*l.plan.tick.Milliseconds())
	return &probe{client: c, healthy: l.isHealthy(s), writtenAt: l.clock.us}
}

// send sends the next request, unless one is pending. Every fourth write needs large packets, and is repeated until it succeeds.
func (p *probe) send() {
	v, w := p.visit, p.w
	if v == nil || !v.ready || len(v.asked) > 0 || w.clock.us < p.nextAt {
		return
	}
	path := "/" + p.name
	if !p.healthy {
		v.ask(question{op: messages.OpExists, path: path}, (&jute.PathWatch{Path: []byte(path)}).Append(nil))
		return
	}
	p.nextAt = w.clock.us + 3*w.plan.tick.Microseconds()
	if !w.history.at(path, never).exists {
		v.ask(question{op: messages.OpCreate, path: path}, createRequest(path))
		return
	}
	set := jute.SetDataRequest{Path: path, Data: []byte("x"), Version: -1}
	if p.writes%4 == 3 {
		set.Data = make([]byte, w.plan.largest)
	}
	v.ask(question{op: messages.OpSetData, path: path}, set.Append(nil))
}

// acknowledgment records when a client first learned of a transaction.
type acknowledgment struct {
	zxid messages.Zxid
	at   int64
}

// replied is called for each reply that a client receives while the faults last.
func (l *liveness) replied(v *visit, q question, h jute.ReplyHeader) {
	if h.Err != messages.ErrOK && h.Err != messages.ErrNoNode {
		return
	}
	if n := len(l.acknowledged); n == 0 || h.Zxid > l.acknowledged[n-1].zxid {
		l.acknowledged = append(l.acknowledged, acknowledgment{h.Zxid, l.clock.us})
	}
	if !q.op.IsWrite() {
		l.checkLag(v, q, h.Zxid)
		return
	}
	for _, p := range l.probes {
		if h.Err == messages.ErrOK && v.s.up() && p.healthy && l.cutOff(p.always, v.s.life.board.Status().Leader) && l.isProbe(v.c) {
			p.excusedAt = l.clock.us
		}
		if p.client == v.c && h.Err == messages.ErrOK {
			l.stats.longest("% of the bound without a write", 100*(l.clock.us-p.waitingSince())/l.bound().Microseconds())
			p.writes, p.sentAt, p.writtenAt = p.writes+1, q.at, l.clock.us
		}
	}
}

// checkLag checks that a read lacks no write that was acknowledged more than lagLimit before the read was sent.
func (l *liveness) checkLag(v *visit, q question, read messages.Zxid) {
	if !l.isHealthy(v.s) {
		l.stats.add("read answered by a faulty member")
	}
	i := sort.Search(len(l.acknowledged), func(i int) bool { return l.acknowledged[i].zxid > read })
	if i == len(l.acknowledged) {
		return
	}
	missed := l.acknowledged[i]
	lag := time.Duration(q.at-missed.at) * time.Microsecond
	l.stats.longest("% of syncLimit that a read lagged", int64(100*lag/l.plan.syncTime()))
	switch resumed := v.s.life != nil && l.clock.us-v.s.life.process.resumedAt < l.plan.tick.Microseconds()/2; {
	case lag <= l.lagLimit():
	case resumed: // reads do not consult the clock, so they can overtake the timer that was due during the suspension
		l.stats.add("limit: an old read just after a suspension")
	default:
		v.errorf(slowIsFailed, "a read returned the state at %v, but %v had been acknowledged %v before it was sent; syncLimit is %v",
			read, missed.zxid, lag, l.plan.syncTime())
	}
}

// checkProgress checks that each healthy member has acknowledged a write within the bound.
func (l *liveness) checkProgress() {
	bound := l.bound()
	for _, p := range l.probes {
		if p.healthy && l.clock.us-p.waitingSince() > bound.Microseconds() {
			l.fail(majorityServes, "%s has acknowledged no write for %v, although %v are healthy; serving: %v",
				p.always.name, bound, l.names(l.isHealthy), l.names((*server).serving))
		}
	}
}

// stallLimit returns how long a member may follow a leader whose log is stalled. That leader starts a transfer after syncLimit, or steps
// down after three times syncLimit if it knows no healthy quorum. With a faulty link, it may find that quorum at the last moment, and the
// member may notice the end of the term only by its own lag.
func (l *liveness) stallLimit(leader *server) time.Duration {
	cutOff := func(s *server) bool { return l.cutOff(s, leader.id) }
	if !slices.Contains(l.hadFaultyLink, leader) && slices.ContainsFunc(l.healthy, cutOff) {
		l.hadFaultyLink = append(l.hadFaultyLink, leader)
	}
	if slices.Contains(l.hadFaultyLink, leader) {
		return 3*l.plan.syncTime() + zab.TransferLimit + l.lagLimit()
	}
	return max(l.plan.syncTime()+zab.TransferLimit, 3*l.plan.syncTime()) + 2*l.plan.tick
}

// checkStalledLeader checks that no healthy member names a leader whose log has been stalled for too long.
func (l *liveness) checkStalledLeader() {
	for _, s := range l.faulty {
		if !s.up() || s.life.process.paused {
			continue
		}
		stalled := s.life.device.blockedFor(stage.NameSync)
		if stalled <= l.stallLimit(s) {
			continue
		}
		for _, other := range l.healthy {
			if other.serving() && other.life.board.Status().Leader == s.id {
				l.fail(slowIsFailed, "%s still follows %s, whose log has been stalled for %v; syncLimit is %v",
					other.name, s.name, stalled, l.plan.syncTime())
			}
		}
	}
}

// conclude dismisses the probes.
func (l *liveness) conclude() {
	for _, p := range l.probes {
		p.gone = true
		p.hangUp()
	}
}
