package kill

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tests/modeltest"
)

const (
	// longTimeout is that of the sessions that last through all crashes.
	longTimeout = 60 * time.Second
	// ballastDir holds nodes that make a snapshot take a while. They are read only at the end.
	ballastDir = "/ballast"
)

// campaign is a set of clients that use one server through all its crashes. Its methods end the test after a violation.
type campaign struct {
	*testServer
	seed      uint64
	rng       *rand.Rand
	inspector *modeltest.Session
	workers   []*worker
	ghosts    *ghosts
	closed    map[messages.SessionID]bool // by the log
	round     int
	txns      int
}

// worker sends random requests, several at a time.
type worker struct {
	*modeltest.Session
	rng *rand.Rand
}

// newCampaign creates the clients for a server that has not started yet.
func newCampaign(s *testServer, workers int) *campaign {
	c := &campaign{testServer: s, seed: startSeed(), closed: map[messages.SessionID]bool{}}
	s.t.Logf("seed %d", c.seed)
	c.rng = rand.New(rand.NewPCG(c.seed, 0))
	c.inspector = s.newSession("inspector", longTimeout)
	c.ghosts = &ghosts{server: s, rng: rand.New(rand.NewPCG(c.seed, 2)), living: map[messages.SessionID]*ghost{}}
	for i := range workers {
		c.workers = append(c.workers, &worker{s.newSession(fmt.Sprint("worker", i), longTimeout), rand.New(rand.NewPCG(c.rng.Uint64(), 1))})
	}
	return c
}

// prepare creates the first nodes on an empty server, and connects the clients.
func (c *campaign) prepare(ballast int) {
	c.t.Helper()
	paths := []string{ghostDir, ballastDir}
	for _, w := range c.workers {
		paths = append(paths, "/"+w.Name)
	}
	for i := range ballast {
		paths = append(paths, fmt.Sprint(ballastDir, "/", i))
	}
	ctx := servertest.Context(c.t)
	c.must(c.inspector.Connect(ctx, c.Address()))
	for part := range slices.Chunk(paths, 500) {
		var creates []guarantees.Request
		for _, path := range part {
			creates = append(creates, modeltest.Create(path, make([]byte, 200), client.Persistent))
		}
		_, err := c.inspector.Do(ctx, creates...)
		c.must(err)
	}
	c.must(c.inspect(ctx, false))
}

// load lets all clients work until crash returns, which must have broken their connections. idle is closed when all workers have stopped.
func (c *campaign) load(ctx context.Context, crash func(idle <-chan struct{})) {
	c.round++
	haunting, leave := context.WithCancel(ctx)
	var workers, ghosts sync.WaitGroup
	for _, w := range c.workers {
		workers.Go(func() { w.run(ctx, c.testServer) })
	}
	ghosts.Go(func() { c.ghosts.run(haunting) })
	idle := make(chan struct{})
	go func() {
		workers.Wait()
		close(idle)
	}()
	crash(idle)
	<-idle
	leave()
	ghosts.Wait()
}

// awaitReplies waits until the clients have received n further replies without an error.
func (c *campaign) awaitReplies(n int64) {
	c.t.Helper()
	n += c.recorder.Answered.Load()
	servertest.Eventually(c.t, "the clients get replies", func() bool { return c.recorder.Answered.Load() >= n })
}

// run works until the connection breaks or the server has no disk to write to. It sometimes closes its session and opens another.
func (w *worker) run(ctx context.Context, s *testServer) {
	defer w.Disconnect()
	for w.work(ctx, s) {
		// Do would stop the worker if one of the load's pending writes fails.
		if _, err := w.Call(ctx, guarantees.Request{Op: messages.OpCloseSession}); err != nil || w.Connect(ctx, s.Address()) != nil {
			return
		}
	}
}

// work reports whether the worker can continue. Many of the load's writes fail, so half of the requests are writes that always succeed.
func (w *worker) work(ctx context.Context, s *testServer) bool {
	load, window := s.recorder.NewLoad(w.rng, w.Name, fmt.Sprint("/load", w.rng.IntN(2))), 1+w.rng.IntN(3)*w.rng.IntN(13)
	for w.rng.IntN(500) > 0 {
		requests := load.Next()
		requests = append(requests, modeltest.Set("/"+w.Name, fmt.Appendf(nil, "%d%*s", w.rng.Uint32(), w.rng.IntN(200), "")))
		if w.Send(requests...) != nil {
			return false
		}
		for w.Pending() >= window {
			if r, err := w.Receive(ctx); err != nil || r.Err == messages.ErrNotReadOnly {
				return false
			}
		}
	}
	return true
}

// inspect reconnects the clients after a start, reads the tree, and passes the log to the model.
func (c *campaign) inspect(ctx context.Context, withBallast bool) error {
	var errs []error
	before := map[*worker]messages.SessionID{}
	for _, w := range c.workers {
		before[w], w.Zxid = w.ID, 0 // a server that has lost writes must not refuse the client
		errs = append(errs, w.Connect(ctx, c.Address()))
	}
	c.inspector.Zxid = 0
	if err := c.inspector.Connect(ctx, c.Address()); err != nil {
		return err
	}
	if err := c.readTree(ctx, withBallast); err != nil {
		return err
	}
	last, err := c.inspector.Do(ctx, modeltest.Set(messages.RootPath, nil))
	if err != nil {
		return err
	}
	c.readLog()
	txns, err := c.recorder.Commit(last.Zxid)
	c.txns += len(txns)
	for _, t := range txns {
		if t.Header.Op == messages.OpCloseSession {
			c.closed[t.Header.Session] = true
			errs = append(errs, c.ghosts.expired(ctx, t.Header))
		}
	}
	for w, id := range before {
		if resumed := w.ID == id; id != 0 && resumed == c.closed[id] {
			errs = append(errs, fmt.Errorf("session %v of %s: resumed %v, closed in the log %v", id, w.Name, resumed, c.closed[id]))
		}
	}
	return errors.Join(err, errors.Join(errs...))
}

// readTree reads the data, the stat, the ACL and the children of every node. The model checks the replies.
func (c *campaign) readTree(ctx context.Context, withBallast bool) error {
	login := &jute.AuthPacket{Scheme: messages.SchemeDigest, Auth: []byte(modeltest.SuperLogin)}
	if err := c.inspector.Send(modeltest.Request(messages.OpAuth, login)); err != nil {
		return err
	}
	for paths := []string{messages.RootPath}; len(paths) > 0; {
		part := paths[:min(len(paths), 200)]
		paths = paths[len(part):]
		var reads []guarantees.Request
		for _, path := range part {
			reads = append(reads, modeltest.Read(messages.OpGetChildren2, path), modeltest.Read(messages.OpGetData, path),
				modeltest.Request(messages.OpGetACL, jute.Path(path)))
		}
		replies, err := c.inspector.Call(ctx, reads...)
		if err != nil {
			return err
		}
		for i, path := range part {
			if r := replies[3*i]; r.Err == messages.ErrOK && (path != ballastDir || withBallast) {
				for _, name := range jute.DecodeChildrenReply(r.Decoder(), messages.OpGetChildren2).Children {
					paths = append(paths, messages.JoinPath(path, name))
				}
			}
		}
	}
	return nil
}

// check inspects a server that has started again. The model examines the whole history each time, so it runs only in some rounds.
func (c *campaign) check(ctx context.Context) {
	c.t.Helper()
	c.must(c.inspect(ctx, false))
	if c.round%50 == 0 {
		c.must(modeltest.Failure(c.recorder.Check().Violations))
		fmt.Printf("%s: %s\n", c.t.Name(), c.summary())
	}
}

// finish waits for the abandoned sessions to expire, and checks the history.
func (c *campaign) finish() {
	c.t.Helper()
	ctx := servertest.Context(c.t)
	c.must(c.ghosts.awaitExpiry(ctx, c.inspector))
	c.must(c.inspect(ctx, true))
	c.must(modeltest.Failure(c.recorder.Check().Violations))
	c.leave()
}

// leave closes all connections, but not the sessions.
func (c *campaign) leave() {
	for _, w := range c.workers {
		w.Disconnect()
	}
	c.inspector.Disconnect()
}

// must ends the test after an error, and adds the violations that may explain it.
func (c *campaign) must(err error) {
	c.t.Helper()
	if err == nil {
		return
	}
	if violations := modeltest.Failure(c.recorder.CheckSoFar().Violations); violations != nil && violations.Error() != err.Error() {
		err = errors.Join(err, violations)
	}
	c.t.Fatalf("seed %d, round %d: %v", c.seed, c.round, err)
}

func (c *campaign) summary() string {
	return fmt.Sprintf("%d rounds, %d acknowledged requests and %d rejected ones, %d transactions",
		c.round, c.recorder.Answered.Load(), c.recorder.Rejected.Load(), c.txns)
}

// TestLossNoticed shows that the model reports acknowledged writes that a power failure has destroyed.
func TestLossNoticed(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for name, program := range map[string]*servertest.Program{"in memory": nil, "process": servertest.Troupe(t)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx := servertest.Context(t)
			c := newCampaign(newServer(t, program), 2)
			c.start(nil)
			c.prepare(0)
			c.Stop()
			c.start(settings{"forceSync": "no", "preAllocSize": "1024"})
			c.must(c.inspect(ctx, false))
			c.must(modeltest.Failure(c.recorder.Check().Violations))
			c.load(ctx, func(<-chan struct{}) {
				c.awaitReplies(200)
				c.cutPower(nil)
			})
			c.start(nil)
			_ = c.inspect(ctx, false) // sessions may be lost too
			lost := func(v guarantees.Violation) bool {
				return v.Guarantee == "G1" && strings.Contains(v.Reason, "acknowledged write")
			}
			if violations := c.recorder.Check().Violations; !slices.ContainsFunc(violations, lost) {
				t.Errorf("the model reports no lost write after %s: %v", c.summary(), modeltest.Failure(violations))
			}
			c.leave()
		})
	}
}
