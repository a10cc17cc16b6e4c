package link

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// A learner that has a join token proves it to a leader that has one, together with the exchange of credentials:
//
//	learner                      leader
//	Hello (tokenFlag) →
//	                           ← TokenProof (challenge), Credentials
//	TokenProof, Credentials →
//
// The token is never sent, and a proof is valid only for one challenge and one pair of server ids. A missing or wrong proof does not end
// the link, because members keep serving together while the token is changed. The leader decides; see Accepted.LacksToken.

// tokenFlag is a bit in the Incarnation field of a learner's Hello, like credentialsFlag. A leader without a token sends no challenge.
const tokenFlag = 1 << 61

// tokenExchange is the state of the exchange on one link.
type tokenExchange struct {
	token     string // "" if this server has none
	challenge []byte // nil until it was sent or received
	proven    bool
}

// tokenOf returns the join token of a gate, or "" if g is nil.
func tokenOf(g Gate) string {
	if g == nil {
		return ""
	}
	return g.JoinToken()
}

func (x *tokenExchange) mac(learner, leader messages.ServerID) []byte {
	h := hmac.New(sha256.New, []byte(x.token))
	_, _ = fmt.Fprintf(h, "troupe learner %d %d %x", learner, leader, x.challenge) // writing to a hash never fails
	return h.Sum(nil)
}

// offerToken marks the Hello of a learner that has a join token.
func (l *Stream) offerToken() {
	if l.own.Purpose != messages.ForLearning {
		return
	}
	l.own.Incarnation &^= tokenFlag
	if l.join.token = tokenOf(l.gate); l.join.token != "" {
		l.own.Incarnation |= tokenFlag
	}
}

// challengeToken sends a challenge to a learner whose Hello has just arrived, if both sides have a join token.
func (l *Stream) challengeToken() error {
	if l.dialled || l.peer.Purpose != messages.ForLearning {
		return nil
	}
	offered := l.peer.Incarnation&tokenFlag != 0
	l.peer.Incarnation &^= tokenFlag
	if l.join.token = tokenOf(l.gate); l.join.token == "" || !offered {
		return nil
	}
	l.join.challenge = []byte(rand.Text())
	return l.put(&messages.TokenProof{Value: l.join.challenge})
}

// tokenProof handles the leader's challenge or the learner's reply.
func (l *Stream) tokenProof(m *messages.TokenProof) error {
	x := &l.join
	switch {
	case l.phase != linkGreets || x.token == "":
	case l.dialled && x.challenge == nil:
		x.challenge = append([]byte{}, m.Value...)
		return l.put(&messages.TokenProof{Value: x.mac(l.own.From, l.peer.From)})
	case !l.dialled && x.challenge != nil:
		x.proven, x.challenge = hmac.Equal(m.Value, x.mac(l.peer.From, l.own.From)), nil
		return nil
	}
	return fmt.Errorf("unexpected join token proof from server %d", l.peer.From)
}

func (l *Stream) lacksToken() bool { return l.join.token != "" && !l.join.proven }
