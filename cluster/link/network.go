package link

import (
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
)

// Network is how servers reach each other. The real ones are NewTCP and NewTLS; the seeded simulation has its own.
// Everything that a link needs to know about a connection is the contract of actors.Transport.
type Network interface {
	// Listen binds an address, host:port. Connections are handed out once the acceptor is started. Errors name the address.
	Listen(address string) (engine.Acceptor, error)
	// Dial opens a connection to host:port and returns at once. done is called exactly once, on any goroutine, with the
	// connection or with an error that names the address; it must not block. timeout covers everything from a resolved address
	// to a connection that is ready to be used; see Resolving for host names.
	// A transport that done gets belongs to the caller, who closes it.
	Dial(address string, timeout time.Duration, done func(engine.Transport, error))
}
