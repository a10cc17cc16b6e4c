package messages

// Members use calls for everything outside the consensus protocol, such as metrics, files and operator commands. Each call has its own
// link. Both sides send their data in parts, with credit-based flow control.

// Call is the caller's first message. Name identifies the operation. Arguments is JSON or empty.
type Call struct {
	Name      string
	Arguments []byte
}

// CallPart is one part of the request body or the response. Last marks the final part. Failure, which only a final part may have,
// explains why the data is incomplete.
type CallPart struct {
	Bytes   []byte
	Last    bool
	Failure string
}

// CallCredit allows the other side to send Parts more parts.
type CallCredit struct {
	Parts uint32
}
