package link

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// Servers exchange credentials between the two Hellos of an election link or a leader-learner link:
//
//	dialer                       acceptor
//	Hello (credentialsFlag) →
//	                           ← Credentials
//	Credentials →
//	                           ← Hello or HelloRefused
//
// Each side checks the other's credentials and logs a mismatch. A server that presents none is refused, unless it is a candidate.

// credentialsFlag is a bit in the Incarnation field of a dialer's Hello. It is stored there because Hello cannot be extended with new
// fields. An incarnation is a time in milliseconds shifted left by 20 bits, so it never uses this bit.
const credentialsFlag = 1 << 63

// CandidateIncarnation is the Incarnation of a server that waits to join an ensemble. Such a server has no credentials yet. It accepts an
// election link only to learn the members from the first notification, and sends nothing on it.
const CandidateIncarnation = 1

// credentialsLimit is the maximum size of a Credentials body, in bytes. It allows 255 entries with host names of the maximum length.
const credentialsLimit = 128 << 10

// Gate checks the identity of other servers. Links call it from any goroutine.
type Gate interface {
	// Credentials returns this server's current credentials.
	Credentials() *messages.Credentials
	// Check returns the reason why a link with a server must be refused, or nil. peer is nil for a candidate.
	Check(peer *messages.Credentials) error
	// JoinToken returns the token with which links prove and check that a learner belongs to the ensemble, or "" if there is none.
	JoinToken() string
}

// credentials handles the other side's credentials.
func (l *Stream) credentials(c *messages.Credentials) error {
	if l.gate == nil || l.phase != linkGreets || l.presented != nil || !l.dialled && !l.introduced {
		return fmt.Errorf("unexpected credentials from server %d", c.Server)
	}
	if c.Server != l.peer.From {
		return fmt.Errorf("server %d expected the credentials of server %d and received those of server %d", l.own.From, l.peer.From, c.Server)
	}
	if l.checkDialed != nil {
		if err := l.checkDialed(c); err != nil {
			return fmt.Errorf("link %w: %w", ErrRejected, err)
		}
	}
	l.presented = c
	if l.dialled {
		if err := l.put(l.gate.Credentials()); err != nil {
			return err
		}
	} else {
		l.phase = linkAsks
	}
	if err := l.gate.Check(c); err != nil {
		return fmt.Errorf("link %w: %w", ErrRejected, err)
	}
	return nil
}

// greet continues after a valid Hello.
func (l *Stream) greet(h messages.Hello) error {
	flagged := h.Incarnation&credentialsFlag != 0
	h.Incarnation &^= credentialsFlag
	l.peer = h
	checked := l.gate != nil && h.Purpose != messages.ForCalls
	if checked && l.unsupported(flagged) {
		return fmt.Errorf("link %w: %w", ErrRejected, messages.UnsupportedRelease(h.From, ""))
	}
	if err := l.challengeToken(); err != nil {
		return err
	}
	if checked && !l.dialled {
		l.introduced = true
		return l.put(l.gate.Credentials())
	}
	if checked && l.presented == nil {
		if err := l.gate.Check(nil); err != nil {
			return fmt.Errorf("link %w: %w", ErrRejected, err)
		}
	}
	if l.phase = linkAsks; l.dialled {
		l.phase = linkRuns
	}
	return nil
}

// unsupported reports whether the Hello that has just arrived is from an unsupported release. flagged is its credentialsFlag. Every
// supported release sets HeartbeatFlag and RenewalFlag together. The check of the features (zab/leader_features.go) would refuse such a
// server too, but only after it might have won an election.
func (l *Stream) unsupported(flagged bool) bool {
	if l.peer.Purpose == messages.ForElection && l.peer.Incarnation&(HeartbeatFlag|RenewalFlag) == HeartbeatFlag {
		return true
	}
	if l.dialled {
		candidate := l.peer.Purpose == messages.ForElection && l.peer.Incarnation == CandidateIncarnation
		return l.presented == nil && !candidate
	}
	return !flagged
}
