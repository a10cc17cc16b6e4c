package zookeeper

import (
	"bufio"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// Event is the input from ZooKeeper's leader to Observer: a packet, a committed transaction, or a copy of the leader's whole tree.
type Event struct {
	Packet
	Txn *txn.Txn // nil unless the packet is a transaction
	// Copy is the tree built from the leader's snapshot and the transactions after it. It precedes PacketUpToDate if the leader sent a
	// snapshot.
	Copy *Copy
}

// Copy is a leader's tree.
type Copy struct {
	Tree   *tree.Tree
	Digest digest // the tree's digest according to the leader
}

// digest is ZooKeeper's tree digest, if the leader has reported it.
type digest struct {
	sum   uint64
	known bool
}

// after updates the digest for a transaction. Rejected requests and session creations carry no digest and do not change it.
func (d *digest) after(t *txn.Txn) {
	if t.Checked {
		*d = digest{t.Digest, true}
		return
	}
	switch b := t.Body.(type) {
	case *messages.CreateSessionTxn:
	case *messages.MultiTxn:
		d.known = d.known && len(b.Ops) == 0
	default:
		d.known = false
	}
}

// Stream reads events from a leader. It consumes a snapshot itself, together with all transactions up to PacketUpToDate, because
// ZooKeeper's snapshots are fuzzy and only consistent with those transactions.
type Stream struct {
	r        *bufio.Reader
	proposed []txn.Txn // proposals that are not committed yet
	snapshot bool      // the next bytes are a snapshot
	copying  *zookeeper.Builder
	last     messages.Zxid // the last zxid of the copy
	digest   digest
	waiting  []Event // events to return before reading more
}

// streamBuffer is the size of the read buffer, in bytes.
const streamBuffer = 64 << 10

// NewStream returns a Stream that reads from r, which must be at the start of a packet.
func NewStream(r *bufio.Reader) *Stream { return &Stream{r: r} }

// Next returns the next event. Errors caused by invalid input wrap ErrPacket, txn.ErrFormat or tree.ErrRecord.
func (s *Stream) Next() (Event, error) {
	for {
		if len(s.waiting) > 0 {
			e := s.waiting[0]
			s.waiting = s.waiting[1:]
			return e, nil
		}
		if s.snapshot {
			s.snapshot = false
			if err := s.readSnapshot(); err != nil {
				return Event{}, fmt.Errorf("read the leader's snapshot: %w", err)
			}
		}
		p, err := ReadPacket(s.r)
		if err == nil {
			err = s.take(p)
		}
		if err != nil {
			return Event{}, err
		}
	}
}

// Buffered reports whether more input has already arrived.
func (s *Stream) Buffered() bool { return len(s.waiting) > 0 || s.r.Buffered() > 0 }

func (s *Stream) take(p Packet) error {
	switch p.Type {
	case PacketProposal:
		t, err := txn.Decode(p.Data)
		if err == nil {
			s.proposed = append(s.proposed, t)
		}
		return err
	case PacketCommit, PacketCommitAndActivate:
		return s.commit(p.Zxid)
	case PacketInform:
		return s.inform(p, p.Data)
	case PacketInformAndActivate:
		const leader = 8 // the data starts with the 8-byte id of the designated leader
		if len(p.Data) < leader {
			return fmt.Errorf("%w: a reconfiguration of only %d bytes", ErrPacket, len(p.Data))
		}
		return s.inform(p, p.Data[leader:])
	case PacketSnap:
		s.snapshot, s.last = true, p.Zxid
	case PacketUpToDate:
		if err := s.copied(); err != nil {
			return err
		}
	default:
	}
	s.waiting = append(s.waiting, Event{Packet: p})
	return nil
}

// commit releases the proposal with the given zxid. Some leaders send an observer a commit before they send its transaction.
func (s *Stream) commit(zxid messages.Zxid) error {
	for len(s.proposed) > 0 && s.proposed[0].Header.Zxid <= zxid {
		t := s.proposed[0]
		if s.proposed = s.proposed[1:]; t.Header.Zxid == zxid {
			return s.committed(&t)
		}
	}
	return nil
}

func (s *Stream) inform(p Packet, data []byte) error {
	for len(s.proposed) > 0 && s.proposed[0].Header.Zxid <= p.Zxid {
		s.proposed = s.proposed[1:]
	}
	t, err := txn.Decode(data)
	if err != nil {
		return err
	}
	return s.committed(&t)
}

func (s *Stream) committed(t *txn.Txn) error {
	zxid := t.Header.Zxid
	if t.Body == nil { // a check operation, which a client may send outside a multi
		t.Body = &messages.MultiTxn{}
	}
	if s.copying == nil {
		s.waiting = append(s.waiting, Event{Packet: Packet{Type: PacketInform, Zxid: zxid}, Txn: t})
		return nil
	}
	if zxid > s.last {
		if !zxid.Follows(s.last) {
			return fmt.Errorf("%w: transaction %v does not follow %v", errGap, zxid, s.last)
		}
		s.last = zxid
		s.digest.after(t)
	}
	return s.copying.Apply(t)
}

// errGap indicates that transactions are missing. The observer then reconnects and synchronizes again.
var errGap = errors.New("gap in the leader's history")

// signature terminates a snapshot that a leader sends.
const signature = "BenWasHere"

func (s *Stream) readSnapshot() error {
	s.copying, s.digest = zookeeper.NewBuilder(), digest{}
	if err := s.copying.ReadNodes(s.r); err != nil {
		return err
	}
	end, err := readBuffer(s.r, len(signature))
	if err == nil && string(end) != signature {
		err = fmt.Errorf("%w: the snapshot ends with the unexpected signature %q", ErrPacket, end)
	}
	return err
}

// copied completes the copy, if there is one.
func (s *Stream) copied() error {
	if s.copying == nil {
		return nil
	}
	t, err := s.copying.Finish(s.last)
	s.copying = nil
	if err != nil {
		return fmt.Errorf("load the leader's snapshot: %w", err)
	}
	s.waiting = append(s.waiting, Event{Copy: &Copy{Tree: t, Digest: s.digest}})
	return nil
}

// observerInfo returns an observer's first packet. It does not report the epochs that this server has seen, because a leader that is
// just being elected would then start an even higher epoch.
func observerInfo(self messages.ServerID) Packet {
	const protocol = 0x10000
	data := jute.AppendLong(nil, int64(self))
	data = jute.AppendInt(data, protocol)
	const configuration = 0 // the known version of ZooKeeper's configuration; the leader rejects a version that it does not know
	return Packet{Type: PacketObserverInfo, Data: jute.AppendLong(data, configuration)}
}
