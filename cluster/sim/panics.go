package sim

import (
	"bytes"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// kinds are the kinds of actors that the fault "an actor panics" chooses from. TestPanicInEachActor checks that none is missing.
var kinds = []string{
	"request", "prep", "proposal", "sync", "commit", "final", "sessions", "localsessions", "snapshotter", "sweeper",
	"bucket", "connection", "listener", "leader", "learner", "learnerhandler", "syncsender", "link", "peerlistener",
	"election", "electionpeer", "peer", "diskmonitor", "peerdisk", "epochpreparer",
}

// poisonShare is how many times more often a panic is caused by a request than by a fault in a given kind of actor.
const poisonShare = 3

// armPanic makes an actor panic on one of its next messages, or lets a client send a request that causes a panic.
func (w *World) armPanic() bool {
	s := w.victim()
	if s == nil || s.life.armed != nil {
		return false
	}
	choices := kinds[:len(kinds):len(kinds)]
	for _, st := range w.stages {
		choices = append(choices, "stage-"+st.StageID())
	}
	i, left := w.rand.IntN(len(choices)+poisonShare), 1+w.rand.IntN(20)
	if i < len(choices) {
		s.armPanic(choices[i], left, time.Second)
		return true
	}
	for _, c := range w.clients {
		if v := c.visit; v != nil && v.s == s && v.ready && !v.closing && !c.idle && !c.reads {
			v.sendPoison()
			return true
		}
	}
	return false
}

const poisonPath = "/poison"

// poke is the message on which an idle actor panics.
type poke struct{}

// armPanic makes an actor of a kind panic on its nth message from now. If that has not happened after the time idle, the newest such actor
// is sent a message for the purpose.
func (s *server) armPanic(kind string, nth int, idle time.Duration) {
	l, armed := s.life, &armedPanic{kind: kind, left: nth}
	l.armed = armed
	s.w.later(idle, func() {
		if pid := l.newest[kind]; s.life == l && l.armed == armed && pid != nil {
			armed.left = 1
			l.rt.System.Root.Send(pid, poke{})
		}
	})
}

// sendPoison sends a write that changes prep's overlay and then makes prep panic. The usual checks require that it has no effect.
func (v *visit) sendPoison() {
	v.c.w.stats.add("request that causes a panic")
	v.c.w.mayRefuse(messages.ErrSystemError)
	v.ask(question{op: messages.OpMulti, path: poisonPath}, jute.AppendMulti(nil, []jute.MultiOp{
		{Op: messages.OpCreate, Record: jute.CreateRequest{Path: poisonPath, ACL: actortest.OpenACL()}},
		{Op: messages.OpCreate, Record: jute.CreateRequest{Path: poisonPath + "/child", ACL: actortest.Poison{}.ACL("write")}},
	}))
}

// checkContained fails the run if a log line reports a contained panic that no fault has caused. Containment must not hide bugs.
func (s *server) checkContained(line []byte) {
	if bytes.Contains(line, []byte("only that request fails: ")) && !bytes.Contains(line, []byte("poisoned write")) {
		s.w.fail("panic", "%s: %s", s.name, line)
	}
}
