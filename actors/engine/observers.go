package engine

import "github.com/troupekeeper/troupe/messages"

// ConnObserver is low-level server plumbing. It receives the requests and replies of one connection while a trace runs. Only the
// connection's actor calls it, and it must not block.
type ConnObserver interface {
	// Request is called for each request that is answered in order, so not for pings and logins. It must not modify the body.
	Request(xid int32, op messages.OpCode, body []byte, receivedUs int64)
	// Output is called with the fields of a messages.Output that has replies. It must not keep them.
	Output(frames []byte, pieces []messages.Piece)
	// Reply is called for a reply that the connection itself has produced.
	Reply(xid int32, code messages.ErrCode)
	// Closed is called when no further reply follows.
	Closed()
}

// Step describes work that an actor does for the requests in a message.
type Step struct {
	Actor   string            // the kind of actor
	Peer    messages.ServerID // the other member that the actor serves, or 0
	Message string            // the name of the work; if it is empty, the message's type is used
	BeganUs int64             // in monotonic microseconds; 0 means now
}

// StepObserver is low-level server plumbing. It is called at the start of a step, concurrently, and must not block. The caller calls end
// when the step is complete. The observer does not keep the message, which may be reused by then.
type StepObserver func(s Step, message any) (end func())
