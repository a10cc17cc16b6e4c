package zookeeper

import (
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// Observer decides which packets to send to ZooKeeper's leader and which messages to send to this server's learner. It does no I/O and
// has no clock. Each method handles one message, and Flush returns the output accumulated since the last call.
//
//   - After a new leader has announced its epoch, the exchange is ACKEPOCH with the last zxid, DIFF or a snapshot, NEWLEADER, ACK,
//     UPTODATE and ACK. From then on this server is in sync with the leader and forwards client requests to it.
//   - The first time, the learner is then synchronized as it would be by a Troupe leader. Later ZooKeeper leaders only add
//     transactions.
//   - A leader sends its history before a quorum has it. Until UPTODATE, the next leader may lack the end of that history, so none of
//     it is forwarded to the learner.
//   - A request waits for its transaction. If the leader is lost, the next leader's history completes the requests whose transactions
//     it contains. The other requests were never executed and are sent again.
type Observer struct {
	self           messages.ServerID
	alive          func(messages.ConnID) bool // reports whether a client connection still exists
	sums           *Sums                      // nil if digests are not compared
	maxRequestSize int                        // maximum size of a request packet, in bytes
	members        string                     // this ensemble's membership; if empty, the copy keeps ZooKeeper's

	step          joinStep
	epoch         uint32 // the highest epoch seen
	joined        uint32 // the epoch of the last leader that this server was in sync with
	zk34          bool   // the leader runs ZooKeeper 3.4
	last          messages.Zxid
	unconfirmed   []*txn.Txn // the leader's transactions after the zxid in the last field, held back until UPTODATE
	digest        digest     // ZooKeeper's digest at the zxid in the last field
	sessions      *sessions
	requests      requests
	revalidations []*messages.Revalidate
	touched       map[messages.SessionID]struct{}

	learner  messages.ServerID // this server's Troupe id
	sync     learnerSync
	beat     uint64
	heard    uint64
	informs  []messages.Proposal   // transactions to send to the learner
	outcomes []messages.Completion // completions to send before those transactions
	status   Status
	out      Output
}

// Output is what Flush returns.
type Output struct {
	Leader  []byte // packets for ZooKeeper's leader
	Learner []any
	// HangUp requests closing the connection to ZooKeeper's leader and looking for the next one. The status has the reason.
	HangUp bool
	// End, if not empty, makes the actor stop following ZooKeeper. It is the reason that is reported to the learner.
	End string
	// Reattach requests closing all client connections that have a session, because ZooKeeper's leader accepts their writes only after
	// they have reattached their sessions.
	Reattach bool
	Status   Status
}

// joinStep is the progress of the exchange with ZooKeeper's leader.
type joinStep uint8

const (
	joinDisconnected joinStep = iota // there is no leader
	joinAwaitingMode                 // waiting for DIFF, TRUNC or SNAP
	joinCopying                      // receiving transactions until UPTODATE
	joinUpToDate                     // this server is up to date
	joinEnded                        // permanently stopped
)

// defaultBuffer is ZooKeeper's default jute.maxbuffer in bytes. Every ZooKeeper release accepts packets of up to jute.maxbuffer +
// bufferExtra bytes.
const (
	defaultBuffer = 1_048_575
	bufferExtra   = 1024
)

// NewObserver creates the observer for a server with the given starting state.
func NewObserver(o *Options, start Start, alive func(messages.ConnID) bool) *Observer {
	maxRequestSize := o.MaxBuffer
	if maxRequestSize == 0 {
		maxRequestSize = defaultBuffer
	}
	last := start.Tree.LastZxid()
	return &Observer{
		self: o.Self, alive: alive, sums: o.Sums, maxRequestSize: maxRequestSize + bufferExtra, members: o.Members,
		epoch: start.Epoch, last: last, sessions: newSessions(start.Tree), requests: newRequests(),
		touched: map[messages.SessionID]struct{}{}, sync: learnerSync{start: last},
		status: Status{Phase: PhaseLooking, Epoch: last.Epoch(), Zxid: last},
	}
}

// Connected starts the exchange with the leader at address, which leads or is starting the given epoch. It returns an error if that
// leader must not be followed.
func (o *Observer) Connected(address string, epoch uint32) error {
	if o.step != joinDisconnected {
		return errors.New("this server is not looking for a ZooKeeper leader")
	}
	if epoch < o.epoch {
		return fmt.Errorf("%s is the leader of epoch %d, but the later epoch %d has already been seen", address, epoch, o.epoch)
	}
	o.step, o.epoch, o.status.Epoch, o.status.Leader = joinAwaitingMode, epoch, epoch, address
	last := o.last
	if last.Counter() == 0 { // no transaction has a zero counter
		last = noZxid
	}
	const noPromise = -1
	o.send(Packet{Type: PacketAckEpoch, Zxid: last, Data: jute.AppendInt(nil, noPromise)})
	return nil
}

// Lost records that there is no leader, and the reason.
func (o *Observer) Lost(reason string) {
	if o.step == joinEnded {
		return
	}
	o.step, o.unconfirmed = joinDisconnected, nil
	o.status.Phase, o.status.Reason, o.status.Leader, o.status.Quiet = PhaseLooking, reason, "", 0
}

func (o *Observer) disconnect(format string, args ...any) {
	o.Lost(fmt.Sprintf(format, args...))
	o.out.HangUp = true
}

// stop permanently stops following ZooKeeper, for an error that a retry would only repeat.
func (o *Observer) stop(format string, args ...any) {
	o.end(PhaseStopped, fmt.Sprintf(format, args...))
}

func (o *Observer) end(phase Phase, reason string) {
	if o.step == joinEnded {
		return
	}
	o.step = joinEnded
	o.status.Phase, o.status.Reason, o.status.Leader, o.status.Quiet = phase, reason, "", 0
	o.out.HangUp, o.out.End = true, reason
}

func (o *Observer) send(p Packet) { o.out.Leader = p.Append(o.out.Leader) }

// Take handles an event from the leader.
func (o *Observer) Take(e Event) {
	switch {
	case o.step == joinDisconnected || o.step == joinEnded:
	case e.Copy != nil:
		o.copied(e.Copy)
	case e.Txn != nil && o.step != joinUpToDate:
		o.unconfirmed = append(o.unconfirmed, e.Txn)
	case e.Txn != nil:
		o.transaction(e.Txn)
	default:
		o.packet(&e.Packet)
	}
}

func (o *Observer) packet(p *Packet) {
	switch p.Type {
	case PacketDiff:
		o.begins(PhaseCopying)
	case PacketTrunc:
		o.truncate(p.Zxid)
	case PacketSnap:
		o.snapshot()
	case PacketNewLeader:
		o.newLeader(p)
	case PacketUpToDate:
		o.upToDate()
	case PacketPing:
		o.ping(p)
	case PacketSync:
		o.synced()
	case PacketRevalidate:
		o.revalidated(p)
	default:
		o.disconnect("ZooKeeper's leader at %s sent a packet of type %d, which is unexpected for an observer", o.status.Leader, p.Type)
	}
}

func (o *Observer) begins(phase Phase) {
	if o.step != joinAwaitingMode {
		o.disconnect("ZooKeeper's leader at %s started a synchronization unexpectedly", o.status.Leader)
		return
	}
	o.step, o.status.Phase, o.status.Reason = joinCopying, phase, ""
}

// truncate handles TRUNC, which a leader sends if it lacks this server's last transaction. An observer has only committed transactions,
// so it never needs to discard any.
func (o *Observer) truncate(after messages.Zxid) {
	if after < o.last {
		o.stop("history mismatch: this server has transactions up to %v, but ZooKeeper's leader at %s has none after %v. Check that this "+
			"server follows the right ensemble; if it does, restart this server with an empty data directory", o.last, o.status.Leader, after)
		return
	}
	o.begins(PhaseCopying)
}

// snapshot handles SNAP, which a leader sends if its log does not reach back to this server's last transaction. If this server is
// serving clients, the outcome of their pending writes can then no longer be determined.
func (o *Observer) snapshot() {
	if o.sync.step != syncWaiting {
		o.end(PhaseLooking, "this server was disconnected from ZooKeeper's leader for too long and needs a full snapshot")
		return
	}
	o.begins(PhaseCopying)
}

// copied replaces this server's tree with the leader's.
func (o *Observer) copied(c *Copy) {
	last := c.Tree.LastZxid()
	if last < o.sync.start {
		o.truncate(last)
		return
	}
	if o.members != "" {
		c.Tree.NameMembers(o.members)
	}
	o.last, o.digest, o.sessions = last, c.Digest, newSessions(c.Tree)
	o.sync.history, o.sync.copied, o.status.Zxid = nil, c.Tree, last
}

func (o *Observer) newLeader(p *Packet) {
	if o.step != joinCopying {
		o.disconnect("ZooKeeper's leader at %s sent NEWLEADER unexpectedly", o.status.Leader)
		return
	}
	if o.zk34 = len(p.Data) == 0; !o.zk34 {
		o.configured(string(p.Data))
	}
	o.ack()
}

// configured records ZooKeeper's membership. This server's id may be listed as an observer, but not as a voter: the leader would
// mistake this server's heartbeats for those of the voter, and could continue without a quorum.
func (o *Observer) configured(text string) {
	o.status.Members = text
	members, _ := messages.ParseMembership(text) // an unparsable membership is treated as empty
	if m, ok := members.Member(o.self); ok && m.Role == messages.Participant {
		o.stop("server.%d is a ZooKeeper server at %v: followZookeeperId must not be the id of any ZooKeeper server", o.self, m.Addresses[0])
	}
	// The first session of that server would stop this one, possibly after clients have moved here.
	if m, ok := members.Member(messages.MaxServerID); ok && m.Role == messages.Participant {
		o.stop("the ZooKeeper server at %v has the id 255, so its clients' ephemeral nodes would never expire: give it another id",
			m.Addresses[0])
	}
}

func (o *Observer) ack() { o.send(Packet{Type: PacketAck, Zxid: messages.MakeZxid(o.epoch, 0)}) }

// upToDate handles UPTODATE. This server now has the leader's history, which includes everything that earlier leaders committed.
func (o *Observer) upToDate() {
	if o.step != joinCopying {
		o.disconnect("ZooKeeper's leader at %s sent UPTODATE unexpectedly", o.status.Leader)
		return
	}
	if !o.takeHistory() {
		return
	}
	o.ack()
	o.step, o.status.Phase = joinUpToDate, PhaseFollowing
	if o.sync.step == syncWaiting {
		o.synchronize()
	} else {
		o.newEpoch(o.epoch)
	}
	o.resume()
}

// synchronize starts bringing the learner up to the observer's last zxid.
func (o *Observer) synchronize() {
	if t := o.sync.copied; t != nil && t.LastZxid() == o.sync.start { // the learner's own tree should be the same
		o.sync.copied = nil
		if o.last == o.sync.start {
			o.digest = digest{zookeeper.Digest(t), true}
		}
	}
	if o.sums != nil && o.digest.known {
		o.sums.Expect(o.last, o.digest.sum)
	}
	o.sync.begin(o.epoch, o.last)
}

func (o *Observer) newEpoch(epoch uint32) {
	o.forward()
	o.sync.newEpoch(epoch)
}

// UpToDate reports whether this server is in sync with ZooKeeper's leader and receives its regular pings.
func (o *Observer) UpToDate() bool { return o.step == joinUpToDate }

// Flush returns and clears the pending output.
func (o *Observer) Flush() Output {
	o.forward()
	out := o.out
	out.Learner, o.sync.messages = o.sync.messages, nil
	o.out = Output{}
	o.status.Waiting = o.requests.count
	out.Status = o.status
	if !o.sync.done() {
		out.Status.Zxid = o.sync.start
		if out.Status.Phase == PhaseFollowing {
			out.Status.Phase = PhaseCopying
		}
	}
	return out
}

// TakeOver stops following ZooKeeper, or returns the reason why it cannot.
func (o *Observer) TakeOver(m *TakeOver) error {
	switch {
	case o.step == joinEnded:
		return fmt.Errorf("this server no longer follows ZooKeeper: %s", o.status.Reason)
	case m.To == 0:
		o.end(PhaseTakenOver, "this server's ensemble continues without ZooKeeper")
		return nil
	case !o.sync.done():
		return errors.New("this server does not have all of ZooKeeper's data yet")
	case o.step != joinDisconnected:
		return fmt.Errorf("ZooKeeper's leader at %s is still connected: stop all ZooKeeper servers first", o.status.Leader)
	case o.last != m.Zxid:
		return fmt.Errorf("this server has ZooKeeper's history up to %v, not up to %v", o.last, m.Zxid)
	}
	o.forward()
	o.sync.send(&messages.TransferLeadership{To: m.To, Zxid: m.Zxid})
	o.end(PhaseTakenOver, "this server's ensemble continues without ZooKeeper")
	o.out.End = "" // the learner ends the link itself when it is done
	return nil
}
