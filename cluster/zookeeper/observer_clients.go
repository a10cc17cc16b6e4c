package zookeeper

import (
	"bytes"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// This file handles the messages that the learner sends to its leader, mostly on behalf of clients.

// LearnerInfo records the learner's server id.
func (o *Observer) LearnerInfo(m *messages.LearnerInfo) { o.learner = m.Server }

// Learner handles the learner's replies during synchronization.
func (o *Observer) Learner(msg any) {
	var err error
	switch m := msg.(type) {
	case *messages.EpochAck:
		err = o.sync.epochAck(m)
	case *messages.SnapCredit:
		err = o.sync.credit()
	case *messages.NewLeaderAck:
		o.sync.promised()
	case EpochKept:
		o.sync.epochKept()
	}
	if err != nil {
		o.end(PhaseLooking, err.Error())
	}
}

// Beat asks the learner which sessions are active.
func (o *Observer) Beat() {
	if o.step != joinEnded {
		o.beat++
		o.sync.messages = append(o.sync.messages, &messages.Ping{Beat: o.beat, Heard: o.heard, Last: o.last})
	}
}

// Pong handles the learner's reply to Beat. The active sessions arrive through Touches.
func (o *Observer) Pong(m *messages.Pong) { o.heard = max(o.heard, m.Beat) }

// Touches records the sessions whose clients are active.
func (o *Observer) Touches(m *messages.Touches) {
	for _, id := range m.Sessions {
		o.touched[id] = struct{}{}
	}
}

// ping replies to the leader's heartbeat with the active sessions. ZooKeeper's leader expires sessions that no server reports. It
// expects no reply until this server is up to date.
func (o *Observer) ping(p *Packet) {
	if o.step != joinUpToDate {
		return
	}
	o.status.Proposed = p.Zxid
	o.status.Quiet++
	data := []byte{}
	for _, id := range slices.Sorted(maps.Keys(o.touched)) {
		if timeout, ok := o.sessions.timeouts[id]; ok {
			data = jute.AppendInt(jute.AppendLong(data, int64(id)), timeout)
		}
	}
	clear(o.touched)
	o.send(Packet{Type: PacketPing, Zxid: p.Zxid, Data: data})
}

// Requests handles client requests. Each session's requests arrive in order.
func (o *Observer) Requests(m *messages.Requests) {
	if o.step == joinEnded {
		return // the next leader receives them
	}
	for i := range m.Items {
		r := &request{Request: m.Items[i]}
		r.sync = r.Op == messages.OpSync || r.Fresh && r.Op.IsRead()
		o.submit(r)
	}
}

func (o *Observer) submit(r *request) {
	if code := r.check(o.zk34, o.maxRequestSize); code != messages.ErrOK {
		o.completeAfter(0, r, code, nil) // ZooKeeper has not ordered this request, so it has no place among the transactions
		return
	}
	o.requests.add(r)
	if o.step == joinUpToDate {
		r.sent++
		o.send(r.packet(o.zk34))
	}
}

// complete finishes a request that has no transaction of its own.
func (o *Observer) complete(r *request, code messages.ErrCode, results []messages.ErrCode) {
	o.completeAfter(o.last, r, code, results)
}

func (o *Observer) completeAfter(zxid messages.Zxid, r *request, code messages.ErrCode, results []messages.ErrCode) {
	o.outcomes = append(o.outcomes, messages.Completion{
		Origin: o.learner, Ticket: r.Ticket, After: zxid, Err: code, Results: results, Rejection: stage.RejectionOf(&r.Request),
	})
}

// completeUnknown closes the clients' connections instead of replying, because it is unknown whether these requests have been or will
// be executed.
func (o *Observer) completeUnknown(list ...*request) {
	for _, r := range list {
		o.complete(r, messages.ErrSessionMoved, nil)
	}
}

// answered returns the request that produced a transaction, or nil.
func (o *Observer) answered(h *messages.TxnHeader) *request {
	r, before := o.requests.answered(h)
	o.completeUnknown(before...)
	return r
}

// synced completes the oldest pending sync. By now this server has every transaction that was committed when the leader received that
// sync.
func (o *Observer) synced() {
	if r := o.requests.synced(); r != nil {
		o.complete(r, messages.ErrOK, nil)
	}
}

// resume sends the pending requests to a leader that this server has just caught up with.
//
// If the leader is unchanged and only the connection is new, requests from the old connection may still be in flight, and the sessions
// are still bound to the old connection. The clients must then reattach their sessions, as they would with a ZooKeeper observer.
func (o *Observer) resume() {
	again := o.joined == o.epoch
	o.joined = o.epoch
	for _, r := range o.requests.takeAll() {
		harmless := r.Op == messages.OpCreateSession || r.Op == messages.OpCloseSession // repeating these has no effect
		gone := r.Conn != 0 && r.Op != messages.OpCloseSession && !o.alive(r.Conn)
		if again && !harmless || gone || r.sent >= maxSends {
			o.completeUnknown(r)
			continue
		}
		o.submit(r)
	}
	for _, m := range o.revalidations {
		o.sendRevalidate(m)
	}
	o.out.Reattach = o.out.Reattach || again
}

// Revalidate asks the leader whether a session that a client wants to reattach is still alive. The password is checked here, because it
// is not sent to the leader.
func (o *Observer) Revalidate(m *messages.Revalidate) {
	switch {
	case o.step == joinEnded:
	case !bytes.Equal(m.Password, txn.Password(m.Session)):
		o.replyRevalidated(m, false)
	default:
		o.revalidations = append(o.revalidations, m)
		if o.step == joinUpToDate {
			o.sendRevalidate(m)
		}
	}
}

func (o *Observer) sendRevalidate(m *messages.Revalidate) {
	o.send(Packet{Type: PacketRevalidate, Zxid: noZxid, Data: jute.AppendInt(jute.AppendLong(nil, int64(m.Session)), m.Timeout)})
}

func (o *Observer) revalidated(p *Packet) {
	d := jute.NewDecoder(p.Data)
	id, valid := messages.SessionID(d.Long()), d.Bool()
	if d.Err() != nil {
		o.disconnect("ZooKeeper's leader at %s sent an invalid REVALIDATE packet: %v", o.status.Leader, d.Err())
		return
	}
	i := slices.IndexFunc(o.revalidations, func(m *messages.Revalidate) bool { return m.Session == id })
	if i < 0 {
		return
	}
	m := o.revalidations[i]
	o.revalidations = slices.Delete(o.revalidations, i, i+1)
	if _, ok := o.sessions.timeouts[id]; ok && valid {
		o.sessions.timeouts[id] = m.Timeout
	}
	o.replyRevalidated(m, valid)
}

// replyRevalidated queues the reply after all transactions received so far, because the client may have seen any of them.
func (o *Observer) replyRevalidated(m *messages.Revalidate, valid bool) {
	o.forward()
	o.sync.send(&messages.Revalidated{
		Server: m.Server, Conn: m.Conn, Session: m.Session, Timeout: m.Timeout, Valid: valid, After: o.last,
	})
}
