package stage

import "github.com/troupekeeper/troupe/messages"

// Validation is a message that carries transactions from prep through the BeforeProposal stages and back to prep. If a stage delays
// some items, prep gets them back in several messages.
type Validation struct {
	Round int // the speculation round that prep is waiting for
	Items []ValidationItem
	// Accepted lists the transactions of earlier rounds that the tree may not have applied yet, in zxid order.
	Accepted []messages.Proposal
	// Filters has one function for each stage that the message has passed, which reports whether the stage needs a transaction. Prep uses
	// them for the following rounds, and accepts a round by itself if no stage needs any part of it.
	Filters []TxnFilter
}

// Spawned tells a stage that all stages of its pipeline exist. A message to a stage that does not exist yet is lost. Wrappers therefore
// wait for Spawned before they start their custom stages, and prep waits for it before it sends a Validation.
type Spawned struct{}

// TxnFilter reports whether a stage needs a request's transaction. Its results never change, and any goroutine may call it.
type TxnFilter func(*messages.Request, *messages.Proposal) bool

// ValidationItem is one transaction that prep has validated.
type ValidationItem struct {
	Index   int // position among the transactions of the round
	Request *messages.Request
	Txn     *messages.Proposal
	Code    messages.ErrCode // the code with which a stage rejected it, or ErrOK

	Rejection *messages.Rejection // that stage and its reason; nil if Code is ErrOK
	// EndsBatch is set if a stage wants prep to validate the later requests of the round again, in another round.
	EndsBatch bool
	// Tentative is set if the rejection may depend on the earlier transactions of the round. If one of those is rejected too, prep validates
	// the request again, in another round.
	Tentative bool
}
