package txn

import (
	"encoding/binary"

	"github.com/troupekeeper/troupe/messages"
)

// Password returns the password that ZooKeeper assigns to a session and expects from its client. It is derived from the session id with
// the linear congruential generator of java.util.Random, so anyone who knows the id can compute it.
func Password(id messages.SessionID) []byte {
	const (
		secret     = 0xb3415c00
		multiplier = 0x5deece66d
		increment  = 0xb
		mask       = 1<<48 - 1
	)
	password := make([]byte, messages.PasswordLength)
	state := (uint64(id) ^ secret ^ multiplier) & mask
	for at := 0; at < len(password); at += 4 {
		state = (state*multiplier + increment) & mask
		binary.LittleEndian.PutUint32(password[at:], uint32(state>>16))
	}
	return password
}
