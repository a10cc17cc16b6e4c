package actors_test

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// slowMechanism is a mechanism whose steps run in a separate actor. With a nil Server, a step panics.
type slowMechanism struct{ *digestmd5.Server }

func (slowMechanism) Slow() bool { return true }

func (m slowMechanism) Start(host string) (sasl.Exchange, error) {
	if m.Server == nil {
		return nil, nil
	}
	return m.Server.Start(host)
}

func annOnly() *digestmd5.Server {
	return digestmd5.NewServer(digestmd5.Clients, func(user string) (string, bool) { return "secret", user == "ann" })
}

func annsACL() []byte {
	r := jute.CreateRequest{Path: "/ann", ACL: []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "sasl", ID: "ann"}}}}
	return r.Append(nil, messages.OpCreate)
}

// token sends a SASL token and returns the server's token.
func (c *client) token(token []byte) ([]byte, messages.ErrCode) {
	c.p.t.Helper()
	f := c.call(messages.OpSASL, jute.AppendBuffer(nil, token))
	d := jute.NewDecoder(f.body)
	return d.Buffer(), f.err
}

func TestSlowSASL(t *testing.T) {
	for seed := range seeds(20) {
		p := newPipeline(t, pipelineOptions{seed: seed + 1, sasl: &auth.SASL{Mechanism: slowMechanism{annOnly()}}})
		c := p.connect(nil)
		if f := c.call(messages.OpCreate, annsACL()); f.err != messages.ErrOK {
			t.Fatal(f)
		}
		if f := c.call(messages.OpGetData, getRequest("/ann", false)); f.err != messages.ErrNoAuth {
			t.Fatalf("a stranger reads: %v", f)
		}
		e, _ := digestmd5.NewClient(digestmd5.Clients, "ann", "secret").Start("")
		challenge, _ := c.token([]byte{})
		response, _, err := e.Step(challenge)
		if err != nil {
			t.Fatal(err)
		}
		// Requests that follow the last token wait until the client is authenticated.
		c.ask(messages.OpSASL, jute.AppendBuffer(nil, response))
		c.ask(messages.OpGetData, getRequest("/ann", false))
		c.ask(messages.OpPing, nil)
		p.settle()
		got := c.take()
		if len(got) != 3 || got[0].op != messages.OpSASL || got[1].err != messages.ErrOK || got[2].err != messages.ErrOK {
			t.Fatalf("seed %d: got %v", seed, got)
		}
		p.stop()
	}
}

func TestSlowSASLThatFails(t *testing.T) {
	p := newPipeline(t, pipelineOptions{sasl: &auth.SASL{Mechanism: slowMechanism{}}})
	c, other := p.connect(nil), p.connect(nil)
	c.ask(messages.OpSASL, jute.AppendBuffer(nil, []byte{}))
	c.ask(messages.OpCreate, createRequest("/a", 0))
	p.settle()
	if got := c.take(); len(got) > 0 || !c.peer.Closed() {
		t.Errorf("got %v, closed %v", got, c.peer.Closed())
	}
	if f := other.call(messages.OpCreate, createRequest("/a", 0)); f.err != messages.ErrOK {
		t.Errorf("another client: %v", f)
	}
}

// neverStarted is an actor that ignores its Started message.
type neverStarted struct{ actor.Actor }

func (d neverStarted) Receive(ctx actor.Context) {
	if _, start := ctx.Message().(*actor.Started); !start {
		d.Actor.Receive(ctx)
	}
}

func TestSlowSASLHasAnEnd(t *testing.T) {
	p := newPipeline(t, pipelineOptions{
		sasl: &auth.SASL{Mechanism: slowMechanism{annOnly()}},
		wrap: func(name string, inner actor.Actor) actor.Actor {
			if name == "sasl" {
				return neverStarted{inner}
			}
			return inner
		},
	})
	c := p.connect(nil)
	c.ask(messages.OpSASL, jute.AppendBuffer(nil, []byte{}))
	if p.pass(2 * time.Second); c.peer.Closed() {
		t.Error("the connection is closed early")
	}
	if p.pass(2 * time.Second); !c.peer.Closed() {
		t.Error("the connection waits for ever")
	}
}
