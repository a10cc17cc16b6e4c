// Package delay relays TCP connections as a long link would. It needs no privileges.
//
// Each direction is a delay line: it keeps reading while earlier data waits, so the delay does not limit the throughput. Its buffer is
// bounded, and a full one blocks the sender. The end of a stream is delayed like data, and a new connection takes one round trip.
//
// The link neither loses packets nor has TCP's slow start. A connection that the target refuses is accepted and then reset.
package delay
