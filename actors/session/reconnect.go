package session

import "github.com/troupekeeper/troupe/messages"

// mayReconnect records a reconnect to a live session where logins are required, and reports whether to accept it (S3).
//
// A client logs in only after the handshake, and counts its timeout from there, so every accepted reconnect must renew the session in full
// (F5). A connection sends no touch before its login. Reconnects are therefore accepted for one timeout from the first one that no touch
// has followed, or longer while expiry is postponed. The session then expires as usual, after every lease has ended.
func (w *Wheel) mayReconnect(id messages.SessionID, now int64, postponed bool) bool {
	s := w.sessions[id]
	if s.loginDue == 0 {
		s.loginDue = now + int64(s.timeout)
	}
	return now <= s.loginDue || (postponed && now <= s.loginDue+maxPostponedMs)
}
