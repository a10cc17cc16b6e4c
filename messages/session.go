package messages

// PasswordLength is the size of a session's password in bytes.
const PasswordLength = 16

// Connect is a client's wish to open a session (Session 0) or to take up one that it has.
type Connect struct {
	Conn     ConnID
	Session  SessionID
	Password []byte
	Timeout  int32 // milliseconds, already within the server's limits
	Received int64 // monotonic microseconds
}

// SessionReady tells a connection that its session stands; requests may follow.
type SessionReady struct {
	Conn     ConnID
	Session  SessionID
	Timeout  int32
	Password []byte
}

// SessionRefused tells a connection that the session it asked for is not to be had.
type SessionRefused struct {
	Conn ConnID
}

// CloseConn ends a connection; Reason goes to the log.
type CloseConn struct {
	Conn   ConnID
	Reason string

	Why       EndReason  `msgpack:"-"`
	Rejection *Rejection `msgpack:"-"` // nil unless the cause is a custom stage's rejection of the session or of a reply
}

// ConnClosed tells that a connection has ended: its watches go, its session lives on.
type ConnClosed struct {
	Conn    ConnID
	Session SessionID
}

// ConnIdentities tells who a connection has proved to be from now on.
type ConnIdentities struct {
	Conn       ConnID
	Identities []Identity
}

// Touch tells the tracker that a session's client gave a sign of life at Now (monotonic milliseconds).
type Touch struct {
	Session SessionID
	Now     int64
}

// Revalidate asks the tracker whether a session lives, and renews its timeout if so. Server is the learner that asks, 0 for
// this server, which has checked the password itself.
type Revalidate struct {
	Server   ServerID
	Conn     ConnID
	Session  SessionID
	Timeout  int32
	Password []byte
	Ticket   RequestID `msgpack:"-"` // of the Reconnect that it stands for on the leader; 0 if there is none
}

// Revalidated is the answer. The session's tree is not older than After when its client is served; 0 asks for nothing.
type Revalidated struct {
	Server  ServerID
	Conn    ConnID
	Session SessionID
	Timeout int32
	Valid   bool
	After   Zxid
	Ticket  RequestID `msgpack:"-"` // as in the Revalidate
}

// Reconnect is a learner's Revalidate together with the barrier that would follow it (actors/stage/handshake.go). It is sent only to a
// leader that has FeatureReconnects.
type Reconnect struct {
	Ticket   RequestID // of the answer that waits in the learner's commit processor
	Conn     ConnID
	Session  SessionID
	Timeout  int32
	Password []byte
}

// ReconnectVerdict is the leader's decision about a Reconnect. It precedes the completion of the barrier.
type ReconnectVerdict struct {
	Ticket  RequestID
	Conn    ConnID
	Session SessionID
	Timeout int32
	Valid   bool
}

// SessionOpened tells that a session's createSession has been applied.
type SessionOpened struct {
	Session SessionID
	Timeout int32
}

// SessionClosed tells that a session's closeSession has been applied.
type SessionClosed struct {
	Session SessionID
}

// UpgradeRefused tells the request processor that a session which was to become everybody's stays local.
type UpgradeRefused struct {
	Session SessionID
}

// SessionsExpired tells the request processor that the time of sessions that only this server knows is over.
type SessionsExpired struct {
	Sessions []SessionID
}

// SessionInfo is one session of a recovered tree, for the tracker's start.
type SessionInfo struct {
	Session SessionID
	Timeout int32
}

// SessionMove records that a client has reattached its session at a server.
type SessionMove struct {
	Position Zxid // the leader's epoch, and the number of the move within that epoch
	Session  SessionID
	Server   ServerID
}

// SessionMoves holds all moves with a position above After and up to Last. A learner sends its latest ones before its EpochAck, to a leader
// that has announced FeatureSessionMoves. The leader replies with those that the learner lacks, and then sends each new one.
type SessionMoves struct {
	After, Last Zxid // both 0 from a learner that has no list
	InPlace     bool // the learner has kept its pipeline, and does not wait for the leader's TreeDigest
	Items       []SessionMove
}
