package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

// awaitActors polls the actors of a member until a condition holds.
func awaitActors(t *testing.T, m *servertest.Member, member int, holds func(*status.Actors) bool) (a *status.Actors) {
	t.Helper()
	servertest.Await(t, "the actors are as expected", func() error {
		text := m.HTTP(http.MethodGet, fmt.Sprint("/actors?member=", member), "").Body
		if a = new(status.Actors); json.Unmarshal([]byte(text), a) != nil || !holds(a) {
			return fmt.Errorf("unexpected actors: %s", text)
		}
		return nil
	})
	return a
}

func actorNode(a *status.Actors, id string) status.ActorNode {
	if i := slices.IndexFunc(a.Nodes, func(n status.ActorNode) bool { return n.ID == id }); i >= 0 {
		return a.Nodes[i]
	}
	return status.ActorNode{}
}

// TestActorsOfAStuckStage blocks a stage on the leader before the first request, and asks a follower.
func TestActorsOfAStuckStage(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	var block atomic.Bool
	entered := make(chan struct{}, 1)
	gate := callbackStage("gate", custom.BeforePrep, func() {
		if block.CompareAndSwap(true, false) {
			entered <- struct{}{}
			<-t.Context().Done()
		}
	})
	e := servertest.Start(t, servertest.Options{Voters: 3, Stages: []custom.Spec{gate}})
	c := e.Connect()
	block.Store(true)
	go func() { _, _ = c.Create(t.Context(), "/a", nil, client.Persistent) }() // it never completes
	servertest.Receive(t, "the stage blocks", entered)
	leader := e.Leader()
	follower, other := e.Running(leader)[0], e.Running(leader)[1]
	a := awaitActors(t, follower, leader.ID, func(a *status.Actors) bool {
		return a.Bottleneck != nil && a.Bottleneck.Node == "stage-gate" && a.Bottleneck.Cause == "stuck"
	})
	if n := actorNode(a, "stage-gate"); n.State != "stuck" || n.Busy != 1 || n.Place != "before-prep" || len(a.Members) != 3 {
		t.Errorf("the stage: %+v; members: %v", n, a.Members)
	}
	other.Stop()
	for _, id := range []int{other.ID, 9} {
		awaitActors(t, follower, id, func(a *status.Actors) bool { return a.Problem != "" && len(a.Members) == 3 })
	}
	if code := follower.HTTP(http.MethodGet, "/console/api/actors?member=x", "").Status; code != http.StatusBadRequest {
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
	e := servertest.Start(t, servertest.Options{Panics: true, Keys: viewer, Change: func(_ *servertest.Member, o *server.Options) {
		o.Wrap = func(name string, inner actor.Actor) actor.Actor {
			if name == "prep" {
				return panicsOnce{inner, &armed}
			}
			return inner
		}
	}})
	c := e.Connect()
	if _, err := c.Create(t.Context(), "/closed", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	acl := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "ip", ID: "192.0.2.1"}}}
	if _, err := c.SetACL(t.Context(), "/closed", acl, -1); err != nil {
		t.Fatal(err)
	}
	armed.Store(true)
	go func() { _, _ = c.Create(t.Context(), "/a", nil, client.Persistent) }() // the panic closes the connection
	a := awaitActors(t, e.Members[0], 0, func(a *status.Actors) bool { return actorNode(a, "prep").Restarts == 1 })
	text, err := json.Marshal(a)
	if err != nil {
		t.Fatal(err)
	}
	if s := string(text); strings.Count(s, "requires the role admin") != 2 || strings.Contains(s, "failed at") ||
		strings.Contains(s, "hunter2") {
		t.Errorf("the node and the tree do not both have the redacted failure: %s", s)
	}
}

// A benchmark must not receive the diagnosis of the load that preceded it.
func TestRecentActorsOmitAnEarlierLoad(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t)
	c := m.Connect()
	writes := func(query string) float64 {
		var a status.Actors
		if err := json.Unmarshal([]byte(m.HTTP(http.MethodGet, "/actors"+query, "").Body), &a); err != nil {
			t.Fatal(err)
		}
		return *actorNode(&a, "prep").RequestsPerSecond
	}
	servertest.Eventually(t, "only the longer period includes the write", func() bool {
		if _, err := c.Create(t.Context(), "/a", nil, client.PersistentSequential); err != nil {
			t.Fatal(err)
		}
		writes("?last_ms=0")
		return writes("?last_ms=0") == 0 && writes("") > 0
	})
	for _, query := range []string{"?last_ms=-1", "?last_ms=1x", "?last_ms=1&member=0"} {
		if r := m.HTTP(http.MethodGet, "/actors"+query, ""); r.Status != http.StatusBadRequest {
			t.Errorf("%s: %+v", query, r)
		}
	}
}
