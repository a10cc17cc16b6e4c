package e2e_test

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

// consequence is the observable meaning of a text in the console's column "After a failure".
type consequence struct {
	fate     servertest.Fate // empty if the process exits
	rebuilds int64           // of the pipeline
}

var consequences = map[string]consequence{
	"it restarts":                             {fate: servertest.Restarted},
	"it continues with its next message":      {fate: servertest.Resumed},
	"it stops, and the other side reconnects": {fate: servertest.Stopped},
	"it stops, and its task fails":            {fate: servertest.Stopped},
	"the pipeline is rebuilt":                 {fate: servertest.Stopped, rebuilds: 1},
	"the member looks for a leader again":     {fate: servertest.Stopped, rebuilds: 1},
	"the process exits":                       {},
}

// supervised is a set of servers whose actors a test makes panic, with one client connection to each.
type supervised struct {
	*servertest.Ensemble
	t         *testing.T
	injectors map[int]*servertest.PanicInjector // by member id
	wires     map[int]*servertest.Wire
}

func newSupervised(t *testing.T, o servertest.Options) *supervised {
	s := &supervised{t: t, injectors: map[int]*servertest.PanicInjector{}, wires: map[int]*servertest.Wire{}}
	o.Panics, o.Change = true, func(m *servertest.Member, o *server.Options) {
		s.injectors[m.ID] = &servertest.PanicInjector{}
		o.Wrap, o.Providers = s.injectors[m.ID].Wrap, []auth.Provider{actortest.Poison{}}
	}
	s.Ensemble = servertest.Start(t, o)
	for _, m := range s.Members {
		s.wires[m.ID] = servertest.SessionWire(t, m.Address(), servertest.Timeout)
	}
	return s
}

func (s *supervised) awaitActors(m *servertest.Member, holds func(*status.Actors) bool) *status.Actors {
	if len(s.Members) == 1 {
		return awaitActors(s.t, m, 0, holds)
	}
	return awaitActors(s.t, m, m.ID, holds)
}

// column returns the column "After a failure" of a member, by the kind of actor or, if the row has no node, by its name.
func (s *supervised) column(m *servertest.Member) map[string]string {
	rows := map[string]string{}
	var add func([]status.ActorTree)
	add = func(tree []status.ActorTree) {
		for _, row := range tree {
			if kind := strings.TrimRight(row.Node, "-0123456789"); kind != "" {
				rows[kind] = row.OnFailure
			} else {
				rows[row.Name] = row.OnFailure
			}
			add(row.Children)
		}
	}
	add(s.awaitActors(m, func(a *status.Actors) bool { return len(a.Tree) > 0 }).Tree)
	return rows
}

// recovered waits until a member acknowledges a write, and replaces its connection.
func (s *supervised) recovered(m *servertest.Member) {
	c := m.Connect()
	defer c.Abandon()
	servertest.Await(s.t, m.String()+" acknowledges a write", func() error {
		_, err := c.Set(servertest.Context(s.t), "/", nil, -1)
		return err
	})
	s.AwaitServing()
	s.wires[m.ID] = servertest.SessionWire(s.t, m.Address(), servertest.Timeout)
}

// restart restarts a member after the others have elected a leader. A new process that is part of the new leader's quorum has lost the
// session moves, so the others would have to disconnect their clients.
func (s *supervised) restart(m *servertest.Member) {
	if m.Stop(); len(s.Members) > 1 {
		s.AwaitServing()
	}
	m.Start()
	s.recovered(m)
}

// inject makes an actor panic and compares the consequence with the column. The function start, if not nil, makes such an actor start.
func (s *supervised) inject(victim *servertest.Member, kind string, start func()) {
	s.t.Helper()
	what := fmt.Sprintf("a panic in %s on the %s", kind, victim.Mode())
	before := victim.Metrics()["pipeline_rebuilds_total"]
	text, exits := "", kind == "peer" || kind == "peerdisk" || kind == "standalone"
	if exits {
		text = s.column(victim)[kind]
	}
	fate := s.injectors[victim.ID].Arm(kind)
	if start != nil {
		start()
	}
	var got consequence
	if exits {
		_ = servertest.Receive(s.t, "the exit after "+what, victim.Server().Failed())
		s.restart(victim)
	} else {
		got.fate = servertest.Receive(s.t, "supervision of "+what, fate)
		s.recovered(victim)
		got.rebuilds = victim.Metrics()["pipeline_rebuilds_total"] - before
		text = s.textOf(victim, kind)
	}
	if want, known := consequences[text]; !known || got != want {
		s.t.Errorf("%s: the console shows %q, but the consequence is %+v", what, text, got)
	}
	if !exits && before+got.rebuilds >= 5 { // one more would end the process
		s.restart(victim)
	}
	for _, m := range s.Members {
		_ = s.wires[m.ID].SetDeadline(time.Now().Add(servertest.Timeout)) // the connection may be older than one timeout
		s.wires[m.ID].MustServe(fmt.Sprintf("the connection to %v after %s", m, what))
	}
}

// textOf returns the column's text in the row whose last failure is the injected panic. That row remains after the actor has stopped.
func (s *supervised) textOf(m *servertest.Member, kind string) (text string) {
	var find func([]status.ActorTree) bool
	find = func(tree []status.ActorTree) bool {
		return slices.ContainsFunc(tree, func(row status.ActorTree) bool {
			text = row.OnFailure
			return row.LastFailure != nil && row.LastFailure.Message == "injected panic in "+kind || find(row.Children)
		})
	}
	s.awaitActors(m, func(a *status.Actors) bool { return find(a.Tree) })
	return text
}

// TestPanicsCostWhatTheConsoleShows makes each kind of running actor panic. The consequence must be the one in the console's supervision
// tree, and the connections to the other members must stay open. Without -long, a sample of the kinds panics, each in one role.
func TestPanicsCostWhatTheConsoleShows(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	keys := servertest.Keys("localSessionsEnabled=true", "failover.holdClients=60000")
	s := newSupervised(t, servertest.Options{Voters: 3, Observers: sized(0, 1), Keys: keys})
	roles := []func() *servertest.Member{s.Leader, s.Follower, func() *servertest.Member { return s.Members[3] }}
	done := map[string]bool{}
	for _, role := range roles[:sized(2, 3)] {
		for i, kind := range s.injectors[role().ID].Kinds() {
			transient := kind == "call" || kind == "syncsender"
			sampled := !done[kind] && (i%3 == 0 || actortest.RaceDetector) // the gate's step race covers every kind
			if !transient && (*longFlag || sampled) {
				done[kind] = true
				s.inject(role(), kind, nil)
			}
		}
	}
	leader, follower := s.Leader(), s.Follower()
	s.inject(leader, "call", func() { leader.HTTP(http.MethodGet, fmt.Sprint("/actors?member=", follower.ID), "") })
	s.inject(leader, "syncsender", func() {
		follower.Stop()
		s.recovered(leader) // the follower misses this write
		follower.Start()
		s.recovered(follower)
	})
}

func TestPanicsCostWhatTheConsoleShowsOnAStandaloneServer(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	s := newSupervised(t, servertest.Options{})
	for _, kind := range s.injectors[1].Kinds() {
		if *longFlag || kind == "standalone" || kind == "prep" {
			s.inject(s.Members[0], kind, nil)
		}
	}
}

// triggeredStage returns an actor stage that panics on the path /poison, and once on any item after `once` has been set.
func triggeredStage(id string, place custom.Place, class custom.Class, once *atomic.Bool) custom.Spec {
	return custom.Spec{ID: id, Place: place, Class: class, Actor: func(env *custom.Env) (actor.Actor, error) {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if batch, ok := ctx.Message().(*custom.Batch); ok {
				for _, item := range batch.Items {
					if item.Path() == "/poison-"+id || item.Path() == "/once-"+id && once.Swap(false) {
						panic("bug")
					}
					env.Release(item)
				}
			}
		}), nil
	}}
}

func TestPanicsOfStagesCostWhatTheConsoleShows(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	var once atomic.Bool
	s := newSupervised(t, servertest.Options{Stages: []custom.Spec{
		triggeredStage("plain", custom.BeforePrep, custom.Rebuildable, &once), triggeredStage("strict", custom.BeforePrep, custom.Ordered, &once),
	}})
	m, c := s.Members[0], s.Connect()
	const either = "the stage restarts if a request was the cause; otherwise the pipeline is rebuilt"
	rows := s.column(m)
	for row, want := range map[string]string{
		"stage-plain": "the stage restarts", "stage.plain": "the stage restarts", "stage-strict": either, "stage.strict": either,
	} {
		if rows[row] != want {
			t.Errorf("%s: the console shows %q, want %q", row, rows[row], want)
		}
	}
	for _, step := range []struct {
		path     string
		want     error
		rebuilds int64
	}{
		{"/poison-plain", messages.ErrSystemError, 0}, {"/once-plain", messages.ErrSystemError, 0},
		{"/poison-strict", messages.ErrSystemError, 0}, {"/once-strict", client.ErrConnectionLoss, 1},
	} {
		once.Store(true)
		_, err := c.Create(servertest.Context(t), step.path, nil, client.Persistent)
		s.recovered(m)
		if rebuilds := m.Metrics()["pipeline_rebuilds_total"]; !errors.Is(err, step.want) || rebuilds != step.rebuilds {
			t.Errorf("create %s: %v, and %d rebuilds", step.path, err, rebuilds)
		}
	}
}

// A client of a follower repeats writes that cause panics on the leader, more often than the limit of failures per minute.
func TestPanicsOfARepeatedRequestDisconnectNoClient(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	s := newSupervised(t, servertest.Options{Voters: 3, Stages: []custom.Spec{
		triggeredStage("early", custom.BeforePrep, custom.Ordered, nil), triggeredStage("late", custom.BeforeProposal, custom.Ordered, nil),
	}})
	leader, c, ctx := s.Leader(), s.Follower().Connect(), servertest.Context(t)
	for range 7 {
		_, early := c.Create(ctx, "/poison-early", nil, client.Persistent)
		_, late := c.Create(ctx, "/poison-late", nil, client.Persistent)
		_, prep := c.SetACL(ctx, "/", actortest.Poison{}.ACL("write"), -1)
		for _, err := range []error{early, late, prep} {
			if !errors.Is(err, messages.ErrSystemError) {
				t.Fatalf("a poisoned write returned %v", err)
			}
		}
		if _, err := c.Set(ctx, "/", nil, -1); err != nil {
			t.Fatal(err)
		}
	}
	for _, m := range s.Members {
		_ = s.wires[m.ID].SetDeadline(time.Now().Add(servertest.Timeout)) // the connection may be older than one timeout
		s.wires[m.ID].MustServe("a connection after the poisoned writes")
	}
	if m := leader.Metrics(); m["pipeline_rebuilds_total"] != 0 || m["actor_panics_total"] != 7 {
		t.Errorf("%d rebuilds and %d panics", m["pipeline_rebuilds_total"], m["actor_panics_total"])
	}
}
