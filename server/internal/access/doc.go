// Package access authenticates and authorizes the callers of the HTTP ports, and decides what they may see.
//
// A request carries credentials in the Authorization header, a client certificate, or neither. It is either rejected or passed on with
// the caller in its context. Each route has a Rule, and its handler needs no further access checks.
//
// Loopback is not a credential. Only the owner, which is root or the server's own user as proven by the operating system, may operate a
// server without a role, and only while no login is configured for the port.
//
// Identities come from the server's own auth.Registry, so a name means the same on the HTTP ports as in an ACL. Credentials never
// appear in logs or responses.
//
// A Filter hides node names on routes whose paths do not come through the pipeline. A path is visible if the caller could find it by
// listing children, from the root or from a subtree that it owns or shares. The member that serves a request filters the data of all
// members. A SecretFilter removes the text settings of custom stages unless they are known to be harmless, because any may be a key.
package access
