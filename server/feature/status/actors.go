package status

import (
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// Actors describes the actors of one server: how requests flow through them, how busy they are, and which one supervises which. It is
// the response of GET /actors and GET /console/api/actors. Its lists are never null.
type Actors struct {
	Member  messages.ServerID `json:"member"`  // 0 on a standalone server
	Members []int             `json:"members"` // the members that can be requested; empty on a standalone server
	// Problem is a sentence that explains why the member's actors are unknown. If it is set, all later lists are empty.
	Problem string `json:"problem,omitempty"`

	State State `json:"state"`
	// WindowSeconds is the length of the period that the rates and shares cover.
	WindowSeconds float64 `json:"window_seconds"`
	// LatencyUs is the mean time from reading a request to replying, in that period. It is absent if Problem is set.
	LatencyUs *int64 `json:"latency_us,omitempty"`

	Nodes      []ActorNode `json:"nodes"` // those on the path of requests come first, in the order in which a write passes them
	Edges      []ActorEdge `json:"edges"`
	Bottleneck *Bottleneck `json:"bottleneck"` // null on an idle or healthy server
	Tree       []ActorTree `json:"tree"`       // the actors that have no parent
}

// ActorNode is one actor, or a group of actors of one kind.
type ActorNode struct {
	// ID is unique within a server and survives restarts. Examples: connection, request, prep, proposal, sync, leader, learner, commit,
	// final, stage-audit (a custom or built-in stage), learnerhandler-2 (the leader's actor for member 2).
	ID    string `json:"id"`
	Label string `json:"label"` // a short name for people
	About string `json:"about"` // one sentence about its job
	// Kind is pipeline, connections, stage, consumer (a durable consumer), replication, or support. Only support actors have no edges.
	Kind  string `json:"kind"`
	Place string `json:"place,omitempty"` // the hook point of a stage or consumer
	// Peer is the member at the other end of a learner handler or of the learner actor.
	Peer messages.ServerID `json:"peer,omitempty"`
	// Step is the position on the path of a write, from 0 for the connections. Parallel actors share a step. It is -1 for support actors.
	Step  int  `json:"step"`
	Group bool `json:"group"` // the node stands for any number of actors
	Count int  `json:"count"` // how many actors it stands for
	// State is up or stuck (in one call). A stage can have any value of Stage.State.
	State string `json:"state"`
	Loop  string `json:"loop"` // stages, connections or own; actors on one loop share one CPU

	PerSecond float64 `json:"messages_per_second"` // one message can be a batch of requests
	// RequestsPerSecond counts requests or transactions. It is null for an actor that does not count them.
	RequestsPerSecond *float64 `json:"requests_per_second"`
	Mailbox           int64    `json:"mailbox"` // messages in the mailbox
	// Waiting counts the requests or transactions that wait for this actor, wherever they are queued.
	Waiting int64 `json:"waiting"`
	// Busy is the share of the time, from 0 to 1, in which the actor was working or blocked. For a stage it includes the time in which
	// the stage held an item.
	Busy   float64 `json:"busy"`
	Detail string  `json:"detail,omitempty"` // a short measurement, such as "fsync 12 ms"

	Restarts    int64         `json:"restarts"`     // failures since the server started; each restarts or replaces the actor
	LastFailure *ActorFailure `json:"last_failure"` // null if there was none

	Rejected      int64         `json:"rejected,omitempty"`       // requests that a stage has rejected since the server started
	LastRejection *ActorFailure `json:"last_rejection,omitempty"` // the operation, path and reason of the last one
}

// ActorEdge is a path along which work flows between two nodes.
type ActorEdge struct {
	From  string `json:"from"`
	To    string `json:"to"`
	Label string `json:"label"`          // requests, writes, proposals, acks, commits or replies
	Back  bool   `json:"back,omitempty"` // it leads to an earlier step; without these edges the graph has no cycle
}

// Bottleneck is the actor that delays requests the most.
type Bottleneck struct {
	Node string `json:"node"` // an ActorNode.ID
	// Cause is stage (slow), stuck, disk, followers, distance (the round trip to distant or overloaded followers), leader (a learner waits
	// for its leader), limit (a client limit) or cpu.
	Cause  string `json:"cause"`
	Reason string `json:"reason"` // one sentence
	// DelayUs is how long it delays a request that passes it, or 0 if that is unknown.
	DelayUs int64 `json:"delay_us,omitempty"`
	// Paused distinguishes a process that did not run from a saturated one. Both have the cause cpu.
	Paused bool `json:"paused,omitempty"`
	// Member is another member whose actors show more about the cause, or 0.
	Member messages.ServerID `json:"member,omitempty"`
}

// ActorTree is an actor, or a group of actors of one kind, with the actors that it supervises.
type ActorTree struct {
	Name string `json:"name"`
	Node string `json:"node"` // the ActorNode.ID with its measurements; empty if it has none
	// Count is the number of running actors. It is 0 for an actor that has stopped and is listed because it has failed.
	Count       int           `json:"count"`
	OnFailure   string        `json:"on_failure"` // the consequence of a panic, such as "the pipeline is rebuilt"
	Restarts    int64         `json:"restarts"`
	LastFailure *ActorFailure `json:"last_failure"` // null if there was none
	Children    []ActorTree   `json:"children"`
}

// ActorFailure is a panic of an actor, a failure of a stage, or a request that a stage has rejected.
type ActorFailure struct {
	At time.Time `json:"at"`
	// Message has no secrets. A caller that is not an admin gets a placeholder.
	Message string `json:"message"`
}
