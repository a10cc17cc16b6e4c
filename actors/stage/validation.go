package stage

import "github.com/troupekeeper/troupe/messages"

// Validation travels from prep through the BeforeProposal stages and back to prep. It returns in parts if a stage delays some items.
type Validation struct {
	Round int // the speculation round that prep is waiting for
	Items []ValidationItem
}

// ValidationItem is one transaction that prep has validated.
type ValidationItem struct {
	Index   int // position among the transactions of the round
	Request *messages.Request
	Txn     *messages.Proposal
	Code    messages.ErrCode // the code with which a stage rejected it, or ErrOK
}
