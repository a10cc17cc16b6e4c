package messages

// The conversation between a leader and a learner (follower or observer), in the order of its phases: discovery,
// synchronisation, broadcast. Junqueira, Reed, Serafini, DSN 2011, section IV; what must be durable before which message
// is said in package cluster.

// LearnerInfo is a learner's first message: what it has promised so far.
type LearnerInfo struct {
	Server        ServerID
	Observer      bool
	AcceptedEpoch uint32
	Config        Zxid // version of its active membership
}

// LeaderInfo announces the epoch that the leader wants to begin. 0 says that the learner may not follow: the ensemble was recovered
// without it, see RecoveryMark.
type LeaderInfo struct {
	Epoch uint32
}

// EpochAck accepts it; AcceptedEpoch is durable. Fresh is false when the learner had promised this very epoch before: such
// a promise doesn't count again.
type EpochAck struct {
	Fresh        bool
	CurrentEpoch uint32
	Last         Zxid // the learner's last logged transaction
}

// HistoryCheck comes before the learner's history is changed: the leader's transaction of that zxid has that XXH64, 0 if it has none.
// A learner that has another one there is of another history, and must not go on.
type HistoryCheck struct {
	Zxid Zxid
	Sum  uint64
}

// Truncate asks the learner to remove all transactions beyond After, which never became history.
type Truncate struct {
	After Zxid
}

// Truncated tells where the learner's log ends now, durably: at After or, if it has no such transaction, before.
type Truncated struct {
	Last Zxid
}

// SnapBegin announces a snapshot that replaces the learner's whole state. Bytes is the size of its records.
type SnapBegin struct {
	Zxid  Zxid
	Bytes int64
}

// SnapChunk is a part of its records: kind (one byte), length (uvarint) and bytes of each. The learner answers with a
// SnapCredit when it has taken it in, and the leader sends a bounded number ahead.
type SnapChunk struct {
	Records []byte
	Last    bool // the snapshot is whole with this one
}

// SnapCredit asks for one more chunk.
type SnapCredit struct{}

// History is transactions that the learner lacks, in order, without a gap to what it has. They are part of the leader's
// history, so they are applied without a further message.
type History struct {
	Items []Proposal
}

// ProposedMembers comes before NewLeader when the leader's history holds a change of members of which nobody knows yet
// whether it is committed: until the leader is established a quorum must be one of these members, too. Members is the
// text of the new membership.
type ProposedMembers struct {
	Members string
}

// NewLeader ends the synchronisation: Last is where the learner's history must end now. Members is the membership's text.
type NewLeader struct {
	Epoch   uint32
	Last    Zxid
	Config  Zxid
	Members string
}

// NewLeaderAck promises that everything up to NewLeader is durable, the current epoch last.
type NewLeaderAck struct {
	Epoch uint32
}

// UpToDate lets the learner serve clients.
type UpToDate struct {
	Epoch uint32
}

// Propose hands followers transactions to be logged and acknowledged, consecutive zxids.
type Propose struct {
	Items []Proposal
}

// Ack tells that the learner's log is durable up to Zxid.
type Ack struct {
	Server ServerID
	Zxid   Zxid
}

// Commit tells that everything up to Zxid is committed.
type Commit struct {
	Zxid Zxid
}

// Offer tells a follower that the leader's log is durable up to Zxid, and that the two servers are a quorum. The follower may commit
// those transactions once it has logged them. It is sent only to a follower that has FeatureFollowerCommit.
type Offer struct {
	Zxid Zxid
}

// Inform hands observers transactions that are committed already.
type Inform struct {
	Items []Proposal
}

// Ping is the leader's heartbeat. Heard is the latest beat that it knows the learner to have answered: a learner whose
// answers don't arrive can tell so by it.
type Ping struct {
	Beat  uint64
	Heard uint64
	Last  Zxid // committed
}

// Pong is the learner's answer. DiskFull tells that it has no room for more log: it had better not lead.
type Pong struct {
	Server   ServerID
	Beat     uint64
	DiskFull bool
}

// DiskWait is exchanged between a learner and a leader that has FeatureDiskWaits. The learner sends Ms, the age of its oldest disk
// operation, whenever that changes. Only after that does the leader send Shared, which is true while too many disks are equally slow for
// the learner's withdrawal to help.
type DiskWait struct {
	Ms     int64
	Shared bool
}

// Touches are the sessions whose clients gave a sign of life at a learner since its last report.
type Touches struct {
	Sessions []SessionID
}

// Followers tells a leader's prep, on one server, which servers acknowledge proposals at the moment, the leader among them,
// by rising id. Some of them may not be voters yet.
type Followers struct {
	Servers   []ServerID
	Observers []ServerID `msgpack:"-"` // that are in sync, by rising id
	Outsiders []Member   `msgpack:"-"` // the own lines of the servers that are not members, as far as they have sent them
}

// RemoteCompletions are the outcomes of requests that become no transaction and whose clients are connected to Server: rejected
// writes, syncs and linearizable reads.
type RemoteCompletions struct {
	Server ServerID
	Items  []Completion
}

// SyncRequests are syncs that prep has passed on in the order of the writes around them: they are answered when everything
// proposed before them is committed, and the leader has proved that it still leads.
type SyncRequests struct {
	Items []SyncRequest
}

// SyncRequest is one of them. After is the last transaction proposed before it; 0: it is a linearizable read, which needs what is
// committed, on the leader or through an Offer, when the leader hears of it.
type SyncRequest struct {
	Server ServerID
	Ticket RequestID
	After  Zxid
}

// SessionOwnership tells prep that a session's client is now connected to Server: writes that come from elsewhere are of
// an older connection.
type SessionOwnership struct {
	Session SessionID
	Server  ServerID
}

// TransferLeadership is a leader's last message to a learner that is up to date: everything up to Zxid is committed, every request
// that prep has validated is answered, and To is to lead next. To itself is also told which servers own the sessions: its prep must
// reject a write that a client has left behind on an older connection.
type TransferLeadership struct {
	To    ServerID
	Zxid  Zxid
	Homes []SessionOwnership
}
