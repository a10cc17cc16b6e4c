// Package subject starts and stops the servers under test as separate processes, either standalone or as an ensemble.
//
// The caller supplies a [Subject], which configures and starts one server, and a [Layout]. The package provides the client addresses,
// the process IDs and the current leader.
//
// Every subject gets the same configuration file, fresh directories and loopback ports. If a server exits while the caller is waiting
// for it, the wait fails with an error that names the server's log file. With [Layout.RoundTrip], each member's file lists relays in
// place of the other members' ports.
package subject
