package stage

import (
	"crypto/sha256"
	"strings"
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
