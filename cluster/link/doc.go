// Package link implements the connections between the servers of an ensemble: dialing, the handshake, framing, TLS and SASL.
//
// A link is an actor. It encodes the messages that its owner sends to it, and delivers the other server's messages to the owner as
// pointers, in order, between one Up and one Down. The invariants are:
//
//   - A link is exactly one connection and never reconnects.
//   - Messages arrive in order and without gaps until the link is down, except that other messages may overtake the client requests
//     that a learner forwards (see Stream.Put).
//   - The acceptor replies to a Hello only after an actor has adopted the link, and otherwise sends the reason for the refusal. The dialer
//     can therefore always log why it was refused, and a link never appears to be up while no actor reads it.
//   - An unknown peer that sends nothing costs only a small buffer for two seconds.
//
// The life cycle of a link is:
//
//	dialed:   New → dial → Hello → Up …                               → Down
//	accepted: listener → Hello → Accepted → Adopt by the owner → Up … → Down
//
// An owner that fails must be stopped, not restarted, because the link closes with it.
package link
