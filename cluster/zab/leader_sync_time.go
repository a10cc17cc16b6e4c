package zab

import "github.com/troupekeeper/troupe/messages"

// The time that a synchronization takes grows with the tree, so a fixed limit would prevent an ensemble with a large tree from ever
// forming. initLimit therefore limits the time without progress.

// graceBytesPerMs is the slowest rate at which a server is expected to process a snapshot: 25 MB per second.
const graceBytesPerMs = 25_000

// syncProgress is the state of a learner's synchronization, in milliseconds.
type syncProgress struct {
	advanced int64 // when the learner last confirmed a part; 0 if it has not
	// grace extends initLimit for the steps that process a whole snapshot and report nothing meanwhile: the leader verifies the file, and
	// the learner indexes the new tree or reloads its own after a truncation.
	grace int64
}

// syncPlanned notes the size of the leader's snapshot, including the log after it, at the start of a learner's synchronization.
func (l *Leader) syncPlanned(server messages.ServerID, snapshotBytes int64) {
	if s := l.learners[server]; s != nil {
		s.sync.grace = snapshotBytes / graceBytesPerMs
	}
}

// syncAdvanced notes that a learner has processed a part of the snapshot or the log.
func (l *Leader) syncAdvanced(server messages.ServerID, now int64) {
	if s := l.learners[server]; s != nil && s.phase == learnerSyncs {
		s.sync.advanced = now
	}
}

// syncDeadline returns the time at which a leader that is not established gives up. Only followers can postpone it.
func (e *establishment) syncDeadline() int64 {
	l := e.leader
	start := l.began + l.limits.EpochWait
	latest := start
	l.each(func(s *learnerState) {
		if !s.observer {
			latest = max(latest, max(start, s.sync.advanced)+s.sync.grace)
		}
	})
	return latest + l.limits.InitLimit
}
