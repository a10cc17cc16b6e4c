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
