package e2e_test

import (
	"errors"
	"fmt"
	"io"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// pipelinedClient sends writes without waiting for replies. Each write names the version that the previous one produces, so a write that is
// lost, repeated or reordered fails.
type pipelinedClient struct {
	*client.Client
	t      *testing.T
	proxy  *servertest.Proxy
	path   string
	calls  []*client.Call
	events chan client.Event // of watches
}

func newPipelinedClient(t *testing.T, m *servertest.Member) *pipelinedClient {
	t.Helper()
	c := &pipelinedClient{t: t, proxy: servertest.NewProxy(t, m.Address()), path: fmt.Sprintf("/of%d", m.ID)}
	c.events = make(chan client.Event, 1)
	c.Client = servertest.Connect(t, c.proxy.Address(), func(o *client.Options) {
		o.OnEvent = func(e client.Event) {
			if e.Type != client.EventSession {
				c.events <- e
			}
		}
	})
	c.proxy.Refuse(true) // a client that loses this connection gets no other
	if _, err := c.Create(servertest.Context(t), c.path, nil, client.Ephemeral); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *pipelinedClient) send(writes int) {
	for range writes {
		c.calls = append(c.calls, c.Send(messages.OpSetData, &jute.SetDataRequest{Path: c.path, Version: int32(len(c.calls))}))
	}
}

// verify waits for all replies, and checks that each write was executed once.
func (c *pipelinedClient) verify() {
	c.t.Helper()
	ctx := servertest.Context(c.t)
	for i, call := range c.calls {
		if err := call.Wait(ctx); err != nil {
			c.t.Fatalf("write %d of %s: %v", i, c.path, err)
		}
	}
	if stat, err := c.Exists(ctx, c.path); err != nil || int(stat.Version) != len(c.calls) {
		c.t.Fatalf("%s has version %d after %d writes: %v", c.path, stat.Version, len(c.calls), err)
	}
}

// The leader crashes with writes in flight. Clients of the followers and of the observer keep their connections and their watches.
func TestFailoverKeepsPipelinedClients(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Observers: 1, Faults: true, Keys: failoverKeys()})
	ctx, leader := servertest.Context(t), e.Leader()
	var clients []*pipelinedClient
	for _, m := range e.Running(leader) {
		c := newPipelinedClient(t, m)
		if _, err := c.ExistsW(ctx, "/watched"); !errors.Is(err, messages.ErrNoNode) {
			t.Fatal(err)
		}
		clients = append(clients, c)
	}
	for _, c := range clients {
		c.send(100)
	}
	if err := clients[0].calls[0].Wait(ctx); err != nil {
		t.Fatal(err)
	}
	leader.Kill()
	for _, c := range clients {
		c.send(10)
	}
	if _, err := clients[0].Create(ctx, "/watched", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	for _, c := range clients {
		c.verify()
		if event := servertest.Receive(t, "the watch event", c.events); event.Type != messages.EventNodeCreated || event.Path != "/watched" {
			t.Errorf("the client of %s received %+v", c.path, event)
		}
	}
}

// failoverKeys returns limits that a loaded machine does not reach.
func failoverKeys() map[string]string {
	return servertest.Keys("failover.holdClients=60000", "syncLimit=600")
}

// A member is still joining one successor when the next transfer starts. Its clients stay connected, as do all others.
func TestFailoverBackToBackTransfersWithASlowMember(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Faults: true, Keys: failoverKeys()})
	from, slow := e.Leader(), e.Follower()
	to := e.Running(from, slow)[0]
	var clients []*pipelinedClient
	for _, m := range e.Members {
		clients = append(clients, newPipelinedClient(t, m))
	}
	e.SlowLink(slow, from, 50*time.Millisecond)
	e.SlowLink(slow, to, 50*time.Millisecond)
	for range 4 {
		for _, c := range clients {
			c.send(10)
		}
		e.MakeLeader(to)
		from, to = to, from
	}
	for _, c := range clients {
		c.verify()
	}
}

// A member that is left without a quorum answers no ping and no read, and closes the connection by itself. The session continues on
// another member when the quorum is back.
func TestFailoverMinorityIsSilentAndDisconnects(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Faults: true, Keys: servertest.Keys("failover.holdClients=1000", "syncLimit=600")})
	alone := e.Follower()
	w := servertest.DialWire(t, alone.Address())
	session, err := w.Open(servertest.Timeout)
	if err != nil {
		t.Fatal(err)
	}
	before, others := lookings(alone), e.Running(alone)
	for _, m := range others {
		m.Kill()
	}
	servertest.Eventually(t, "the member has lost its leader", func() bool { return lookings(alone) > before })
	w.Send(jutetest.Ping())
	w.Send(jutetest.Request(1, messages.OpExists, (&jute.PathWatch{Path: []byte("/")}).Append(nil)))
	if frame, err := w.Frame(); !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) {
		t.Fatalf("the member without a leader sent %x, %v; want a closed connection", frame, err)
	}
	e.StartAll()
	r, err := servertest.DialWire(t, others[0].Address()).Handshake(servertest.Timeout, session.Session, session.Password)
	if err != nil || r.Session != session.Session {
		t.Errorf("session %v continues as %v: %v", session.Session, r.Session, err)
	}
}

// A leader without a quorum waits with its pipeline. A stage that acts for the leader must stop, but one that checks requests must not,
// because it would pass those that it holds.
func TestFailoverStopsTheLeadersConsumers(t *testing.T) {
	t.Parallel()
	pass := func(b []custom.Item) []custom.Item { return b }
	stages := []custom.Spec{
		stageOf("consumer", custom.AfterCommit, custom.PassOn, 0, pass), stageOf("rule", custom.BeforeRequest, custom.Refuse, 0, pass),
	}
	for i := range stages {
		stages[i].Roles = []custom.Role{custom.RoleLeader}
	}
	e := servertest.Start(t, servertest.Options{Voters: 2, Stages: stages, Keys: failoverKeys()})
	leader := e.Leader()
	awaitStates := func(consumer, rule string) {
		servertest.Eventually(t, "the consumer is "+consumer+" and the rule is "+rule, func() bool {
			first, _, _ := stageState(t, leader, "consumer")
			second, _, _ := stageState(t, leader, "rule")
			return first == consumer && second == rule
		})
	}
	awaitStates("up", "up")
	e.Follower().Stop()
	awaitStates("off", "up")
}
