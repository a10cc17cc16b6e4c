package server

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

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/freeport"
	"github.com/troupekeeper/troupe/server/join"
)

// waitTimeout bounds each wait, so that a stuck test fails and reports what it was waiting for.
const waitTimeout = time.Minute

// joiner is a server that is configured only with the address of another server.
type joiner struct {
	t        *testing.T
	client   int
	quorum   int
	election int
	fs       disk.FS
	keys     map[string]string
	server   *Server
}

// newJoiners creates servers with their own ports and empty disks.
func newJoiners(t *testing.T, n int) []*joiner {
	t.Helper()
	ports, release, err := freeport.Reserve(3 * n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	list := make([]*joiner, n)
	for i := range list {
		j := &joiner{t: t, client: ports[3*i], quorum: ports[3*i+1], election: ports[3*i+2], fs: disk.NewMemFS(), keys: map[string]string{}}
		t.Cleanup(func() { j.stop() })
		list[i] = j
	}
	return list
}

func (j *joiner) joinAddress() string { return "127.0.0.1:" + strconv.Itoa(j.election) }

func (j *joiner) address() string { return "127.0.0.1:" + strconv.Itoa(j.client) }

// options returns the options for each start of the server.
func (j *joiner) options(hosts ...string) Options {
	j.t.Helper()
	keys := map[string]string{
		"join": strings.Join(hosts, ","), "join.address": fmt.Sprintf("127.0.0.1:%d:%d", j.quorum, j.election),
		"clientPort": strconv.Itoa(j.client), "clientPortAddress": "127.0.0.1", "admin.enableServer": "false", "dataDir": "data",
		"tickTime": "200", "initLimit": "20", "syncLimit": "10", "preAllocSize": "1024", "maxClientCnxns": "0",
	}
	for k, v := range j.keys {
		keys[k] = v
	}
	if len(hosts) == 0 { // the keys list the members
		delete(keys, "join")
		delete(keys, "join.address")
	}
	c, _, err := config.Load("", nil, keys)
	if err != nil {
		j.t.Fatal(err)
	}
	return Options{Config: c, FS: j.fs}
}

// fastClock shortens the listening periods of a server that waits for its ensemble: ten seconds take half a second.
type fastClock struct{ engine.Clock }

func (c fastClock) MonoUs() int64 { return 20 * c.Clock.MonoUs() }

// launch starts the server without waiting until it serves.
func (j *joiner) launch(ctx context.Context, hosts ...string) error {
	o := j.options(hosts...)
	o.Clock = fastClock{engine.RealClock()}
	o, err := Join(ctx, o)
	if err != nil {
		return err
	}
	o.Clock = nil
	s, err := New(o)
	if err != nil {
		return err
	}
	if err := s.Start(); err != nil {
		return err
	}
	j.server = s
	return nil
}

// start starts the server and waits until it serves.
func (j *joiner) start(ctx context.Context, hosts ...string) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	if err := j.launch(ctx, hosts...); err != nil {
		return err
	}
	s := j.server
	select {
	case <-s.Ready():
		return nil
	case err := <-s.Failed():
		return err
	case <-ctx.Done():
		b := s.board.Status()
		return fmt.Errorf("it serves nobody: state %v, phase %v, members %v: %w", b.State, b.Phase, b.Members, ctx.Err())
	}
}

func (j *joiner) mustStart(hosts ...string) {
	j.t.Helper()
	mustStartAll(j.t, []*joiner{j}, hosts...)
}

// mustStartAll starts servers concurrently. They may wait for each other, so the first failure cancels the other starts.
func mustStartAll(t *testing.T, list []*joiner, hosts ...string) {
	t.Helper()
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	var all sync.WaitGroup
	for _, j := range list {
		all.Go(func() {
			if err := j.start(ctx, hosts...); err != nil {
				cancel(fmt.Errorf("start the server at %s: %w", j.joinAddress(), err))
			}
		})
	}
	all.Wait()
	if err := context.Cause(ctx); err != nil {
		t.Fatal(err)
	}
}

func (j *joiner) stop() {
	if j.server != nil {
		j.server.Stop()
		j.server = nil
	}
}

// await waits until this server's membership has the given voters and observers.
func (j *joiner) await(voters, observers string) {
	j.t.Helper()
	var m messages.Membership
	for deadline := time.Now().Add(waitTimeout); time.Now().Before(deadline); {
		m = j.server.board.Status().Members
		if fmt.Sprint(m.Voters()) == voters && fmt.Sprint(m.Observers()) == observers {
			return
		}
		<-time.After(5 * time.Millisecond)
	}
	j.t.Fatalf("the members are %v, want voters %s and observers %s", m, voters, observers)
}

// awaitInSync waits until the leader reports all of these servers as in sync.
func awaitInSync(t *testing.T, list []*joiner) {
	t.Helper()
	for deadline := time.Now().Add(waitTimeout); time.Now().Before(deadline); <-time.After(5 * time.Millisecond) {
		for _, leader := range list {
			s := leader.server.board.Status()
			lagging := func(j *joiner) bool { return !join.InStep(s, j.server.board.Status().ID) }
			if s.Leader == s.ID && !slices.ContainsFunc(list, lagging) {
				return
			}
		}
	}
	t.Fatal("no leader reports all servers as in sync")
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

func (j *joiner) retry(what string, try func(context.Context, *client.Client) error) {
	j.t.Helper()
	ctx, cancel := context.WithTimeout(j.t.Context(), waitTimeout)
	defer cancel()
	for {
		c, err := client.Connect(ctx, client.Options{Servers: []string{j.address()}, Timeout: 4 * time.Second, KeepSession: true})
		if err == nil {
			err = try(ctx, c)
			_ = c.Close()
		}
		if err == nil {
			return
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			j.t.Fatalf("%s at %s: %v", what, j.joinAddress(), err)
		}
	}
}

// writer writes continuously until stop is called, and records failures.
type writer struct {
	client *client.Client
	end    context.CancelFunc
	done   sync.WaitGroup
	writes int
	failed error
}

func startWriter(t *testing.T, addresses ...string) *writer {
	t.Helper()
	c, err := client.Connect(t.Context(), client.Options{Servers: addresses, Timeout: 10 * time.Second, KeepSession: true})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	w := &writer{client: c, end: cancel}
	w.done.Go(func() {
		for ctx.Err() == nil {
			if err := w.write(t.Context()); err != nil && w.failed == nil {
				w.failed = err
			}
			w.writes++
		}
	})
	return w
}

func (w *writer) write(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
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
	t.Parallel()
	list := newJoiners(t, 5)
	first := list[0]
	for _, j := range list {
		j.keys["members.removeAfter"] = "2" // any of them may be the leader by then
	}
	first.mustStart(first.joinAddress())
	w := startWriter(t, first.address())
	list[1].mustStart(first.joinAddress())
	list[2].mustStart(first.address()) // the client port works too
	first.await("[1 2 3]", "[]")
	mustStartAll(t, list[3:], first.joinAddress())
	first.await("[1 2 3 4 5]", "[]")
	list[1].stop()
	list[2].stop()
	first.await("[1 4 5]", "[]")
	list[1].mustStart(first.joinAddress())
	first.await("[1 2 4 5]", "[]")
	w.stop(t)
}

// TestConfiguredMemberComesBack has the leader remove a member of a statically configured ensemble. The member must regain its vote, or
// the ensemble would shrink with every long outage.
func TestConfiguredMemberComesBack(t *testing.T) {
	t.Parallel()
	list := newJoiners(t, 4)
	for i, j := range list {
		j.keys["myid"], j.keys["reconfigEnabled"], j.keys["members.removeAfter"] = strconv.Itoa(i+1), "true", "1"
		for n, o := range list {
			j.keys["server."+strconv.Itoa(n+1)] = fmt.Sprintf("127.0.0.1:%d:%d;127.0.0.1:%d", o.quorum, o.election, o.client)
		}
	}
	var all sync.WaitGroup
	for _, j := range list {
		all.Go(func() {
			if err := j.start(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	list[3].stop()
	list[0].await("[1 2 3]", "[]")
	list[3].mustStart()
	list[0].await("[1 2 3 4]", "[]")
}

// TestConfiguredMemberLeavesForAWhile stops one of four servers while another is down. It removes itself, and only itself, so that the
// others keep a quorum. Its configuration tracks the membership, so it no longer lists the server when it starts again.
func TestConfiguredMemberLeavesForAWhile(t *testing.T) {
	t.Parallel()
	list := newJoiners(t, 4)
	for i, j := range list {
		j.keys["myid"], j.keys["reconfigEnabled"], j.keys["members.leaveAtStop"] = strconv.Itoa(i+1), "true", "true"
		j.keys["standaloneEnabled"] = "false"
		for n, o := range list {
			j.keys["server."+strconv.Itoa(n+1)] = fmt.Sprintf("127.0.0.1:%d:%d;127.0.0.1:%d", o.quorum, o.election, o.client)
		}
	}
	mustStartAll(t, list)
	awaitInSync(t, list) // otherwise the first server that stops has to leave as well
	list[3].stop()
	list[1].mustWrite("/three-of-four")
	list[1].stop()
	list[0].await("[1 3 4]", "[]")
	delete(list[1].keys, "server.2")
	list[1].mustStart()
	list[0].await("[1 2 3 4]", "[]")
}

// TestLostMemberIsReplaced replaces a lost member with an empty server, matched first by id and then by address.
func TestLostMemberIsReplaced(t *testing.T) {
	t.Parallel()
	list := newJoiners(t, 4)
	first, second, third, spare := list[0], list[1], list[2], list[3]
	first.mustStart(first.joinAddress())
	second.mustStart(first.joinAddress())
	first.await("[1 2]", "[]")
	third.mustStart(first.joinAddress())
	first.await("[1 2 3]", "[]")
	w := startWriter(t, first.address())

	spare.keys["myid"] = "3"
	err := spare.start(t.Context(), first.joinAddress())
	if err == nil || !strings.Contains(err.Error(), "server 3 is already running") {
		t.Fatalf("the place of a member that answers: %v", err)
	}
	third.stop()
	spare.mustStart(second.joinAddress())
	spare.await("[1 2 3]", "[]") // the others may not have seen the change yet, and also list a server 3
	if m, _ := spare.server.board.Status().Members.Member(3); m.Addresses[0].ElectionPort != spare.election {
		t.Errorf("server 3 is %v", m)
	}
	second.stop()
	second.fs = disk.NewMemFS()
	second.keys["peerType"] = "observer"
	second.mustStart(first.joinAddress())
	first.await("[1 3]", "[2]")
	w.stop(t)
}

// TestInterruptedJoinIsRepeated cuts the power at each disk write while a server joins. The server must keep its membership entry.
func TestInterruptedJoinIsRepeated(t *testing.T) {
	t.Parallel()
	list := newJoiners(t, 2)
	first, next := list[0], list[1]
	first.mustStart(first.joinAddress())
	kept := disk.NewMemFS()
	for point, done := 0, false; !done; point++ {
		cut := disk.NewFaultFS(kept)
		cut.CutPower(point)
		o := next.options(first.joinAddress())
		o.FS = cut
		ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
		_, err := Join(ctx, o)
		cancel()
		if done = err == nil; !done && !errors.Is(err, disk.ErrPowerCut) {
			t.Fatal(err)
		}
		kept = kept.CrashClone(nil)
		if observers := first.server.board.Status().Members.Observers(); point > 0 && fmt.Sprint(observers) != "[2]" {
			t.Fatalf("after a power cut at change %d the observers are %v", point, observers)
		}
	}
	next.fs = kept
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
		j.keys["members.leaveAtStop"] = "true"
		j.keys["sslQuorum"] = "true"
		j.keys["ssl.quorum.keyStore.location"] = authority.Store(certtest.Named("server", "127.0.0.1"))
		j.keys["ssl.quorum.trustStore.location"] = authority.Trust()
	}
	mustStartAll(t, list, hosts...)
	list[0].await("[1 2 3]", "[]")
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if err := stranger.start(ctx, list[0].joinAddress()); err == nil || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a server without a certificate joins: %v", err)
	}
	w := startWriter(t, list[0].address())
	list[2].stop()
	if voters := list[0].server.board.Status().Members.Voters(); len(voters) != 3 {
		t.Errorf("a restart of one of three changes the members: voters %v", voters)
	}
	w.stop(t)
	list[1].stop()
	if voters := list[0].server.board.Status().Members.Voters(); len(voters) != 3 {
		t.Errorf("two stops leave the voters %v", voters)
	}
}
