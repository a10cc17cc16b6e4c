// Package access authenticates and authorizes the callers of the HTTP ports.
//
// A request carries credentials in the Authorization header, a client certificate, or neither. It is either rejected or passed on with
// the caller in its context. A handler is wrapped with the role that it requires and needs no further access checks.
//
// Identities come from the server's own auth.Registry, so a name means the same on the HTTP ports as in an ACL. Credentials never
// appear in logs or responses.
package access
