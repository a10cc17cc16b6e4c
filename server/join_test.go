package server_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/join"
	"github.com/troupekeeper/troupe/server/servertest"
)

// joiner is a server that is configured only with the address of another server.
type joiner struct {
	*servertest.Member
	t *testing.T
}

// newJoiners creates servers with their own ports and empty disks. They are standalone servers until a start names hosts to join.
func newJoiners(t *testing.T, n int, keys ...string) []*joiner {
	t.Helper()
	return joinersOf(t, servertest.New(t, servertest.Options{Spares: n - 1, Keys: servertest.Keys(keys...)}))
}

func joinersOf(t *testing.T, e *servertest.Ensemble) (list []*joiner) {
	for _, m := range e.Members {
		list = append(list, &joiner{Member: m, t: t})
	}
	return list
}

// ownAddress returns the value of the key join.address, which has the form host:quorumPort:electionPort.
func (j *joiner) ownAddress() string {
	_, address, _ := strings.Cut(j.ServerLine(), "=")
	address, _, _ = strings.Cut(address, ":participant")
	return address
}

// joinAddress returns the host:port of the election port.
func (j *joiner) joinAddress() string {
	parts := strings.Split(j.ownAddress(), ":")
	return parts[0] + ":" + parts[2]
}

func (j *joiner) env() *feature.Env { return j.Server().Env() }

// options stores the hosts to join in the server's zoo.cfg, and returns the options for a call of Join.
func (j *joiner) options(hosts ...string) server.Options {
	j.t.Helper()
	if j.Set("join="+strings.Join(hosts, ","), "join.address="); len(hosts) > 0 {
		j.Set("join.address=" + j.ownAddress())
	}
	c, _, err := config.Load(j.ConfigFile(), nil, nil)
	if err != nil {
		j.t.Fatal(err)
	}
	return server.Options{Config: c, FS: j.FS}
}

// fastClock shortens the listening periods of a server that waits for its ensemble: ten seconds take half a second.
type fastClock struct{ engine.Clock }

func (c fastClock) MonoUs() int64 { return 20 * c.Clock.MonoUs() }

// launch joins on a fast clock, and then starts the server without waiting until it serves. It may be called on any goroutine.
func (j *joiner) launch(ctx context.Context, o server.Options) error {
	o.Clock = fastClock{engine.RealClock()}
	if _, err := server.Join(ctx, o); err != nil {
		return err
	}
	return j.TryStart()
}

// mustStart starts the server and waits until it serves.
func (j *joiner) mustStart(hosts ...string) {
	j.t.Helper()
	mustStartAll(j.t, []*joiner{j}, hosts...)
}

// mustFound starts the server as the only founder of an ensemble.
func (j *joiner) mustFound() {
	j.t.Helper()
	j.Set("bootstrapExpect=1")
	j.mustStart(j.joinAddress())
}

// mustStartAll starts servers concurrently. They may wait for each other, so the first failure cancels the other starts.
func mustStartAll(t *testing.T, list []*joiner, hosts ...string) {
	t.Helper()
	ctx, cancel := context.WithCancelCause(servertest.Context(t))
	defer cancel(nil)
	var all sync.WaitGroup
	for _, j := range list {
		o := j.options(hosts...)
		all.Go(func() {
			if err := j.launch(ctx, o); err != nil {
				cancel(fmt.Errorf("start the server at %s: %w", j.joinAddress(), err))
			}
		})
	}
	all.Wait()
	if err := context.Cause(ctx); err != nil {
		t.Fatal(err)
	}
	for _, j := range list {
		j.AwaitServing()
	}
}

// await waits until this server's membership has the given voters and observers.
func (j *joiner) await(voters, observers string) {
	j.t.Helper()
	servertest.Await(j.t, fmt.Sprintf("the voters are %s and the observers %s", voters, observers), func() error {
		if m := j.env().Board.Status().Members; fmt.Sprint(m.Voters()) != voters || fmt.Sprint(m.Observers()) != observers {
			return fmt.Errorf("the members are %v", m)
		}
		return nil
	})
}

// awaitInSync waits until the leader reports all of these servers as in sync.
func awaitInSync(t *testing.T, list []*joiner) {
	t.Helper()
	servertest.Eventually(t, "a leader reports all servers as in sync", func() bool {
		return slices.ContainsFunc(list, func(leader *joiner) bool {
			s := leader.env().Board.Status()
			lagging := func(j *joiner) bool { return !join.InStep(s, j.env().Board.Status().ID) }
			return s.Leader == s.ID && !slices.ContainsFunc(list, lagging)
		})
	})
}

// mustWrite creates a node through this server, and retries while the ensemble elects a leader.
func (j *joiner) mustWrite(path string) {
	j.t.Helper()
	j.retry("create "+path, func(ctx context.Context, c *client.Client) error {
		if _, err := c.Create(ctx, path, nil, client.Persistent); !errors.Is(err, messages.ErrNodeExists) {
			return err
		}
		return nil
	})
}

// mustHave fails unless this server serves a node.
func (j *joiner) mustHave(path string) {
	j.t.Helper()
	j.retry("read "+path, func(ctx context.Context, c *client.Client) error {
		if err := c.Sync(ctx, "/"); err != nil {
			return err
		}
		_, _, err := c.Get(ctx, path)
		if errors.Is(err, messages.ErrNoNode) {
			j.t.Fatalf("the server at %s serves a tree without %s", j.joinAddress(), path)
		}
		return err
	})
}

// retry calls try until it succeeds, on a session that is closed afterwards.
func (j *joiner) retry(operation string, try func(context.Context, *client.Client) error) {
	j.t.Helper()
	ctx, c := servertest.Context(j.t), j.Connect()
	servertest.Await(j.t, fmt.Sprintf("%v can %s", j, operation), func() error { return try(ctx, c) })
	_ = c.CloseSession(ctx) // a session that cannot be closed expires
}

// writer writes continuously until stop is called, and records failures.
type writer struct {
	client *client.Client
	end    context.CancelFunc
	done   sync.WaitGroup
	writes int
	failed error
}

func startWriter(t *testing.T, j *joiner) *writer {
	t.Helper()
	c := j.Connect()
	ctx, cancel := context.WithCancel(t.Context())
	w := &writer{client: c, end: cancel}
	w.done.Go(func() {
		// Without a pause the writer would take the CPU from the servers of parallel tests.
		for pace := time.Tick(2 * time.Millisecond); ctx.Err() == nil; <-pace {
			if err := w.write(t.Context()); err != nil && w.failed == nil {
				w.failed = err
			}
			w.writes++
		}
	})
	return w
}

func (w *writer) write(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, servertest.Timeout)
	defer cancel()
	_, err := w.client.Create(ctx, "/w"+strconv.Itoa(w.writes), nil, client.Persistent)
	return err
}

func (w *writer) stop(t *testing.T) {
	t.Helper()
	w.end()
	w.done.Wait()
	_ = w.client.Close()
	if w.failed != nil || w.writes == 0 {
		t.Errorf("of %d writes one failed: %v", w.writes, w.failed)
	}
}

// TestEnsembleGrowsByJoining grows one server to five while a client writes, with two servers joining concurrently. Then it shrinks the
// ensemble: a member that stays down is removed, and rejoins automatically when it returns.
func TestEnsembleGrowsByJoining(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	list := newJoiners(t, 5, "members.removeAfter=2")
	first := list[0]
	first.mustFound()
	w := startWriter(t, first)
	list[1].mustStart(first.joinAddress())
	list[2].mustStart(first.Address()) // the client port works too
	first.await("[1 2 3]", "[]")
	mustStartAll(t, list[3:], first.joinAddress())
	first.await("[1 2 3 4 5]", "[]")
	list[1].Stop()
	list[2].Stop()
	first.await("[1 4 5]", "[]")
	list[1].mustStart(first.joinAddress())
	first.await("[1 2 4 5]", "[]")
	w.stop(t)
}

// TestConfiguredMemberComesBack has the leader remove a member of a statically configured ensemble. The member must regain its vote, or
// the ensemble would shrink with every long outage.
func TestConfiguredMemberComesBack(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	keys := servertest.Keys("reconfigEnabled=true", "members.removeAfter=1")
	list := joinersOf(t, servertest.Start(t, servertest.Options{Voters: 4, Keys: keys}))
	list[3].Stop()
	list[0].await("[1 2 3]", "[]")
	list[3].mustStart()
	list[0].await("[1 2 3 4]", "[]")
}

// TestConfiguredMemberLeavesForAWhile stops one of four servers while another is down. It removes itself, and only itself, so that the
// others keep a quorum. Its configuration tracks the membership, so it no longer lists the server when it starts again.
func TestConfiguredMemberLeavesForAWhile(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	keys := servertest.Keys("reconfigEnabled=true", "members.leaveAtStop=true", "standaloneEnabled=false")
	list := joinersOf(t, servertest.Start(t, servertest.Options{Voters: 4, Keys: keys}))
	awaitInSync(t, list) // otherwise the first server that stops has to leave as well
	list[3].Stop()
	list[1].mustWrite("/three-of-four")
	list[1].Stop()
	list[0].await("[1 3 4]", "[]")
	host, port, _ := strings.Cut(list[1].Address(), ":")
	list[1].Set("server.2=", "clientPortAddress="+host, "clientPort="+port)
	list[1].mustStart()
	list[0].await("[1 2 3 4]", "[]")
}

// TestLostMemberIsReplaced replaces a lost member with an empty server, matched first by id and then by address.
func TestLostMemberIsReplaced(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	list := newJoiners(t, 4)
	first, second, third, spare := list[0], list[1], list[2], list[3]
	first.mustFound()
	second.mustStart(first.joinAddress())
	first.await("[1 2]", "[]")
	third.mustStart(first.joinAddress())
	first.await("[1 2 3]", "[]")
	w := startWriter(t, first)

	spare.Set("myid=3")
	err := spare.launch(servertest.Context(t), spare.options(first.joinAddress()))
	if err == nil || !strings.Contains(err.Error(), "server 3 is already running") {
		t.Fatalf("the place of a member that answers: %v", err)
	}
	third.Stop()
	spare.mustStart(second.joinAddress())
	spare.await("[1 2 3]", "[]") // the others may not have seen the change yet, and also list a server 3
	if m, _ := spare.env().Board.Status().Members.Member(3); fmt.Sprint("127.0.0.1:", m.Addresses[0].ElectionPort) != spare.joinAddress() {
		t.Errorf("server 3 is %v", m)
	}
	second.Stop()
	second.FS = disk.NewMemFS()
	second.Set("peerType=observer")
	second.mustStart(first.joinAddress())
	first.await("[1 3]", "[2]")
	w.stop(t)
}

// TestInterruptedJoinIsRepeated cuts the power at each disk write while a server joins. The server must keep its membership entry.
func TestInterruptedJoinIsRepeated(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	list := newJoiners(t, 2)
	first, next := list[0], list[1]
	first.mustFound()
	kept := disk.NewMemFS()
	for point, done := 0, false; !done; point++ {
		cut := disktest.NewFaultFS(kept)
		cut.CutPower(point)
		o := next.options(first.joinAddress())
		o.FS = cut
		_, err := server.Join(servertest.Context(t), o)
		if done = err == nil; !done && !errors.Is(err, disktest.ErrPowerCut) {
			t.Fatal(err)
		}
		kept = kept.CrashClone(nil)
		if observers := first.env().Board.Status().Members.Observers(); point > 0 && fmt.Sprint(observers) != "[2]" {
			t.Fatalf("after a power cut at change %d the observers are %v", point, observers)
		}
	}
	next.FS = kept
	next.mustStart(first.joinAddress())
	first.await("[1 2]", "[]")
}

// TestAllBeginOneEnsemble starts all servers concurrently with the same settings, and stops all but one of them in turn. None may be
// removed. The servers authenticate each other, and one that cannot authenticate is not admitted.
func TestAllBeginOneEnsemble(t *testing.T) {
	t.Parallel()
	list := newJoiners(t, 4)
	authority := certtest.New(t, "servers")
	list, stranger := list[:3], list[3]
	hosts := []string{list[0].joinAddress(), list[1].joinAddress(), list[2].joinAddress()}
	for _, j := range list {
		j.Set("bootstrapExpect=3", "members.leaveAtStop=true", "sslQuorum=true", "ssl.quorum.trustStore.location="+authority.Trust(),
			"ssl.quorum.keyStore.location="+authority.Store(certtest.Named("server", "127.0.0.1")))
	}
	mustStartAll(t, list, hosts...)
	list[0].await("[1 2 3]", "[]")
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if err := stranger.launch(ctx, stranger.options(list[0].joinAddress())); err == nil || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a server without a certificate joins: %v", err)
	}
	w := startWriter(t, list[0])
	list[2].Stop()
	if voters := list[0].env().Board.Status().Members.Voters(); len(voters) != 3 {
		t.Errorf("a restart of one of three changes the members: voters %v", voters)
	}
	w.stop(t)
	list[1].Stop()
	if voters := list[0].env().Board.Status().Members.Voters(); len(voters) != 3 {
		t.Errorf("two stops leave the voters %v", voters)
	}
}
