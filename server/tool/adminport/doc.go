// Package adminport sends operator requests to a member of an ensemble, and defines what both ends share, such as the Endpoint of a route.
// It prefers the member's client port, which needs no further address and knows the client's identities, and falls back to the admin port.
package adminport
