package detector

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// beatsPerTimeout is the number of heartbeats within the current timeout.
const beatsPerTimeout = 8

// Options are a server's settings.
type Options struct {
	Self        messages.ServerID
	TimeoutMs   int64 // failover.leaderTimeout; positive, and less than SyncLimitMs
	SyncLimitMs int64
	Contacts    *Contacts
}

// Ensemble is the election's knowledge of the other servers.
type Ensemble struct {
	Rules []quorum.Rule // a quorum must satisfy all; never empty
	// HasNextLeader reports whether a server has another leader than this one, from a later election.
	HasNextLeader func(messages.ServerID) bool
	// Superseded reports that this server's leader announces an earlier epoch than this server has served in.
	Superseded bool
}

// Output is the result of Update.
type Output struct {
	Sends  []Send
	Events []any // Suspected, Abandoned or FalseAlarm
	Lease  Lease
	Status Status
	WakeAt int64 // when Update must be called again; 0 if it need not be
}

// Send is a message for another server's detector.
type Send struct {
	To      messages.ServerID
	Message any
}

// Lease specifies until when this server may answer its clients. The zero value sets no limit.
type Lease struct {
	UntilMs   int64
	Lapsed    bool
	ContactMs int64 // the leader's last contact with a quorum
}

// Status describes the detector to operators.
type Status struct {
	TimeoutMs        int64 // the current one
	FalseAlarms      int64
	LastFalseAlarmMs int64 // 0 if there was none
	Lapsed           bool  // see Lease
}

type (
	// Suspected reports that this server's leader is silent.
	Suspected struct {
		Leader   messages.ServerID
		SilentMs int64
	}
	// Abandoned reports that a quorum has lost this server's leader, so that the learner ends its role.
	Abandoned struct{ Leader messages.ServerID }
	// FalseAlarm reports that the leader, or on a leader the quorum, was only late. TimeoutMs is the new timeout.
	FalseAlarm struct{ SilentMs, TimeoutMs int64 }
)

// Detector is one server's failure detector. The caller reports inputs, and then calls Update.
type Detector struct {
	o       Options
	out     Output
	timeout timeout
	wakeAt  int64

	alarms      int64
	lastAlarmAt int64

	linked       map[messages.ServerID]bool   // the servers that take part and whose election link is up
	incarnations map[messages.ServerID]uint64 // of each server's newest link
	suspicions   map[messages.ServerID]suspicion

	leader    messages.ServerID // of this server's role; 0 while it is looking
	lease     *lease            // nil unless this server leads
	watch     *watch            // nil if it leads, or has had no heartbeat since its role began
	departure departure

	superseded bool // see Ensemble
}

type suspicion struct {
	messages.Suspicion
	at int64
}

// New creates the detector of a server that has no role and no links.
func New(o Options) *Detector {
	return &Detector{
		o: o, timeout: timeout{ms: o.TimeoutMs, minMs: o.TimeoutMs, maxMs: o.SyncLimitMs, calmMs: minCalmMs},
		linked: map[messages.ServerID]bool{}, incarnations: map[messages.ServerID]uint64{}, suspicions: map[messages.ServerID]suspicion{},
	}
}

// SetRole records the leader of this server's role, which is 0 at the start of each election. The round is that of the election.
func (d *Detector) SetRole(leader messages.ServerID, round uint64) {
	if leader == d.leader {
		return
	}
	d.leader, d.lease = leader, nil
	if leader != 0 && leader != d.departure.leader {
		d.departure.replaced = true
	}
	if leader != 0 && d.watch != nil {
		d.watch.retract()
		d.watch = nil
	}
	if leader == d.o.Self {
		d.lease = &lease{d: d, term: round, promises: map[messages.ServerID]promise{}}
	}
}

// LinkUp records an election link. takesPart specifies whether the other server has a detector.
func (d *Detector) LinkUp(id messages.ServerID, incarnation uint64, takesPart bool, now int64) {
	d.incarnations[id] = incarnation
	if takesPart {
		d.linked[id] = true
	} else if d.lease != nil && !d.lease.lapsed {
		delete(d.lease.promises, id) // the server has restarted without a detector, so it no longer leaves early
	}
	d.heardFrom(id, nil, now)
}

// LinkDown records the end of an election link. closed is true if the other server has ended it, which a failed machine cannot do.
func (d *Detector) LinkDown(id messages.ServerID, closed bool) {
	delete(d.linked, id)
	delete(d.suspicions, id)
	if w := d.watch; closed && w != nil && w.leader == id {
		w.leads = false
	}
}

// ForgetLinks records that all election links have ended on this side.
func (d *Detector) ForgetLinks() {
	clear(d.linked)
	clear(d.suspicions)
}

// Receive handles a message that has arrived on an election link.
func (d *Detector) Receive(from messages.ServerID, msg any, now int64) {
	d.heardFrom(from, msg, now)
	switch m := msg.(type) {
	case *messages.Heartbeat:
		d.heartbeat(m, now)
	case *messages.HeartbeatAck:
		if d.lease != nil {
			d.lease.acknowledged(m)
		}
	case *messages.Suspicion:
		if d.lease != nil && now-d.suspicions[from].at < d.timeout.ms/2 { // a server that was only paused sends at most one
			d.lease.outage = true
		}
		d.suspicions[from] = suspicion{*m, now}
	case *messages.Notification:
		if w := d.watch; w != nil && w.leader == from && m.State != messages.Leading {
			w.leads = false
		}
	}
}

func (d *Detector) heartbeat(m *messages.Heartbeat, now int64) {
	if d.leader != 0 && d.leader != m.From {
		return
	}
	if w := d.watch; w == nil || w.leader != m.From {
		if w != nil {
			w.retract()
		}
		d.watch = &watch{d: d, leader: m.From}
	}
	d.watch.heartbeat(m, now)
}

// Update draws the conclusions from the inputs and the time. It must be called after each input, and at Output.WakeAt.
func (d *Detector) Update(e Ensemble, now int64) Output {
	d.superseded = e.Superseded
	switch {
	case d.lease != nil:
		d.out.Lease = d.lease.update(e.Rules, now)
	case d.watch != nil:
		if lateMs := now - d.wakeAt; d.wakeAt != 0 && lateMs > 0 {
			d.watch.paused(lateMs, now)
		}
		d.out.Lease = d.watch.update(e, now)
	}
	out := d.out
	out.Status = Status{
		TimeoutMs: d.timeout.ms, FalseAlarms: d.alarms, LastFalseAlarmMs: d.lastAlarmAt, Lapsed: out.Lease.Lapsed,
	}
	if d.watch != nil {
		out.Status.TimeoutMs = d.watch.waitMs()
	}
	d.out, d.wakeAt = Output{}, out.WakeAt
	return out
}

// falseAlarm raises the timeout and reports that. waitedMs is the wait that has turned out to be too short.
func (d *Detector) falseAlarm(waitedMs, silentMs, now int64) {
	d.timeout.grow(waitedMs, now)
	d.alarms, d.lastAlarmAt = d.alarms+1, now
	d.out.Events = append(d.out.Events, FalseAlarm{SilentMs: silentMs, TimeoutMs: d.timeout.ms})
}

func intervalMs(timeoutMs int64) int64 { return max(timeoutMs/beatsPerTimeout, 1) }

// nextInterval returns the next multiple of the interval, at which the server's other timers fire too (engine.Aligned).
func nextInterval(timeoutMs, now int64) int64 {
	return now - now%intervalMs(timeoutMs) + intervalMs(timeoutMs)
}

func (d *Detector) wakeBy(at int64) {
	if d.out.WakeAt == 0 || at < d.out.WakeAt {
		d.out.WakeAt = at
	}
}

// reachable returns the linked servers in the order of their ids, so that runs are deterministic.
func (d *Detector) reachable() []messages.ServerID { return slices.Sorted(maps.Keys(d.linked)) }

func (d *Detector) send(to messages.ServerID, msg any) {
	d.out.Sends = append(d.out.Sends, Send{To: to, Message: msg})
}

func (d *Detector) broadcast(msg any) {
	for _, id := range d.reachable() {
		d.send(id, msg)
	}
}

func isQuorum(rules []quorum.Rule, selected func(messages.ServerID) bool) bool {
	return len(rules) > 0 && !slices.ContainsFunc(rules, func(rule quorum.Rule) bool { return !rule.Quorum(selected) })
}
