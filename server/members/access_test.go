package members_test

import (
	"context"
	"encoding/json"
	"io"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
)

func TestAudiences(t *testing.T) {
	const (
		notListed = "is not in the membership"
		notCaller = "did not make this call"
	)
	const member, former, unknown, duplicate = 1, 2, 3, 4
	for _, c := range []struct {
		name          string
		caller        int
		authenticated bool
		refusal       string
		fromMember    bool
	}{
		{name: "backup", caller: member, fromMember: true},
		{name: "backup", caller: former, refusal: notListed},
		{name: "backup", caller: unknown, refusal: notListed},
		{name: "backup", caller: duplicate, refusal: notCaller},
		{name: "backup", caller: duplicate, authenticated: true, fromMember: true},
		{name: "backup", caller: unknown, authenticated: true, refusal: notListed},
		{name: "recovery.order", caller: former},
		{name: "recovery.order", caller: unknown, refusal: notListed},
		{name: "recovery.order", caller: duplicate, refusal: notCaller},
		{name: "recovery.fence", caller: former},
		{name: "recovery.fence", caller: unknown, refusal: notListed},
		{name: "status", caller: member, fromMember: true},
		{name: "status", caller: unknown},
		{name: "status", caller: duplicate},
	} {
		var refusals atomic.Int32
		list := start(t, []messages.ServerID{1, 2, 3, 4, 2}, func(_ int, o *members.Options) {
			o.Authenticated, o.Refused = c.authenticated, func(string, string, error) { refusals.Add(1) }
		})
		list[0].Handle(c.name, func(ctx context.Context, r *members.Request, answer io.Writer) error {
			return json.NewEncoder(answer).Encode(r.FromMember(ctx))
		})
		fromMember, err := members.Ask[bool](t.Context(), list[c.caller], 1, c.name, nil)
		refused := c.refusal != ""
		if refused != (err != nil) || refused && !strings.Contains(err.Error(), c.refusal) || refused != (refusals.Load() == 1) ||
			fromMember != c.fromMember {
			t.Errorf("%+v: got %v, %v, with %d refusals reported", c, fromMember, err, refusals.Load())
		}
	}
}

// A member is verified at whichever of its addresses is reachable, and refused if none is.
func TestDialBackAddresses(t *testing.T) {
	for _, reachable := range []bool{true, false} {
		list := start(t, []messages.ServerID{1, 2}, func(i int, o *members.Options) {
			if i > 0 {
				return
			}
			m := o.Members()
			caller := m.Members[1]
			wrong := m.Members[0].Addresses[0] // server 1 refuses links that are meant for server 2
			caller.Addresses = []messages.MemberAddress{wrong}
			if reachable {
				caller.Addresses = append(caller.Addresses, m.Members[1].Addresses[0])
			}
			o.Members = func() messages.Membership {
				return messages.Membership{Members: []messages.Member{m.Members[0], caller}}
			}
		})
		list[0].Handle("backup", func(_ context.Context, _ *members.Request, answer io.Writer) error {
			return json.NewEncoder(answer).Encode(true)
		})
		_, err := members.Ask[bool](t.Context(), list[1], 1, "backup", nil)
		if reachable != (err == nil) || err != nil && !strings.Contains(err.Error(), "cannot reach server 2") {
			t.Errorf("reachable %v: got %v", reachable, err)
		}
	}
}
