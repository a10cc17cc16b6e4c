package link

import (
	"bytes"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

type tokenGate struct {
	id    messages.ServerID
	token string
}

func (g tokenGate) Credentials() *messages.Credentials { return &messages.Credentials{Server: g.id} }
func (g tokenGate) Check(*messages.Credentials) error  { return nil }
func (g tokenGate) JoinToken() string                  { return g.token }

func leaderWithToken(token string) *Stream {
	l := NewAcceptedStream(1, 1, LearningOptions())
	l.gate = tokenGate{1, token}
	return l
}

func TestLearnerProvesTheTokenOnlyOnce(t *testing.T) {
	const secret = "the-token-of-this-ensemble"
	for _, c := range []struct {
		leader, learner string
		lacks           bool
	}{{secret, secret, false}, {secret, "another", true}, {secret, "", true}, {"", secret, false}, {"", "", false}} {
		hello := messages.Hello{Purpose: messages.ForLearning, From: 2, To: 1, Incarnation: 7}
		learner := NewDialledStream(hello, LearningOptions(), tokenGate{2, c.learner})
		leader := leaderWithToken(c.leader)
		pass := func(from, to *Stream) []byte {
			out := from.Take()
			sent := bytes.Clone(out)
			from.Wrote(out)
			if _, err := to.Bytes(sent); err != nil || bytes.Contains(sent, []byte(secret)) {
				t.Fatalf("%+v: sent %q: %v", c, sent, err)
			}
			return sent
		}
		recorded := pass(learner, leader)
		pass(leader, learner)
		recorded = append(recorded, pass(learner, leader)...)
		if leader.phase != linkAsks || leader.lacksToken() != c.lacks || leader.peer.Incarnation != 7 {
			t.Errorf("%+v: phase %d, lacks the token: %v, Hello %+v", c, leader.phase, leader.lacksToken(), leader.peer)
		}
		again := leaderWithToken(secret)
		if _, err := again.Bytes(recorded); err != nil || !again.lacksToken() {
			t.Errorf("%+v: a recorded exchange was accepted, or failed: %v", c, err)
		}
	}
}
