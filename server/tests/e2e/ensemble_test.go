package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestEnsembleServesOnEveryMember(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Observers: 1})
	ctx := servertest.Context(t)
	var clients []*client.Client
	for i, m := range e.Members {
		c := m.Connect()
		clients = append(clients, c)
		if _, err := c.Create(ctx, fmt.Sprintf("/from%d", i), []byte("x"), client.Persistent); err != nil {
			t.Fatalf("create at server %d: %v", m.ID, err)
		}
	}
	for i, c := range clients {
		if err := c.Sync(ctx, "/"); err != nil {
			t.Fatalf("sync at server %d: %v", i+1, err)
		}
		for j := range clients {
			if data, _, err := c.Get(ctx, fmt.Sprintf("/from%d", j)); err != nil || string(data) != "x" {
				t.Fatalf("get at server %d: %q, %v", i+1, data, err)
			}
		}
	}
}

// The leader stops: the others go on with all that was acknowledged, and it comes back as a follower.
func TestEnsembleSurvivesItsLeader(t *testing.T) {
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3})
	ctx := servertest.Context(t)
	leader := e.Leader()
	c := servertest.Connect(t, connectString(e.Running(leader)...))
	for i := range 20 {
		if _, err := c.Create(ctx, fmt.Sprintf("/n%d", i), nil, client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	leader.Stop()
	e.Leader()
	for i := range 20 {
		path := fmt.Sprintf("/n%d", i)
		servertest.Eventually(t, path+" is there", func() bool { // the connection to a server that changes its role is lost
			_, err := c.Exists(ctx, path)
			if errors.Is(err, messages.ErrNoNode) {
				t.Fatalf("%s was acknowledged and is lost", path)
			}
			return err == nil
		})
	}
	servertest.Eventually(t, "a write", func() bool {
		_, err := c.Create(ctx, "/after", nil, client.Persistent)
		return err == nil || errors.Is(err, messages.ErrNodeExists) // the reply to an earlier attempt may have been lost
	})
	leader.Start()
	e.AwaitServing()
	back := leader.Connect()
	if err := back.Sync(ctx, "/"); err != nil {
		t.Fatal(err)
	}
	if _, err := back.Exists(ctx, "/after"); err != nil {
		t.Fatal(err)
	}
}

// passLeadership transfers the leadership to the next of three voters. The only error that it accepts is that the successor is still
// busy with the previous transfer.
func passLeadership(t *testing.T, e *servertest.Ensemble) {
	t.Helper()
	from := e.Leader()
	to := e.Members[from.ID%3]
	servertest.Eventually(t, "the transfer starts", func() bool {
		err := from.Server().MoveLeader(servertest.Context(t), messages.ServerID(to.ID))
		if err != nil && !strings.Contains(err.Error(), "is in sync") {
			t.Fatalf("from %v to %v: %v", from, to, err)
		}
		return err == nil
	})
	to.AwaitMode("leader")
}

// Leadership is moved while clients of every member write, read and sync: none loses its connection, no request fails,
// each write happens once.
func TestLeadershipTransferCostsNobodyAnything(t *testing.T) {
	e := servertest.Start(t, servertest.Options{Voters: 3, Observers: 1})
	load := startLoad(t, e, 3)
	for range 6 {
		load.await(50)
		passLeadership(t, e)
	}
	load.end()
}

// When an epoch's counter comes to its end the next epoch begins, and nobody notices that either (ZOOKEEPER-1277).
func TestNextEpochCostsNobodyAnything(t *testing.T) {
	e := servertest.Start(t, servertest.Options{Voters: 3, Change: func(_ *servertest.Member, o *server.Options) {
		o.Tune = func(o *cluster.Options) { o.LastCounter = 300 }
	}})
	ctx := servertest.Context(t)
	load := startLoad(t, e, 2)
	load.await(1500)
	load.end()
	c := e.Members[1].Connect()
	if _, err := c.Create(ctx, "/last", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	if stat, err := c.Exists(ctx, "/last"); err != nil || stat.Czxid.Epoch() < 4 {
		t.Fatalf("after 1500 writes the epoch is %d, %v", stat.Czxid.Epoch(), err)
	}
}

// With leaderServes=no the leader tells operators how it is, and gives nobody a session.
func TestLeaderThatServesNobody(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("leaderServes=no")})
	ctx := servertest.Context(t)
	leader := e.Leader()
	if c, err := client.Connect(ctx, client.Options{Servers: []string{leader.Address()}}); err == nil {
		_ = c.Close()
		t.Error("the leader has taken a client")
	}
	if text := leader.Word("mntr"); !strings.Contains(text, "zk_server_state\tleader\n") {
		t.Errorf("the leader answers mntr with %q", text)
	}
	c := e.Follower().Connect()
	if _, err := c.Create(ctx, "/a", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	leader.Stop()
	servertest.Eventually(t, "a write at the one that doesn't lead now", func() bool {
		for _, m := range e.Running() {
			c, err := client.Connect(ctx, client.Options{Servers: []string{m.Address()}})
			if err != nil {
				continue
			}
			_, err = c.Set(ctx, "/a", nil, -1)
			_ = c.Close()
			if err == nil {
				return m != e.Leader()
			}
		}
		return false
	})
}

// load is clients of each member that write their own node with its version, sync and read it. Anything that fails is an
// error of the test, and so is another session than the first.
type load struct {
	rounds []*atomic.Int64 // of each client
	t      *testing.T
	stop   chan struct{}
	failed chan error
	done   sync.WaitGroup
	writes atomic.Int64
}

func startLoad(t *testing.T, e *servertest.Ensemble, each int) *load {
	t.Helper()
	ctx := servertest.Context(t)
	l := &load{t: t, stop: make(chan struct{}), failed: make(chan error, 256)}
	if _, err := e.Members[0].Connect().Create(ctx, "/load", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	for i, m := range e.Members {
		for j := range each {
			c := m.Connect()
			path := fmt.Sprintf("/load/%d-%d", i, j)
			if _, err := c.Create(ctx, path, nil, client.Persistent); err != nil {
				t.Fatal(err)
			}
			rounds := &atomic.Int64{}
			l.rounds = append(l.rounds, rounds)
			l.done.Add(1)
			go func() {
				defer l.done.Done()
				if err := l.run(ctx, c, path, rounds); err != nil {
					l.failed <- fmt.Errorf("%s: %w", path, err)
				}
			}()
		}
	}
	return l
}

func (l *load) run(ctx context.Context, c *client.Client, path string, rounds *atomic.Int64) error {
	id, _ := c.Session()
	for version := int32(0); ; version++ {
		select {
		case <-l.stop:
			if now, _ := c.Session(); now != id {
				return errors.New("another session")
			}
			return nil
		default:
		}
		value := fmt.Sprint(version)
		stat, err := c.Set(ctx, path, []byte(value), version)
		if err != nil || stat.Version != version+1 {
			return fmt.Errorf("version %d after %d: %w", stat.Version, version, err)
		}
		if err := c.Sync(ctx, path); err != nil {
			return err
		}
		if data, _, err := c.Get(ctx, path); err != nil || string(data) != value {
			return fmt.Errorf("%q instead of %q: %w", data, value, err)
		}
		l.writes.Add(1)
		rounds.Add(1)
	}
}

// await waits for so many more writes, and for a write that each client starts after this call. So every member has joined the current
// leader: one that is still joining would miss the next leadership transfer and drop its clients.
func (l *load) await(n int64) {
	l.t.Helper()
	before := l.writes.Load()
	servertest.Eventually(l.t, "some writes", func() bool { return l.writes.Load() >= before+n || len(l.failed) > 0 })
	for _, rounds := range l.rounds {
		before := rounds.Load()
		servertest.Eventually(l.t, "a write of each client", func() bool { return rounds.Load() >= before+2 || len(l.failed) > 0 })
	}
}

// end stops the clients and fails the test with what failed.
func (l *load) end() {
	l.t.Helper()
	close(l.stop)
	l.done.Wait()
	close(l.failed)
	for err := range l.failed {
		l.t.Error(err)
	}
}
