package connection

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

// saslConn returns a connection with a session, on a server that knows the user ann.
func saslConn(t *testing.T, p *auth.SASL, require ...string) *Conn {
	t.Helper()
	c := serving(t)
	reg, err := auth.NewRegistry(auth.IP{}, p)
	if err != nil {
		t.Fatal(err)
	}
	p.Mechanism = digestmd5.NewServer(digestmd5.Clients, func(user string) (string, bool) { return "secret", user == "ann" })
	c.auth, c.opts.RequireScheme = reg, require
	return c
}

// output removes and returns the connection's pending output.
func output(c *Conn) (written []byte) {
	for u := c.TakeOutput(); u.Bytes > 0; u.wrote(len(u.Next())) {
		written = append(written, u.Next()...)
	}
	return written
}

// send sends a token and returns the reply frame.
func send(c *Conn, xid int32, token []byte) ([]byte, messages.Outbox) {
	out := c.Bytes(requestFrame(xid, messages.OpSASL, jute.AppendBuffer(nil, token)...), 0)
	return output(c), out
}

// answer encodes a reply to xid with an error code and a token.
func answer(xid int32, code messages.ErrCode, token []byte) []byte {
	return jutetest.Frame(jute.AppendBuffer(jute.AppendReplyHeader(nil, jute.ReplyHeader{Xid: xid, Err: code}), token))
}

// authenticateClient runs a client's SASL exchange and returns the reply to its last token.
func authenticateClient(t *testing.T, c *Conn, password string) ([]byte, messages.Outbox) {
	t.Helper()
	e, _ := digestmd5.NewClient(digestmd5.Clients, "ann", password).Start("")
	challenge, _ := send(c, 1, []byte{})
	const header = 4 + 16 + 4 // frame length, reply header, token length
	response, _, err := e.Step(challenge[header:])
	if err != nil {
		t.Fatal(err)
	}
	return send(c, 2, response)
}

func TestSASL(t *testing.T) {
	c := saslConn(t, &auth.SASL{Supers: []string{"ann"}}, auth.SchemeSASL)
	reply, out := authenticateClient(t, c, "secret")
	if !bytes.HasPrefix(reply[24:], []byte("rspauth=")) || binary.BigEndian.Uint32(reply[16:]) != 0 {
		t.Errorf("the last answer is %q", reply)
	}
	want := messages.Identity{Scheme: "sasl", ID: "ann"}
	if len(out) != 1 || len(c.identities) != 3 || c.identities[1] != want || !auth.IsSuper(c.identities) {
		t.Errorf("the client is %v, final hears %v", c.identities, out)
	}
	c.Bytes(requestFrame(3, messages.OpGetData), 0)
	if batch := taken(c); len(batch) != 1 || len(batch[0].Identities) != 3 {
		t.Errorf("the next request is %+v", batch)
	}
}

func TestSASLFailures(t *testing.T) {
	for name, c := range map[string]struct {
		keep    bool
		require []string
		code    messages.ErrCode
	}{
		"usual":                {code: messages.ErrAuthFailed},
		"required":             {code: messages.ErrSessionClosedNeedsAuth, require: []string{"sasl"}},
		"kept":                 {keep: true},
		"kept, but required":   {keep: true, code: messages.ErrSessionClosedNeedsAuth, require: []string{"digest", "sasl"}},
		"kept, other required": {keep: true, require: []string{"digest"}},
	} {
		conn := saslConn(t, &auth.SASL{KeepFailed: c.keep}, c.require...)
		reply, _ := authenticateClient(t, conn, "wrong")
		if want := answer(2, c.code, nil); !bytes.Equal(reply, want) {
			t.Errorf("%s: answered %x, want %x", name, reply, want)
		}
		if _, _, closing := conn.Closing(); closing != (c.code != 0) || len(conn.identities) != 1 {
			t.Errorf("%s: closing %v, the client is %v", name, closing, conn.identities)
		}
	}
}

func TestSASLHasLimits(t *testing.T) {
	for _, token := range [][]byte{{}, make([]byte, maxSASLToken+1)} {
		c := saslConn(t, &auth.SASL{KeepFailed: true})
		for range maxSASLTokens + 1 {
			send(c, 1, token)
		}
		wantClosed(t, c, "tokens")
	}
}

func TestSASLWithoutMechanism(t *testing.T) {
	for _, p := range []*auth.SASL{nil, {}} {
		c := serving(t)
		if p != nil {
			c.auth, _ = auth.NewRegistry(p)
		}
		for range maxSASLTokens + 1 {
			if reply, _ := send(c, 5, []byte{}); !bytes.Equal(reply, answer(5, messages.ErrOK, nil)) {
				t.Fatalf("answered %x", reply)
			}
		}
	}
}
