package stage

import (
	"crypto/sha256"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// SessionMark returns the bytes that end the password of every session that a custom stage opens from the client address remote. It
// returns nil if remote is not the address of a stage.
//
// Passwords are stored in the tree, so the mark lets a later instance of the stage find these sessions after a restart or on another
// member, without any node. Clients cannot choose their passwords, and the other 64 bits remain random.
func SessionMark(remote string) []byte {
	if !strings.HasPrefix(remote, RemotePrefix) {
		return nil
	}
	sum := sha256.Sum256([]byte(remote))
	return sum[:8]
}

// fenceBody marks the request of a Fence. Prep reads nothing from the body of a close.
const fenceBody = "troupe:fence"

// Fence returns a request for this server's own prep that closes a stage's session, and that no later request of any session overtakes.
func Fence(session messages.SessionID) messages.Request {
	return messages.Request{Session: session, Op: messages.OpCloseSession, Body: []byte(fenceBody)}
}

// IsFence reports whether Fence has returned a request.
func IsFence(r *messages.Request) bool {
	return r.Conn == 0 && r.Op == messages.OpCloseSession && string(r.Body) == fenceBody
}
