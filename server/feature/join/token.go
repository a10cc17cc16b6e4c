package join

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
)

// A server with a join token seals its messages with an HMAC, so the token itself is never sent. Each HMAC covers a challenge that the
// receiver has chosen, so a recorded message cannot be replayed:
//
//  1. The query of a new server contains a random challenge. The response is sealed for that challenge. The new server bootstraps with,
//     or requests admission from, only those servers whose response has a valid seal.
//  2. A member's response contains the member's own challenge. The request for admission is sealed for that challenge, which is then
//     replaced. A member that forwards the request seals it again for the leader.
//  3. The answer is sealed for the request's HMAC.
//
// The seal is an additional JSON field, which a server without a token ignores.

// seal proves that the sender of a message has the join token.
type seal struct {
	Challenge string `json:"challenge"`
	// Content is the JSON of the message. The receiver uses this copy, because it could not reproduce the bytes of a message that has
	// fields from a later release.
	Content []byte `json:"content"`
	MAC     []byte `json:"mac"`
}

// The messages as they are sent. Seal is nil if the sender has no token.
type (
	sealedPresence struct {
		Presence
		Seal *seal `json:"seal,omitempty"`
	}
	sealedRequest struct {
		Request
		Seal *seal `json:"seal,omitempty"`
	}
	sealedAnswer struct {
		Answer
		Seal *seal `json:"seal,omitempty"`
	}
)

// The kinds of messages. The HMAC covers the kind, so that a seal is not valid for another kind of message.
const (
	kindQuery    = "query"
	kindPresence = "presence"
	kindRequest  = "request"
	kindAnswer   = "answer"
)

// token is a join token, or "" if the server has none.
type token string

func (t token) mac(kind, challenge string, content []byte) []byte {
	h := hmac.New(sha256.New, []byte(t))
	_, _ = fmt.Fprintf(h, "troupe join %s %q %s", kind, challenge, content) // writing to a hash never fails
	return h.Sum(nil)
}

// seal returns the seal of a message, or nil if there is no token.
func (t token) seal(kind, challenge string, message any) *seal {
	if t == "" {
		return nil
	}
	content, _ := json.Marshal(message) // the messages of this package always encode
	return &seal{Challenge: challenge, Content: content, MAC: t.mac(kind, challenge, content)}
}

// challenge returns the seal's challenge, or "" for a nil seal.
func (s *seal) challenge() string {
	if s == nil {
		return ""
	}
	return s.Challenge
}

// replyChallenge returns the challenge for the answer to a sealed request.
func (s *seal) replyChallenge() string {
	if s == nil {
		return ""
	}
	return fmt.Sprintf("%x", s.MAC)
}

// unseal returns the message that s contains. If the seal is not valid, mismatch describes the sender instead. Without a token, unseal
// returns the plain message, provided that the sender has no token either.
func unseal[T any](t token, kind, challenge string, plain T, s *seal) (message T, mismatch string) {
	switch {
	case t == "" && s == nil:
		return plain, ""
	case t == "":
		return message, "requires a join token: set join.token or join.tokenFile on this server"
	case s == nil:
		return message, "has no join token, or runs a release without join tokens: give all servers the same join.token"
	case !hmac.Equal(s.MAC, t.mac(kind, challenge, s.Content)) || json.Unmarshal(s.Content, &message) != nil:
		return message, "has a different join token: give all servers the same join.token"
	}
	return message, ""
}

// gate checks the join token of servers that call this one. It is safe for concurrent use.
type gate struct {
	token   token
	log     zerolog.Logger
	limiter *engine.LimitedLogger

	mu      sync.Mutex
	current string // the challenge for the next request
}

func newGate(t string, log zerolog.Logger) *gate {
	g := &gate{token: token(t), log: log, limiter: engine.NewLimitedLogger(log, 1, repeatInterval, time.Now)}
	if t != "" {
		g.current = rand.Text()
	}
	return g
}

// respond returns the sealed response to a query, and logs a query from a new server that lacks the token.
func (g *gate) respond(query sealedPresence, remote string, own Presence) sealedPresence {
	if g.token != "" && query.Waiting != nil {
		if _, mismatch := unseal(g.token, kindQuery, query.Seal.challenge(), query.Presence, query.Seal); mismatch != "" {
			g.logRefusal(remote, mismatch)
		}
	}
	g.mu.Lock()
	own.Challenge = g.current
	g.mu.Unlock()
	return sealedPresence{own, g.token.seal(kindPresence, query.Seal.challenge(), own)}
}

// verified returns the presence in a query, or an empty one if the sender lacks this server's token.
func (g *gate) verified(query sealedPresence, remote string) Presence {
	by, mismatch := unseal(g.token, kindQuery, query.Seal.challenge(), query.Presence, query.Seal)
	if mismatch != "" && g.token != "" {
		g.logRefusal(remote, mismatch)
	}
	return by
}

// admit returns the request if this server has no token, or if the request is sealed for the current challenge.
func (g *gate) admit(q sealedRequest, remote string) (Request, error) {
	if g.token == "" {
		return q.Request, nil
	}
	r, mismatch := unseal(g.token, kindRequest, q.Seal.challenge(), q.Request, q.Seal)
	if mismatch != "" {
		g.logRefusal(remote, mismatch)
		sender := "this server"
		if q.Passed && q.Standing != Following {
			sender = "the member that forwarded this server's request"
		}
		return r, finalf("the ensemble requires a join token, and %s %s", sender, mismatch)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if q.Seal.Challenge != g.current {
		return r, retryablef("another server requested admission at the same time")
	}
	g.current = rand.Text()
	return r, nil
}

func (g *gate) logRefusal(remote, mismatch string) {
	g.limiter.On(&g.log, zerolog.WarnLevel, mismatch).Str("remote", remote).Msg("refused a server that wants to join, because it " + mismatch)
}
