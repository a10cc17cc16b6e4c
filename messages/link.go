package messages

// LinkProtocol is the version of the conversation between servers. A link to a server that speaks another one is
// refused with a message that names both.
const LinkProtocol uint32 = 1

// Purpose says what a link between two servers is for.
type Purpose uint8

// The purposes of links. The numbers travel between servers.
const (
	ForElection Purpose = 1
	ForLearning Purpose = 2 // dialled by a learner to its leader
	ForCalls    Purpose = 3 // one Call
)

// Hello is the first message of both sides of a link. Incarnation tells one run of a server's process from another.
// Knock asks the other side, whose id is larger, to dial back: a pair of servers keeps the link that the larger one dialled. On a link
// for learning, which is never dialed back, it is always set, because a leader of 0.7 otherwise sends no HistoryCheck. On a link for a
// call, To is 0 if the caller does not know the other server's id, and From is 0 if the caller has no id yet.
type Hello struct {
	Protocol    uint32
	Purpose     Purpose
	From, To    ServerID
	Incarnation uint64
	Knock       bool
}

// HelloRefused is the last message of a link that is not to be: Reason names what both sides have.
type HelloRefused struct {
	Reason string
}

// KeepAlive says nothing but that the sender lives.
type KeepAlive struct{}

// TokenProof is one step of the exchange in which a learner proves that it has the join token. The leader sends a random challenge, and
// the learner replies with an HMAC of it.
type TokenProof struct {
	Value []byte
}
