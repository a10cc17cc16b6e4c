package peer

import (
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// With readonlymode.enabled, a member serves reads while it looks for a leader. It serves them from the state that it would bring into its
// next role, including the end of its log. That state may be old, and may be truncated later, so clients must ask for this mode.
//
// ZooKeeper's read-only mode has the same weakness. Only a leader knows whether an ensemble-wide session is still alive, so the server
// neither accepts nor expires such a session, and closes the client's connection instead.

// readOnlyDelay is how long a server looks for a leader before it serves reads, unless a tick is longer. Most searches end sooner, and
// clients are better off with a server that accepts writes.
const readOnlyDelay = 2 * time.Second

// readOnlyDue reports that the search with the given number has lasted long enough.
type readOnlyDue struct{ search int64 }

func (m *Machine) scheduleReadOnly() {
	if m.config.ReadOnlyMode && m.in.MayVote { // a server that has lost its data has nothing to serve
		m.after(max(readOnlyDelay, m.config.Tick), readOnlyDue{m.status.Looking})
	}
}

// readOnly is the state in which a pipeline serves reads during an election. It ends before a role starts, because the role changes the
// tree.
type readOnly struct {
	*Machine
	pipeline int
}

// serveReads enters the state readOnly. It may wait.
func (s *looking) serveReads() {
	if s.stall.stalled { // this server would not notice the next leader
		s.scheduleReadOnly()
		return
	}
	s.generation++
	next := &readOnly{s.Machine, s.generation}
	s.state = next
	env := stage.Env{Tree: tree.NewShared(s.data.Tree), Role: stage.RoleReadOnly}
	s.await(StartPipeline{s.generation, env}, func(outcome Done) {
		if outcome.Err != nil {
			next.end(outcome.Err.Error(), nil)
			return
		}
		s.gate.openReadOnly()
		s.status.ReadOnly = true
		s.status.show()
		s.log(Warn, "no leader yet: serving reads to clients that allow read-only mode (readonlymode.enabled)",
			"zxid", s.in.Applied, "ms", s.nowMs()-s.search.startedMs)
	})
}

func (s *readOnly) handle(event Event) {
	switch e := event.(type) {
	case election.Restarted:
		s.search.start()
	case *messages.Elected:
		s.end("a leader was elected", e)
	case Recover:
		s.end("the ensemble is being recovered", nil)
		s.send(Self, e) // until the pipeline has stopped, the answer is ErrNotLooking
	default:
		s.outdated(event)
	}
}

func (s *readOnly) owns(e ChildFailed) bool { return e.Pipeline == s.pipeline }

// end closes the connections and stops the pipeline. next is the role that starts then, or nil if the search continues.
func (s *readOnly) end(reason string, next *messages.Elected) {
	s.log(Info, "leaving read-only mode: "+reason)
	s.gate.close("the server is leaving read-only mode", reasonLooking)
	s.status.ReadOnly = false
	s.status.show()
	s.stopChildren(AllChildren, &endingReads{s.Machine, next})
}

// endingReads is the state in which the read-only pipeline stops.
type endingReads struct {
	*Machine
	next *messages.Elected // the role that starts then, or nil if the search continues
}

func (s *endingReads) handle(event Event) {
	switch e := event.(type) {
	case childrenStopped:
		if e.state == s {
			s.proceed()
		}
	case *messages.Elected:
		s.next = e
	case election.Restarted:
		if s.next == nil {
			s.search.start()
		}
	default:
		s.outdated(event)
	}
}

func (s *endingReads) proceed() {
	if s.next != nil {
		s.join(s.next)
		return
	}
	s.state = &looking{s.Machine}
	s.scheduleReadOnly()
}
