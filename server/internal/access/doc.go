// Package access authenticates and authorizes the callers of the HTTP ports.
//
// A request carries credentials in the Authorization header, a client certificate, or neither. It is either rejected or passed on with
// the caller in its context. Each route has a Rule, and its handler needs no further access checks.
//
// Loopback is not a credential. Only the owner, which is root or the server's own user as proven by the operating system, may operate a
// server without a role, and only while no login is configured for the port.
//
// Identities come from the server's own auth.Registry, so a name means the same on the HTTP ports as in an ACL. Credentials never
// appear in logs or responses.
package access
