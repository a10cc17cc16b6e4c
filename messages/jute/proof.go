package jute

import "bytes"

// proofMarker precedes the confirmation of reasons in a ConnectResponse, so only a client that has asked for reasons receives it. Clients
// that do not know the marker ignore it.
const proofMarker = "troupe:proofs:1"

// TouchesPerTimeout is the resolution with which a member of an ensemble reports a client's activity to its leader. The reported activity
// is older than the client's last request by at most the session timeout divided by this number.
const TouchesPerTimeout = 32

// AppendProvesSessions appends two promises to a ConnectResponse: the server keeps to TouchesPerTimeout, and a sync completes only after
// a quorum has replied to a heartbeat that also collects the activity of clients. A client can then prove with syncs alone that its session
// is alive. AppendGivesReasons must follow.
func AppendProvesSessions(dst []byte) []byte { return append(dst, proofMarker...) }

// ProvesSessions reports whether the frame of a ConnectResponse contains the promises of AppendProvesSessions.
func ProvesSessions(frame []byte) bool {
	return bytes.HasSuffix(frame, []byte(proofMarker+reasonsMarker))
}
