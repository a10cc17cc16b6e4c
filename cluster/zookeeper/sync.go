package zookeeper

import (
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// syncStep is the progress of the exchange with the learner.
type syncStep uint8

const (
	syncWaiting     syncStep = iota // waiting for the observer to catch up with ZooKeeper
	syncDiscovery                   // waiting for the learner to accept the epoch
	syncSending                     // sending the data that the learner lacks
	syncAwaitingAck                 // waiting for the learner to make that data durable
	syncDone                        // forwarding each transaction as it arrives
	syncEpoch                       // paused until the learner has made a new epoch durable
)

const (
	partBytes  = 256 << 10 // size of one part, in bytes
	partsAhead = 8         // maximum number of parts in flight
)

// learnerSync takes the learner through discovery and synchronization, as a Troupe leader does, and holds back later messages until
// both phases are complete.
type learnerSync struct {
	step     syncStep
	epoch    uint32              // the epoch of the synchronization
	newest   uint32              // the newest epoch that was sent to the learner or is queued in the held field
	start    messages.Zxid       // the learner's last zxid before synchronization
	history  []messages.Proposal // the transactions that the learner lacks
	copied   *tree.Tree          // a complete tree that replaces the learner's, or nil
	image    *tree.Snapshot      // the snapshot of the tree in the copied field
	last     messages.Zxid       // the learner's last zxid after synchronization
	credits  int
	held     []any
	messages []any // messages to send to the learner now
}

// begin starts the synchronization once all transactions that the learner lacks, up to the zxid last, are available.
func (s *learnerSync) begin(epoch uint32, last messages.Zxid) {
	s.step, s.epoch, s.newest, s.last, s.credits = syncDiscovery, epoch, epoch, last, partsAhead
	s.messages = append(s.messages, &messages.LeaderInfo{Epoch: epoch})
}

// done reports whether the learner has been told to serve clients.
func (s *learnerSync) done() bool { return s.step >= syncDone }

// send queues a message for the learner, after all held messages.
func (s *learnerSync) send(m any) {
	s.held = append(s.held, m)
	s.release()
}

// newEpoch makes the learner persist an epoch before the learner receives any later message.
func (s *learnerSync) newEpoch(epoch uint32) {
	if s.step != syncWaiting && epoch > s.newest {
		s.newest = epoch
		s.send(EpochBegun{Epoch: epoch})
	}
}

func (s *learnerSync) release() {
	for s.step == syncDone && len(s.held) > 0 {
		m := s.held[0]
		if s.held = s.held[1:]; len(s.held) == 0 {
			s.held = nil
		}
		s.messages = append(s.messages, m)
		if _, ok := m.(EpochBegun); ok {
			s.step = syncEpoch
		}
	}
}

// epochKept resumes sending after the learner has persisted a new epoch.
func (s *learnerSync) epochKept() {
	if s.step == syncEpoch {
		s.step = syncDone
		s.release()
	}
}

// epochAck starts sending the data that the learner lacks.
func (s *learnerSync) epochAck(m *messages.EpochAck) error {
	if s.step != syncDiscovery {
		return errors.New("unexpected EpochAck from the learner")
	}
	if m.Last != s.start {
		return fmt.Errorf("the learner's history ends at %v, but ended at %v when the synchronization started", m.Last, s.start)
	}
	s.step = syncSending
	if s.copied != nil {
		s.image = s.copied.BeginSnapshot()
		s.messages = append(s.messages, &messages.SnapBegin{Zxid: s.copied.LastZxid(), Bytes: s.copied.DataSize()})
	}
	return s.parts()
}

func (s *learnerSync) credit() error {
	s.credits++
	return s.parts()
}

// parts sends as many parts as the learner has granted credits for.
func (s *learnerSync) parts() error {
	for s.step == syncSending && s.credits > 0 {
		switch {
		case s.image != nil:
			if err := s.snapshotPart(); err != nil {
				return err
			}
		case len(s.history) > 0:
			s.historyPart()
		default:
			s.step, s.history = syncAwaitingAck, nil
			s.messages = append(s.messages, &messages.NewLeader{Epoch: s.epoch, Last: s.last})
			return nil
		}
		s.credits--
	}
	return nil
}

func (s *learnerSync) snapshotPart() error {
	var chunk []byte
	done := false
	for !done && len(chunk) < partBytes {
		var err error
		done, err = s.image.Next(func(kind byte, record []byte) error {
			chunk = snapshot.AppendRecord(chunk, kind, record)
			return nil
		}, 1)
		if err != nil {
			return err
		}
	}
	s.messages = append(s.messages, &messages.SnapChunk{Records: chunk, Last: done})
	if done {
		s.image.Close()
		s.image, s.copied = nil, nil
	}
	return nil
}

func (s *learnerSync) historyPart() {
	n, bytes := 0, 0
	for n < len(s.history) && bytes < partBytes {
		bytes += len(s.history[n].Encoded)
		n++
	}
	s.messages = append(s.messages, &messages.History{Items: s.history[:n:n]})
	s.history = s.history[n:]
}

// promised handles NewLeaderAck and lets the learner serve clients.
func (s *learnerSync) promised() {
	if s.step != syncAwaitingAck {
		return
	}
	s.messages = append(s.messages, &messages.UpToDate{Epoch: s.epoch})
	s.step = syncDone
	s.release()
}
