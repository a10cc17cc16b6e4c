// Package loopback lets parts of a server connect to it as clients, without a socket. Requests made on behalf of an operator then pass
// through the normal pipeline, in order with all other requests, and appear in the audit log under the operator's name.
//
// The server assigns the identities of such a client, without authentication. Nothing outside the process can connect.
package loopback
