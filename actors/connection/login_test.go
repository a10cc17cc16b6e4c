package connection

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/actors/session"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func digestFrame(credentials string) []byte {
	p := jute.AuthPacket{Scheme: messages.SchemeDigest, Auth: []byte(credentials)}
	return requestFrame(-4, messages.OpAuth, p.Append(nil)...)
}

func sends[T any](out messages.Outbox) bool {
	for _, s := range out {
		if _, ok := s.Msg.(T); ok {
			return true
		}
	}
	return false
}

func TestFirstTouchFollowsTheRequiredLogin(t *testing.T) {
	for scheme, want := range map[string]bool{messages.SchemeDigest: true, auth.SchemeSASL: false} {
		c := testConn(t)
		c.opts.RequireScheme, c.opts.PromptTouches = []string{scheme}, true
		c.Bytes(connectFrame(0, 10000, 9, false), 1000)
		if sends[*messages.Touch](c.SessionReady(&messages.SessionReady{Conn: 7, Session: 9, Timeout: 10000}, 2000)) {
			t.Error("the handshake touches the session")
		}
		if out := c.Bytes(digestFrame("a:b"), 3000); sends[*messages.Touch](out) != want || sends[session.TakeTouches](out) != want {
			t.Errorf("%s is required, and a digest sends %v", scheme, out)
		}
	}
}

func TestPasswordWithoutTLSIsReported(t *testing.T) {
	directory := &users.Directory{}
	directory.Set(new(users.Table).With(users.User{Name: "ann"}))
	digest, _ := auth.NewDigest("", "")
	registry, err := auth.NewRegistry(auth.IP{}, digest, &auth.SASL{Users: directory})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"ann", "other"} {
		for _, tls := range []bool{false, true} {
			c := serving(t)
			c.auth, c.logins.encrypted = registry, tls
			if got := sends[ignoredPassword](c.Bytes(digestFrame(name+":secret"), 3000)); got != (name == "ann" && !tls) {
				t.Errorf("%s, TLS %v: reported: %v", name, tls, got)
			}
		}
	}
}

func TestLearnerReportsATouchBeforeTheSessionCanExpire(t *testing.T) {
	const firstMs, timeout, tick = 20_000, 10_000, 5000
	const interval = timeout / jute.TouchesPerTimeout
	for _, test := range []struct {
		afterMs         int64
		touches, urgent bool
	}{{interval - 1, false, false}, {interval, true, false}, {timeout - tick, true, false}, {timeout - tick + 1, true, true}} {
		c := serving(t)
		c.opts.PromptTouches, c.opts.TickMs, c.touched = true, tick, 0
		if c.Relinked() != nil || sends[session.TakeTouches](c.touch(firstMs*1000)) {
			t.Error("the first touch is repeated or urgent")
		}
		out := c.touch((firstMs + test.afterMs) * 1000)
		if sends[*messages.Touch](out) != test.touches || sends[session.TakeTouches](out) != test.urgent {
			t.Errorf("%+v: sends %v", test, out)
		}
	}
}

func TestThrottledSessionIsTouchedOnlyWithASignOfLife(t *testing.T) {
	const pause, now = 100, 1000
	for s, want := range map[signs]bool{
		{wrote: true}: false, {wrote: true, read: true}: true, {inputAt: now}: false,
		{wrote: true, inputAt: now - 149}: true, {wrote: true, inputAt: now - 150}: false,
	} {
		if got := new(liveness).check(s, pause, now); got != want {
			t.Errorf("%+v: touched: %v", s, got)
		}
	}
}
