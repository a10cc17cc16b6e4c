package messages

// Proposal is a transaction on its way to the log and the tree. Encoded is its one and only encoding (see
// EncodeTxn); Header and Body are the same thing as Go values, so that the server that made it needn't decode.
// Between servers only Origin, Ticket and Encoded travel; the receiver decodes the rest from them.
type Proposal struct {
	Header  TxnHeader `msgpack:"-"`
	Origin  ServerID  // whose client asked for it; 0: of the server that proposed it, or nobody's
	Ticket  RequestID // of the request that became this transaction, for the commit processor of the server that has it
	Encoded []byte
	Body    TxnBody `msgpack:"-"`
}

// Proposals is a batch that goes from prep to sync: consecutive zxids.
type Proposals struct {
	Items []Proposal
	Sent  int64 `msgpack:"-"` // as in Requests
}

// Committed is a batch that has become durable: on this server's disk when it runs alone, on a quorum's
// otherwise. Consecutive zxids; what is in it will happen on every server.
type Committed struct {
	Items []Proposal
	Sent  int64 `msgpack:"-"` // as in Requests
}

// Completion is the outcome of a request that becomes no transaction: a write that prep rejected (Err says why), or a sync, a
// linearizable read or a reattached session that has waited long enough (Err is ErrOK). Its client is answered when everything up to
// After is applied. Results has a code per operation of a multi.
type Completion struct {
	Origin  ServerID // whose client asked for it; 0: of the server that validated it
	Ticket  RequestID
	After   Zxid
	Err     ErrCode
	Results []ErrCode

	Rejection *Rejection `msgpack:"-"` // nil unless a custom stage or the memory limit rejected it; package zab sends it to learners
}

// Completions is a batch of them.
type Completions struct {
	Items []Completion
}

// Delivery is what the commit processor releases to final: a read (only Request), a committed transaction (Proposal, and Request
// when a client of this server waits for it) or a request that became no transaction (Request and Refusal).
type Delivery struct {
	Request  Request
	Proposal *Proposal
	Refusal  *Completion
}

// Deliveries is a batch of them: transactions in zxid order, each session's requests in its own order.
type Deliveries struct {
	Items    []Delivery
	recycled bool // see NewDeliveries
}

// Applied tells that the tree holds all transactions up to Zxid, and how many bytes of log they took.
type Applied struct {
	Zxid  Zxid
	Count int64
	Bytes int64
	// Operations is like Count, but counts each node that a transaction changed.
	Operations int64 `msgpack:"-"`
}

// DiskSpace tells that the log is about to run out of space, or that there is enough of it again.
type DiskSpace struct {
	Full bool
	Free int64 // bytes
}
