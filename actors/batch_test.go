package actors_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Under load, the log receives the first writes while prep is still processing the rest.
func TestManyWritesGoOnEarly(t *testing.T) {
	var sizes []int
	p := newPipeline(t, pipelineOptions{wrap: func(name string, inner actor.Actor) actor.Actor {
		if name != stage.NameSync {
			return inner
		}
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if m, ok := ctx.Message().(*messages.Proposals); ok {
				sizes = append(sizes, len(m.Items))
			}
			inner.Receive(ctx)
		})
	}})
	var clients []*client
	for range 5 {
		clients = append(clients, p.connect(nil))
	}
	sizes = nil
	for _, c := range clients {
		for range stage.EarlyBatch / 2 {
			c.ask(messages.OpSetData, setRequest("/", "x", -1))
		}
	}
	p.settle()
	if want := []int{stage.EarlyBatch, stage.EarlyBatch, stage.EarlyBatch / 2}; !slices.Equal(sizes, want) {
		t.Errorf("the log has got batches of %v writes, want %v", sizes, want)
	}
}

// In a large tree, the stages look up the nodes of a batch in advance. Each request must still see its own node, in the state left by
// the preceding requests.
func TestBatchesInALargeTree(t *testing.T) {
	const nodes = 5000
	p := newPipeline(t, pipelineOptions{})
	c := p.connect(nil)
	path := func(i int) string { return fmt.Sprintf("/n%d", i) }
	for i := range nodes {
		c.ask(messages.OpCreate, createRequest(path(i), 0))
		c.ask(messages.OpSetData, setRequest(path(i), path(i), 0))
	}
	p.settle()
	c.take()
	var want []string
	ask := func(op messages.OpCode, body []byte, outcome any) {
		c.ask(op, body)
		want = append(want, fmt.Sprint(outcome))
	}
	for i := range 100 { // the connection answers these itself
		ask(messages.OpGetData, getRequest(path(i), false), path(i))
	}
	for i := range 100 {
		gone, other := path(i), path(nodes+i)
		ask(messages.OpDelete, (&jute.PathVersion{Path: gone, Version: 1}).Append(nil), messages.ErrOK)
		ask(messages.OpCreate, createRequest(other, 0), messages.ErrOK) // reuses the deleted node's slot
		ask(messages.OpGetData, getRequest(gone, false), messages.ErrNoNode)
		ask(messages.OpSetData, setRequest(gone, "lost", -1), messages.ErrNoNode)
		ask(messages.OpCreate, createRequest(gone, 0), messages.ErrOK)
		ask(messages.OpSetData, setRequest(gone, "again", 0), messages.ErrOK)
		ask(messages.OpGetData, getRequest(gone, false), "again")
		ask(messages.OpGetData, getRequest(other, false), "x")
	}
	p.settle()
	replies := c.take()
	if len(replies) != len(want) {
		t.Fatalf("%d replies, want %d", len(replies), len(want))
	}
	for i, r := range replies {
		got := fmt.Sprint(r.err)
		if d := jute.NewDecoder(r.body); r.op == messages.OpGetData && r.err == messages.ErrOK {
			got = string(d.Buffer())
		}
		if got != want[i] {
			t.Fatalf("reply %d, to %v, is %s, want %s", i, r.op, got, want[i])
		}
	}
}
