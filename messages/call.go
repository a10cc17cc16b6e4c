package messages

// A call is a request from one member to another. Calls are used for everything outside the consensus protocol, such as metrics, files
// and operator commands. Each call has its own link. Both sides send their data in parts, with credit-based flow control.

// Call is the caller's first message. Name identifies the operation. Arguments is JSON or empty.
type Call struct {
	Name      string
	Arguments []byte
}

// CallPart is one part of the request body or the response. The Last field marks the final part. In that part, the Failure field
// explains why the data is incomplete. In the part before it, that field may have the error's code.
type CallPart struct {
	Bytes   []byte
	Last    bool
	Failure string
}

// CallCredit allows the other side to send more parts. The Parts field says how many.
type CallCredit struct {
	Parts uint32
}
