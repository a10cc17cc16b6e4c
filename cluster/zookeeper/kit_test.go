package zookeeper

import (
	"bufio"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
)

// testTimeout limits how long a test waits.
const testTimeout = 20 * time.Second

// testLearner replies as this server's learner does, and applies the transactions that it receives.
type testLearner struct {
	tree     *tree.Tree
	loader   *tree.Loader
	verifier *zookeeper.Verifier
	sums     *Sums
	checked  int
	epoch    uint32
	up       bool
	notes    []string // the messages that it received other than transactions
	outcomes []messages.Completion
	tickets  map[messages.RequestID]messages.Zxid // the zxids of requests that became transactions
	pongs    bool
}

func newTestLearner(sums *Sums) *testLearner {
	return &testLearner{tree: tree.New(), sums: sums, tickets: map[messages.RequestID]messages.Zxid{}}
}

// take handles a message and returns the reply, or nil. An error indicates a bug in the leader.
func (l *testLearner) take(msg any) (answer any, err error) {
	switch m := msg.(type) {
	case link.Up:
		return &messages.LearnerInfo{Server: 3, Observer: true}, nil
	case *messages.LeaderInfo:
		l.epoch = m.Epoch
		return &messages.EpochAck{Fresh: true, Last: l.tree.LastZxid()}, nil
	case *messages.SnapBegin:
		if m.Zxid <= l.tree.LastZxid() {
			return nil, fmt.Errorf("a snapshot of %v for a server that has %v", m.Zxid, l.tree.LastZxid())
		}
		l.loader = tree.NewLoader()
	case *messages.SnapChunk:
		return &messages.SnapCredit{}, l.chunk(m)
	case *messages.History:
		return &messages.SnapCredit{}, l.apply(m.Items)
	case *messages.NewLeader:
		if m.Epoch != l.epoch || m.Last != l.tree.LastZxid() {
			return nil, fmt.Errorf("%+v, and this learner has epoch %d and %v", m, l.epoch, l.tree.LastZxid())
		}
		return &messages.NewLeaderAck{Epoch: m.Epoch}, nil
	case *messages.UpToDate:
		l.up, l.verifier = true, zookeeper.NewVerifier(l.tree)
		return nil, l.compare(l.verifier.Sum())
	case *messages.Inform:
		if !l.up {
			return nil, fmt.Errorf("%+v before the learner is up to date", m)
		}
		return nil, l.apply(m.Items)
	case EpochBegun:
		l.epoch = m.Epoch
		l.notes = append(l.notes, fmt.Sprintf("epoch %d after %v", m.Epoch, l.tree.LastZxid()))
		return EpochKept(m), nil
	case *messages.RemoteCompletions:
		l.outcomes = append(l.outcomes, m.Items...)
	case *messages.Ping:
		if l.pongs {
			return &messages.Pong{Beat: m.Beat}, nil
		}
	case link.Down:
		l.notes = append(l.notes, "down: "+m.Reason)
	default:
		l.notes = append(l.notes, fmt.Sprintf("%T %+v", m, m))
	}
	return nil, nil
}

func (l *testLearner) chunk(m *messages.SnapChunk) (err error) {
	for rest := m.Records; len(rest) > 0; {
		kind, record, n := snapshot.SplitRecord(rest)
		if err := l.loader.Add(kind, record); err != nil {
			return err
		}
		rest = rest[n:]
	}
	if m.Last {
		l.tree, err = l.loader.Finish()
	}
	return err
}

func (l *testLearner) apply(items []messages.Proposal) error {
	for i := range items {
		p := &items[i]
		header, body, err := messages.DecodeTxn(p.Encoded)
		if err != nil || header != p.Header {
			return fmt.Errorf("%+v is encoded as %+v: %w", p.Header, header, err)
		}
		if l.verifier != nil {
			l.verifier.Before(&header, body)
		}
		if err := l.tree.Apply(&header, body, &tree.Result{}); err != nil {
			return err
		}
		if p.Ticket != 0 {
			l.tickets[p.Ticket] = header.Zxid
		}
		if l.verifier != nil {
			if err := l.compare(l.verifier.After()); err != nil {
				return err
			}
		}
	}
	return nil
}

func (l *testLearner) compare(have uint64) error {
	want, ok := l.sums.Take(l.tree.LastZxid())
	if !ok {
		return nil
	}
	if l.checked++; have != want {
		return fmt.Errorf("%v: the digest is %x, ZooKeeper has %x", l.tree.LastZxid(), have, want)
	}
	return nil
}

// world runs a learner with the actor under test, in real time.
type world struct {
	t       *testing.T
	rt      *engine.Runtime
	status  atomic.Pointer[Status]
	learner *testLearner
	pid     *actor.PID // the learner
	leader  *actor.PID // the actor under test
	changed chan struct{}
}

// ownerActor wraps testLearner in an actor. It runs any function that it receives as a message.
type ownerActor struct {
	engine.PrivateChildren
	w *world
	o Options
}

func (a *ownerActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		props := NewLeader(a.o, Start{Tree: a.w.learner.tree}, ctx.Self())
		a.w.leader = ctx.Spawn(props)
	case actor.SystemMessage, actor.AutoReceiveMessage, engine.Drained:
		return
	case func():
		m()
		return
	default:
		answer, err := a.w.learner.take(m)
		if err != nil {
			a.w.t.Errorf("the learner got %T: %v", m, err)
		}
		if answer != nil {
			ctx.Send(a.w.leader, answer)
		}
	}
	select {
	case a.w.changed <- struct{}{}:
	default:
	}
}

// ownServers is a network that reaches only the test's own listeners, because the recorded leaders also name other servers.
type ownServers struct {
	link.Network
	addresses []string
}

func (n ownServers) Dial(address string, timeout time.Duration, done func(engine.Transport, error)) {
	if !slices.Contains(n.addresses, address) {
		go done(nil, errors.New(address+" is not of this test"))
		return
	}
	n.Network.Dial(address, timeout, done)
}

func startWorld(t *testing.T, servers ...string) *world {
	return startWorldWith(t, func(*Options) {}, servers...)
}

func startWorldWith(t *testing.T, change func(*Options), servers ...string) *world {
	w := &world{t: t, changed: make(chan struct{}, 1)}
	loops, stop := engine.NewLoops(1)
	w.rt = engine.NewRuntime(engine.World{
		Clock: engine.RealClock(), Random: rand.Reader, Dispatchers: loops, Log: zerolog.New(zerolog.NewTestWriter(t)),
		Fatal: func(err error) { t.Errorf("fatal: %v", err) },
	})
	sums := NewSums()
	w.learner = newTestLearner(sums)
	o := Options{
		Runtime: w.rt, Self: 120, Servers: servers, Network: ownServers{link.NewTCP(link.DefaultTCPOptions()), servers},
		InitLimit: testTimeout, SyncLimit: testTimeout, Status: &w.status, Sums: sums,
	}
	change(&o)
	w.pid = w.rt.System.Root.Spawn(w.rt.SharedProps("owner", func() actor.Actor {
		return &ownerActor{PrivateChildren: engine.PrivateChildren{Runtime: w.rt}, w: w, o: o}
	}))
	t.Cleanup(func() {
		if err := w.rt.System.Root.StopFuture(w.pid).Wait(); err != nil {
			t.Errorf("the learner doesn't stop: %v", err)
		}
		stop()
	})
	return w
}

// inspect runs f in the learner's actor.
func (w *world) inspect(f func(*testLearner)) {
	done := make(chan struct{})
	w.rt.System.Root.Send(w.pid, func() { f(w.learner); close(done) })
	<-done
}

// await waits until the learner satisfies a condition.
func (w *world) await(what string, is func(*testLearner) bool) {
	w.t.Helper()
	deadline := time.After(testTimeout)
	for {
		ok := false
		if w.inspect(func(l *testLearner) { ok = is(l) }); ok {
			return
		}
		select {
		case <-w.changed:
		case <-deadline:
			w.inspect(func(l *testLearner) {
				w.t.Fatalf("waited in vain for %s; status %+v, tree at %v, %q", what, w.status.Load(), l.tree.LastZxid(), l.notes)
			})
		}
	}
}

// listen opens a port on which the test acts as ZooKeeper's leader.
func listen(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// play sends a recorded stream on the next connection, and reads until the other side closes it.
func play(t *testing.T, l net.Listener, stream []byte) {
	conn, err := l.Accept()
	if err != nil {
		t.Error(err)
		return
	}
	defer conn.Close()
	go func() {
		_, _ = conn.Write(stream)
		_ = conn.(*net.TCPConn).CloseWrite()
	}()
	if _, err := io.Copy(io.Discard, bufio.NewReader(conn)); err != nil {
		t.Error(err)
	}
}
