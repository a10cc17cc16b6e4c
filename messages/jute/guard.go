package jute

import "github.com/troupekeeper/troupe/messages"

// Guard is a Troupe extension for a delete, setData or setACL outside a multi. It is a stricter condition than a version, because it
// also detects a node that was deleted and recreated. The guard is appended to a request whose version field is GuardedVersion, so a
// leader that does not support guards sees a wrong version and rejects the request. If the node does not match the guard, the error is
// ErrBadVersion.
type Guard struct {
	Czxid                      messages.Zxid
	Version, Aversion, Creates int32 // -1 matches any value; a count of creates above 2³¹-1 is compared modulo 2³¹
}

// GuardedVersion is the value of a request's version field that indicates that a Guard follows the request.
const GuardedVersion = -2

// guardSize is the length of a Guard in bytes.
const guardSize = 8 + 3*4

// Append appends the record.
func (g *Guard) Append(dst []byte) []byte {
	return AppendInt(AppendInt(AppendInt(AppendLong(dst, int64(g.Czxid)), g.Version), g.Aversion), g.Creates)
}

// DecodeGuard reads the guard that follows a record with the given version. ok is false if there is none.
func DecodeGuard(d *Decoder, version int32) (g Guard, ok bool) {
	if version != GuardedVersion || d.Err() != nil || len(d.Rest()) != guardSize {
		return g, false
	}
	return Guard{Czxid: messages.Zxid(d.Long()), Version: d.Int(), Aversion: d.Int(), Creates: d.Int()}, true
}
