package connection

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// These are the messages from a socket to its actor.
type (
	chunkRead   struct{ bytes []byte }
	streamEnded struct{ err error }
	restWritten struct{ err error }
	closeLate   struct{} // closeGrace is over
)

// socket reads, writes and closes a transport for a connActor or an operatorActor. It never blocks.
type socket struct {
	rt        *engine.Runtime
	owner     *actor.PID
	transport engine.Transport
	in        reading
	out       writing
	end       closing

	id         messages.ConnID
	lastWriter *atomic.Uint64 // see budgets
}

// post sends a message to the socket's actor. Any goroutine may call it.
func (s *socket) post(msg any) { s.rt.System.Root.Send(s.owner, msg) }

func (s *socket) postAfter(wait time.Duration, msg any) engine.Timer {
	root, owner := s.rt.System.Root, s.owner // even a stopped timer can keep its function, which must not refer to the actor
	return s.rt.Clock.After(wait, func() { root.Send(owner, msg) })
}

// reading is the flow control of a socket's input. A transport that is too far ahead pauses itself: the actor pauses it only when the
// mailbox is empty, which is too late for a busy client.
type reading struct {
	ahead  atomic.Int64 // bytes that the transport has read and the actor has not handled yet
	held   atomic.Bool  // the transport has paused itself
	paused bool         // the actor has paused the transport
}

// readAhead is how many bytes of one connection may wait in its mailbox: two reads of the transport.
const readAhead = 128 << 10

// received is the callback of the transport.
func (s *socket) received(chunk []byte, err error) {
	if len(chunk) == 0 {
		s.post(streamEnded{err})
		return
	}
	if s.in.ahead.Add(int64(len(chunk))) >= readAhead {
		// Keep this order: pause runs once more after the chunk, sees held, and resumes.
		s.transport.Pause(true)
		s.in.held.Store(true)
	}
	s.post(chunkRead{chunk})
}

func (s *socket) consumed(chunk []byte) { s.in.ahead.Add(-int64(len(chunk))) }

// pause stops or resumes reading. The actor calls it whenever its mailbox is empty.
func (s *socket) pause(stop bool) {
	if held := s.in.held.Swap(false); held || stop != s.in.paused {
		s.in.paused = stop
		s.transport.Pause(stop)
	}
}

type closeState uint8

const (
	socketOpen     closeState = iota
	socketDraining            // the socket closes as soon as its output is written
	socketClosed
)

// closing is the progress of a socket's close.
type closing struct {
	state    closeState
	progress bool         // the client has taken output since the timer was set
	timer    engine.Timer // sends closeLate in the state socketDraining
}

// closeGrace is how long a client may take for the next restSize bytes of a connection that ends. Without a limit, a client
// that does not read would hold the connection indefinitely.
const closeGrace = 10 * time.Second

// drain reports whether the socket can close without losing output. If not, restWritten or closeLate follows.
func (s *socket) drain() bool {
	if s.out.state == writeIdle {
		return true
	}
	if s.end.state == socketOpen {
		s.startGrace()
	}
	return false
}

func (s *socket) startGrace() {
	s.end = closing{state: socketDraining, timer: s.postAfter(closeGrace, closeLate{})}
}

// extendGrace handles closeLate. It reports whether the client is still reading, and therefore gets more time.
func (s *socket) extendGrace() bool {
	if s.closed() || !s.end.progress {
		return false
	}
	s.startGrace()
	return true
}

func (s *socket) closed() bool { return s.end.state == socketClosed }

// close closes the transport. It discards the output, because the transport lingers, and this socket with it.
func (s *socket) close() {
	if s.end.state == socketDraining {
		s.end.timer.Stop()
	}
	s.end, s.out = closing{state: socketClosed}, writing{}
	s.transport.Close()
}
