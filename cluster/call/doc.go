// Package call carries calls between members. Each call uses its own link, which closes when the call ends. A Party handles each end of
// a call; this package does not interpret the contents.
//
// Any process that can open a link can start a call, and can claim any server id. The accepting Party decides whether the caller is
// allowed to make the call (see package server/members).
package call
