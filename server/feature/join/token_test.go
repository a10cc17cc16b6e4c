package join

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

const testToken = "0123456789abcdef"

func TestGateAdmitsOnlyFreshSealedRequests(t *testing.T) {
	var log bytes.Buffer
	g := newGate(testToken, zerolog.New(&log))
	challenge := g.respond(sealedPresence{}, "", Presence{}).Challenge
	r := Request{Process: 5, Line: "zk4:2888:3888"}
	valid := token(testToken).seal(kindRequest, challenge, r)
	altered := *valid
	altered.Content = bytes.ReplaceAll(valid.Content, []byte("zk4"), []byte("zk5"))
	for _, step := range []struct {
		name    string
		seal    *seal
		problem string
		final   bool
	}{
		{"no token", nil, "has no join token", true},
		{"another token", token("another").seal(kindRequest, challenge, r), "has a different join token", true},
		{"another kind of message", token(testToken).seal(kindPresence, challenge, r), "has a different join token", true},
		{"altered", &altered, "has a different join token", true},
		{"valid", valid, "", false},
		{"replayed", valid, "at the same time", false},
	} {
		got, err := g.admit(sealedRequest{Request{Line: "unsealed"}, step.seal}, "10.0.0.4:1")
		a := AnswerOf(0, Situation{}.Members, err)
		if (err == nil) != (step.problem == "") || !strings.Contains(a.Problem, step.problem) || a.Final != step.final || err == nil && got != r {
			t.Errorf("%s: got %+v, %+v", step.name, got, a)
		}
	}
	sent, err := json.Marshal(valid)
	if err != nil || !strings.Contains(log.String(), "10.0.0.4") || strings.Contains(log.String()+string(sent), testToken) {
		t.Errorf("the seal is %s (%v), and the log is %s", sent, err, &log)
	}
}

func TestPresenceIsSealedForOneQuery(t *testing.T) {
	query := sealedPresence{Seal: token(testToken).seal(kindQuery, "first", Presence{})}
	response := newGate(testToken, zerolog.Nop()).respond(query, "", Presence{Process: 9})
	if p, mismatch := unseal(testToken, kindPresence, "first", Presence{}, response.Seal); mismatch != "" || p.Process != 9 {
		t.Errorf("got %+v, %q", p, mismatch)
	}
	if _, mismatch := unseal(testToken, kindPresence, "second", Presence{}, response.Seal); mismatch == "" {
		t.Error("a recorded response was accepted for another query")
	}
}
