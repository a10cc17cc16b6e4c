package detector

import "github.com/troupekeeper/troupe/messages"

// A leader that returns soon after its replacement may really have been cut off, and the election has then spared the clients a wait. A
// longer timeout would only prolong the next one. The return is a false alarm only with a sign that elections do not help:
//
//   - No successor has been elected yet.
//   - This server was short of CPU time too.
//   - The leader fell silent immediately after it had replaced another silent leader.
//   - The leader has raised its own timeout, because its process has stalled briefly (lease.go). The same load would stall a successor.

// needlessFactor is the number of configured timeouts after a departure within which the leader must return for a false alarm.
const needlessFactor = 3

// departure is the last role that the detector has ended.
type departure struct {
	leader                messages.ServerID // 0 once the false alarm has been counted
	incarnation           uint64
	at, heardAt, waitedMs int64
	replaced              bool // a successor has been elected
	overloaded            bool // the second or third sign applies
}

func (d *Detector) depart(w *watch, now int64) {
	again := d.departure.at != 0 && w.heardAt-d.departure.at < w.waitMs()/2
	d.departure = departure{
		leader: w.leader, incarnation: d.incarnations[w.leader], at: now, heardAt: w.heardAt, waitedMs: w.waitMs(),
		overloaded: again || w.pausedMs > w.waitMs()/4,
	}
}

// heardFrom recognizes a leader whose replacement was needless. The message is nil for a new link.
func (d *Detector) heardFrom(id messages.ServerID, msg any, now int64) {
	left := &d.departure
	if left.leader != id || left.incarnation != d.incarnations[id] || now-left.at > needlessFactor*d.o.TimeoutMs {
		return
	}
	beat, isBeat := msg.(*messages.Heartbeat)
	if !left.replaced || left.overloaded || (isBeat && beat.TimeoutMs > left.waitedMs) {
		left.leader = 0
		d.falseAlarm(left.waitedMs, now-left.heardAt, now)
	}
}
