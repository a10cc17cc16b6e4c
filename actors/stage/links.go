package stage

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// CustomLinks holds the addresses of the custom stages' wrappers, in order, for each hook point. Except for AfterCommit, each list ends
// with the address of the next built-in stage: the request processor for BeforeRequest, and prep for BeforePrep and BeforeProposal. The
// list for BeforeReply ends with nil, because replies then go to their connections.
type CustomLinks struct {
	BeforeRequest  []*actor.PID
	BeforePrep     []*actor.PID
	BeforeProposal []*actor.PID // prep sends transactions to the first wrapper and gets them back from the last
	AfterCommit    []*actor.PID
	BeforeReply    []*actor.PID
}

// RemotePrefix starts the string that is used as the client address when a custom stage submits its own requests.
const RemotePrefix = "stage:"

// Entry returns where a connection sends its requests: the first BeforeRequest stage if there is one, otherwise the request processor.
func (l *Links) Entry() *actor.PID {
	if l.Custom != nil {
		return l.Custom.BeforeRequest[0]
	}
	return l.Request
}

// ChecksWrites reports whether this server passes writes to a custom stage at BeforePrep or BeforeProposal.
func (l *Links) ChecksWrites() bool {
	return l.Custom != nil && (len(l.Custom.BeforePrep) > 1 || len(l.Custom.BeforeProposal) > 1)
}

// Links holds the addresses of a stage's neighbors. An actor's address is derived from its name, so the address is known before the
// actor is spawned. Links are valid for one generation of the pipeline, or until the next Relink.
type Links struct {
	// Request is the request processor, in every role.
	Request *actor.PID
	// Writes is the actor that write requests are sent to. On a leader or standalone server it is prep or the first BeforePrep stage. On a
	// follower or observer it is the link to the leader. It is nil on a read-only server.
	Writes *actor.PID
	// Proposal is a leader's proposal stage. It is nil in all other roles.
	Proposal *actor.PID
	// Sync is the stage that writes the transaction log. It is nil on a read-only server.
	Sync *actor.PID
	// Commit is the commit processor, in every role.
	Commit *actor.PID
	// Final is the stage that applies transactions and replies to clients, in every role.
	Final *actor.PID
	// Sessions is the session tracker. On a leader or standalone server it expires sessions, on a follower or observer it reports touches
	// to the leader, and on a read-only server it tracks local sessions.
	Sessions *actor.PID
	// LocalSessions tracks the sessions that only this server knows. It is nil if the server has none.
	LocalSessions *actor.PID
	// Snapshotter writes snapshots. It is nil on a read-only server.
	Snapshotter *actor.PID
	// Leader receives acknowledgments and queries. On the leader it is the leader actor, and on a follower or observer it is the link to
	// the leader. It is nil on a standalone or read-only server.
	Leader *actor.PID
	// Member is this server's own leader or learner actor. It is nil on a standalone or read-only server.
	Member *actor.PID
	// Commands is the actor that answers four-letter words. It lives as long as the server.
	Commands *actor.PID
	// Reads is used to answer reads that can bypass the pipeline. It is nil if all reads must go through the pipeline.
	Reads Reads
	// Custom holds the wrappers of the custom stages. It is nil if no custom stage is configured.
	Custom *CustomLinks

	// LeaderEpoch is the epoch of the leader. It is 0 on a standalone or read-only server.
	LeaderEpoch uint32
	// LeaderTakesReconnects is true on a learner whose leader accepts messages.Reconnect.
	LeaderTakesReconnects bool

	// LastZxid returns the zxid of the last transaction applied to this server's tree. It is safe for concurrent use.
	LastZxid func() messages.Zxid
}

// Reads is the interface for answering read requests on the goroutine of the requesting connection.
type Reads interface {
	// Answer answers as many requests from the start of a connection's batch as it can. It returns how many it answered, and their
	// replies. All earlier requests of the connection must have been answered. The upToDate callback reports whether the connection has
	// processed all its messages.
	Answer(items []messages.Request, upToDate func() bool) (n int, out messages.Output)
}

// Touches returns the session tracker to notify of active clients.
func (l *Links) Touches() *actor.PID {
	if l.LocalSessions != nil {
		return l.LocalSessions // the local tracker forwards the touches of global sessions
	}
	return l.Sessions
}
