package zab

import "github.com/troupekeeper/troupe/messages"

// A learner measures the age of its data with its own clock, and with messages that every release sends. A Ping that confirms a Pong was
// sent after that Pong, and names the last committed transaction. Once the tree has that transaction, it has everything that was committed
// when the Pong was sent. The measurement therefore includes queues on the link, in the learner handler and in the pipeline.
//
// A learner whose data is too old serves no clients, but it continues to log and to acknowledge, because the quorum may need it.

// LearnerLags notifies the peer that this server's data has become too old to serve, or is recent enough again.
type LearnerLags struct {
	Generation int
	Lagging    bool
}

// lagLimit returns the age in milliseconds at which data is too old. Heartbeats are half a tick apart, so a healthy learner measures up to
// one tick.
func (o *Limits) lagLimit() int64 { return max(o.SyncLimit+o.Tick/2, 2*o.Tick) }

// transferLagLimit replaces lagLimit during a leadership transfer, so that the transfer has at least syncLimit on a healthy learner.
func (o *Limits) transferLagLimit() int64 { return o.lagLimit() + o.Tick }

// dataAge is a learner's measurement. Times are in monotonic milliseconds.
type dataAge struct {
	currentAt int64 // the tree has everything that was committed at this time
	heardAt   int64 // when the newest Pong that the leader has confirmed was sent
	lagging   bool
	pongs     []sentBeat // not confirmed yet, oldest first
	goals     []ageGoal  // not reached yet, oldest first
}

type sentBeat struct {
	beat uint64
	at   int64
}

// ageGoal states that nothing after zxid was committed at the given time.
type ageGoal struct {
	zxid messages.Zxid
	at   int64
}

// heartbeat records a Ping to which the learner replies now.
func (d *dataAge) heartbeat(m *messages.Ping, now int64) {
	n := 0
	for n < len(d.pongs) && d.pongs[n].beat <= m.Heard {
		n++
	}
	if n > 0 {
		d.heardAt = d.pongs[n-1].at
		d.goals, d.pongs = append(d.goals, ageGoal{m.Last, d.pongs[n-1].at}), d.pongs[n:]
	}
	// Linearizable reads cause thousands of heartbeats per second, and a sample is enough.
	if len(d.goals)+len(d.pongs) == 0 || now-d.sampled() >= checkInterval.Milliseconds() {
		d.pongs = append(d.pongs, sentBeat{m.Beat, now})
	}
}

func (d *dataAge) sampled() int64 {
	if n := len(d.pongs); n > 0 {
		return d.pongs[n-1].at
	}
	return d.goals[len(d.goals)-1].at
}

// check updates the field lagging for a tree that ends at applied, and reports whether it has changed. A lagging learner resumes one tick
// below the limit, so that the next heartbeat arrives before it would have to stop again.
func (d *dataAge) check(o *Limits, applied messages.Zxid, now int64) (changed bool) {
	for len(d.goals) > 0 && d.goals[0].zxid <= applied {
		d.currentAt, d.goals = max(d.currentAt, d.goals[0].at), d.goals[1:]
	}
	limit, was := o.lagLimit(), d.lagging
	if was {
		limit -= o.Tick
	}
	d.lagging = now-d.currentAt > limit
	return d.lagging != was
}
