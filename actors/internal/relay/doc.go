// Package relay presents a socket that an actor owns as a net.Conn, for code that blocks, such as an HTTP server.
//
// The actor's side never blocks. Memory is bounded in both directions: the actor stops reading while Full is true, and only one Output
// is in flight at a time.
package relay
