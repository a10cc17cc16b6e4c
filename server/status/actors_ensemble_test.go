package status_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/status"
)

// awaitActors polls the actors of a member until a condition holds.
func awaitActors(t *testing.T, s *server.Server, member int, holds func(*status.Actors) bool) *status.Actors {
	t.Helper()
	poll := time.NewTicker(50 * time.Millisecond)
	defer poll.Stop()
	for deadline := time.Now().Add(time.Minute); ; <-poll.C {
		_, text := request(t, s, http.MethodGet, fmt.Sprint("/actors?member=", member))
		a := &status.Actors{}
		if err := json.Unmarshal([]byte(text), a); err == nil && holds(a) {
			return a
		}
		if time.Now().After(deadline) {
			t.Fatalf("unexpected actors: %s", text)
		}
	}
}

func nodeOf(a *status.Actors, id string) status.ActorNode {
	if i := slices.IndexFunc(a.Nodes, func(n status.ActorNode) bool { return n.ID == id }); i >= 0 {
		return a.Nodes[i]
	}
	return status.ActorNode{}
}

// TestActorsOfAStuckStage blocks a stage on the leader before the first request, and asks a follower.
func TestActorsOfAStuckStage(t *testing.T) {
	t.Parallel()
	keys := map[string]string{"syncLimit": "300"} // a pause of the machine must not change the leader
	var block atomic.Bool
	entered := make(chan struct{}, 1)
	gate := stageOf("gate", custom.BeforePrep, func() {
		if block.CompareAndSwap(true, false) {
			entered <- struct{}{}
			<-t.Context().Done()
		}
	})
	e := embed(t, server.EmbedOptions{Servers: 3, Stages: []custom.Spec{gate}, Keys: keys})
	c := connect(t, e)
	block.Store(true)
	go func() { _, _ = c.Create(t.Context(), "/a", nil, client.Persistent) }() // it never completes
	<-entered
	leader := e.Leader()
	follower, other := leader%3+1, (leader+1)%3+1
	a := awaitActors(t, e.Server(follower), leader, func(a *status.Actors) bool {
		return a.Bottleneck != nil && a.Bottleneck.Node == "stage-gate" && a.Bottleneck.Cause == "stuck"
	})
	if n := nodeOf(a, "stage-gate"); n.State != "stuck" || n.Busy != 1 || n.Place != "before-prep" || len(a.Members) != 3 {
		t.Errorf("the stage: %+v; members: %v", n, a.Members)
	}
	e.StopServer(other)
	for _, id := range []int{other, 9} {
		awaitActors(t, e.Server(follower), id, func(a *status.Actors) bool { return a.Problem != "" && len(a.Members) == 3 })
	}
	if code, _ := request(t, e.Server(follower), http.MethodGet, "/console/api/actors?member=x"); code != http.StatusBadRequest {
		t.Errorf("an invalid member returns %d", code)
	}
}

// panicsOnce panics at the first batch of requests after it has been armed.
type panicsOnce struct {
	actor.Actor
	armed *atomic.Bool
}

func (p panicsOnce) Receive(ctx actor.Context) {
	if _, ok := ctx.Message().(*messages.Requests); ok && p.armed.CompareAndSwap(true, false) {
		panic("password=hunter2\nfailed at /closed/name")
	}
	p.Actor.Receive(ctx)
}

func TestLastFailureSurvivesThePipelineAndIsRedacted(t *testing.T) {
	t.Parallel()
	var armed atomic.Bool
	viewer := map[string]string{"admin.viewers": "ip:127.0.0.1"} // otherwise the caller is an admin, who sees all names
	e := embed(t, server.EmbedOptions{Keys: viewer, Change: func(_ int, o *server.Options) {
		o.Wrap = func(name string, inner actor.Actor) actor.Actor {
			if name == "prep" {
				return panicsOnce{inner, &armed}
			}
			return inner
		}
	}})
	c := connect(t, e)
	if _, err := c.Create(t.Context(), "/closed", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	acl := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "ip", ID: "192.0.2.1"}}}
	if _, err := c.SetACL(t.Context(), "/closed", acl, -1); err != nil {
		t.Fatal(err)
	}
	armed.Store(true)
	go func() { _, _ = c.Create(t.Context(), "/a", nil, client.Persistent) }() // the panic closes the connection
	a := awaitActors(t, e.Server(1), 0, func(a *status.Actors) bool { return nodeOf(a, "prep").Restarts == 1 })
	text, err := json.Marshal(a)
	if err != nil {
		t.Fatal(err)
	}
	if s := string(text); strings.Count(s, "failed at [hidden by an ACL]") != 2 || strings.Contains(s, "hunter2") {
		t.Errorf("the node and the tree do not both have the redacted failure: %s", s)
	}
}
