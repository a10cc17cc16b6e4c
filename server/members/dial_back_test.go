package members

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestNonceCoversOneRequestToOneMember(t *testing.T) {
	c, m := New(Options{Self: 1}), &messages.Call{Name: "backup", Arguments: []byte("{}")}
	nonce := c.announce(t.Context(), 2, m)
	for i, step := range []struct {
		claim claim
		want  bool
	}{
		{claimOf(nonce+2, 2, m), false},
		{claimOf(nonce, 3, m), false},
		{claimOf(nonce, 2, &messages.Call{Name: "restore", Arguments: m.Arguments}), false},
		{claimOf(nonce, 2, &messages.Call{Name: m.Name}), false},
		{claimOf(nonce, 2, m), true},
		{claimOf(nonce, 2, m), false},
	} {
		if got, err := Ask[bool](t.Context(), c, 1, confirmCall, step.claim); err != nil || got != step.want {
			t.Errorf("step %d: got %v, %v", i, got, err)
		}
	}
}
