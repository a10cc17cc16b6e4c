// Package sasl defines the interfaces for SASL authentication (RFC 4422) as ZooKeeper's clients and servers use it. The two sides
// exchange tokens until the peer's identity is established.
//
// Each mechanism is implemented in a subpackage. An Exchange belongs to a single connection, whereas a Mechanism is safe for concurrent
// use.
package sasl
