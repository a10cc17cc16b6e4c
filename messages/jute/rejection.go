package jute

import (
	"bytes"

	"github.com/troupekeeper/troupe/messages"
)

// reasonsMarker is how Troupe's client asks for the reasons of rejections. It has the length of a password. Only a connection that has
// asked receives any of the following:
//
//   - The marker after its ConnectResponse, as a confirmation.
//   - A rejection record after the header of an error reply, which otherwise has no body, or after the results of a failed multi.
//   - A rejection notice, which is the last frame of a connection that is closed because a stage rejected a session or a reply.
const reasonsMarker = "troupe:reasons:1"

// AppendWantingReasons is like Append, but the request also asks for the reasons of rejections. r must include the ReadOnly field.
//
// A request for a new session carries the marker in its unused password field, because ClickHouse Keeper rejects a longer handshake. A
// request to resume a session is followed by the marker, so send it only after a server has confirmed that it gives reasons.
func (r ConnectRequest) AppendWantingReasons(dst []byte) []byte {
	if r.Session == 0 {
		r.Password = []byte(reasonsMarker)
		return r.Append(dst)
	}
	return append(r.Append(dst), reasonsMarker...)
}

// WantsReasons reports whether the client has asked for reasons. r is the ConnectRequest that was decoded from frame.
func WantsReasons(frame []byte, r *ConnectRequest) bool {
	if r.Session == 0 {
		return string(r.Password) == reasonsMarker
	}
	return bytes.HasSuffix(frame, []byte(reasonsMarker))
}

// AppendGivesReasons appends the server's confirmation to a ConnectResponse.
func AppendGivesReasons(dst []byte) []byte { return append(dst, reasonsMarker...) }

// GivesReasons reports whether the frame of a ConnectResponse ends with the server's confirmation.
func GivesReasons(frame []byte) bool { return bytes.HasSuffix(frame, []byte(reasonsMarker)) }

// XidRejection is the xid of a rejection notice: a reply header that is followed by a rejection record. A notice may take the place of the
// ConnectResponse, which starts with the protocol version 0 instead.
const XidRejection int32 = -1000

// AppendRejection appends a rejection record.
func AppendRejection(dst []byte, r *messages.Rejection) []byte {
	return AppendBool(AppendString(AppendString(dst, r.Stage), r.Reason), r.Reply)
}

// DecodeRejection reads a rejection record. It returns nil if the record is absent or malformed, and ignores any bytes after it.
func DecodeRejection(record []byte) *messages.Rejection {
	if len(record) == 0 {
		return nil
	}
	d := NewDecoder(record)
	stage, reason, reply := d.String(), d.String(), d.Bool()
	if d.Err() != nil || stage == "" {
		return nil //nolint:nilerr // the result is not an error: a malformed record means that there is no reason
	}
	r := messages.NewRejection(stage, reason)
	r.Reply = reply
	return r
}
