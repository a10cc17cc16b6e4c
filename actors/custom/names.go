package custom

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
)

// Types that custom stages share with the built-in stages.
type (
	// Place is a hook point: the position of a stage in the pipeline.
	Place = stage.Place
	// Role is a server's role in its ensemble.
	Role = stage.Role
	// Class determines what happens when a stage fails.
	Class = engine.FailureClass
)

// The hook points.
//
//	connection → [BeforeRequest] → request → … → [BeforePrep] → prep ⇄ [BeforeProposal] … → commit → final
//	           ← [BeforeReply] ← final → [AfterCommit]
const (
	// BeforeRequest receives all requests of this server's clients except pings. The stage may reject or delay them.
	BeforeRequest = stage.BeforeRequest
	// BeforePrep receives all writes of the ensemble, on the leader or on a standalone server. The stage may reject or delay them.
	BeforePrep = stage.BeforePrep
	// BeforeProposal receives each transaction that prep has validated, before the transaction is sent to any other server. It runs on the
	// leader or on a standalone server. The stage may reject the transaction. Prep waits for the result, and after a rejection it
	// revalidates the other writes in the same batch. The stage may therefore receive those writes again, with different zxids.
	BeforeProposal = stage.BeforeProposal
	// AfterCommit receives each committed transaction in zxid order, after it is applied to this server's tree. The stage cannot reject
	// it.
	AfterCommit = stage.AfterCommit
	// BeforeReply receives all replies of this server except replies to pings, each together with its request. A reply is sent to the
	// client after the stage has returned that reply. Rejecting a reply closes the connection.
	BeforeReply = stage.BeforeReply
	// Service is the Place of a stage without a hook point. It receives no items, and no request waits for it. It does not run on a read-only
	// server. Package server/service provides the Go client for it.
	Service = stage.Service
)

// The roles of a server.
const (
	RoleStandalone = stage.RoleStandalone
	RoleLeader     = stage.RoleLeader
	RoleFollower   = stage.RoleFollower
	RoleObserver   = stage.RoleObserver
	RoleReadOnly   = stage.RoleReadOnly
)

// The failure classes that a stage may have.
const (
	// Rebuildable stages are restarted individually after a failure.
	Rebuildable = engine.Rebuildable
	// When an Ordered stage fails, the whole pipeline is restarted. The exception is an item that also makes a new instance panic: only
	// that item fails, whatever the policy. At AfterCommit, a panic while the stage holds items restarts only the stage.
	Ordered = engine.Ordered
)
