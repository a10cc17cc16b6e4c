// Package call carries calls between members. Each call uses its own link, which closes when the call ends. A Party handles each end of
// a call; this package does not interpret the contents.
//
// Any process that can open a link can make a call. Calls are protected like all links between members: by TLS and SASL, or by a
// private network.
package call
