package e2e_test

import (
	"bytes"
	"fmt"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// encodingProbe sends itself a message when its actor starts, and reports whether it receives a copy.
type encodingProbe struct {
	actor.Actor
	report func(copied bool)
	sent   [1]int
}

type probeList []int

func (p *encodingProbe) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case probeList:
		p.report(&m[0] != &p.sent[0])
		return
	case *actor.Started:
		ctx.Send(ctx.Self(), probeList(p.sent[:]))
	}
	p.Actor.Receive(ctx)
}

// Two of three members encode their messages, so at least one of the two leaders does.
func TestEnsembleWithMixedEncodings(t *testing.T) {
	t.Parallel()
	var copies sync.Map // by member
	e := servertest.New(t, servertest.Options{Voters: 3, Change: func(m *servertest.Member, o *server.Options) {
		o.Wrap = func(name string, inner actor.Actor) actor.Actor {
			if name != "final" {
				return inner
			}
			return &encodingProbe{Actor: inner, report: func(copied bool) { copies.Store(m, copied) }}
		}
	}})
	plain := e.Members[1]
	e.Members[0].Set("actors.encoding=msgpack")
	e.Members[2].Set("actors.encoding=msgpack")
	e.StartAll()
	ctx := servertest.Context(t)
	exchange := func(round int) {
		var clients []*client.Client
		for _, m := range e.Running() {
			clients = append(clients, m.Connect())
		}
		for i, writer := range clients {
			path, value := fmt.Sprintf("/%d-%d", round, i), bytes.Repeat([]byte{byte(i)}, 100_000) // the reply refers to a shared buffer
			if _, err := writer.Create(ctx, path, value, client.Ephemeral); err != nil {
				t.Fatal(err)
			}
			for _, reader := range clients {
				if err := reader.Sync(ctx, path); err != nil {
					t.Fatal(err)
				}
				if got, _, err := reader.Get(ctx, path); err != nil || !bytes.Equal(got, value) {
					t.Fatalf("get %s: %d bytes, error %v", path, len(got), err)
				}
			}
		}
	}
	exchange(1)
	for _, m := range e.Members {
		if copied, _ := copies.Load(m); copied != (m != plain) {
			t.Errorf("%v: its actors receive copies: %v", m, copied)
		}
	}
	leader := e.Leader()
	leader.Stop()
	e.AwaitServing()
	exchange(2)
	leader.Start()
	e.AwaitServing()
	exchange(3)
}
