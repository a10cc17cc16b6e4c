package engine

import "github.com/troupekeeper/troupe/messages"

// ClientEventKind is the kind of a ClientEvent. Its value appears in JSON.
type ClientEventKind string

// The kinds of events. The last three concern all clients of a server, and have no session.
const (
	ClientDisconnected ClientEventKind = "disconnected" // a connection that served the session has closed
	ClientRefused      ClientEventKind = "refused"      // a connection has closed before it could resume or, with Session 0, open a session
	ClientDenied       ClientEventKind = "denied"       // a request has failed with ErrNoAuth
	ClientFailed       ClientEventKind = "failed"       // a write has failed with another error, which is in Text
	SessionCondemned   ClientEventKind = "condemned"    // this server has decided to end the session, and is about to request that
	SessionEnded       ClientEventKind = "ended"        // this server has removed the session
	ServerPaused       ClientEventKind = "paused"       // the process did not run
	ServerLeaderless   ClientEventKind = "leaderless"   // the server could not serve its clients
	ServerStalled      ClientEventKind = "stalled"      // the server was waiting for its disk
)

// ClientEvent is low-level server plumbing. It describes an event that may be needed later to explain what happened to a client.
type ClientEvent struct {
	Kind      ClientEventKind
	Session   messages.SessionID
	Conn      messages.ConnID // it is still in the ConnTable, unless it has closed before the event
	Reason    messages.EndReason
	Text      string          // details for people, without paths or secrets; for a denial, the name of the stage that caused it
	Op        messages.OpCode // that was denied
	Paths     []string        // the denied path or the deleted ephemeral nodes; the observer copies those that it keeps
	TimeoutMs int32           // of the session, or 0 if the caller does not know it
	ForMs     int64           // how long the server has been paused, leaderless or stalled
	Address   string          // of a client that has no entry in the ConnTable
	Claimed   string          // the known user whose password the client has failed to prove
	Held      bool            // the server was not reading the connection, because of flow control or a limit
}

// Notify passes an event to the ClientObserver, if there is one.
func (m *Metrics) Notify(e ClientEvent) {
	if observe := m.ClientObserver.Load(); observe != nil {
		(*observe)(e)
	}
}

// ErrorCounters counts failed replies. The index is the negated error code, and 0 stands for all codes outside the range.
type ErrorCounters [128]Counter

// Count counts a reply with an error code other than ErrOK. It does nothing on nil.
func (c *ErrorCounters) Count(code messages.ErrCode) {
	if c == nil {
		return
	}
	if code > 0 || int(code) <= -len(c) {
		code = 0
	}
	c[-code].Inc()
}
