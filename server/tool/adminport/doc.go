// Package adminport sends operator requests to a member of an ensemble. It prefers the member's client port, which needs no further
// address and knows the client's identities, and falls back to the admin port.
package adminport
