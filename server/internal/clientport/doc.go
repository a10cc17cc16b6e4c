// Package clientport defines the names that servers and HTTP clients share for operator requests over the client port.
package clientport

const (
	// Scheme is the URL scheme of requests that are sent to a client port.
	Scheme = "troupe"
	// ReducedHeader marks a successful response that omits details because the caller has no role.
	ReducedHeader = "X-Troupe-Reduced"
)
