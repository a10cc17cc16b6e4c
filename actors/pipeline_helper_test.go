package actors_test

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// pipeline is a whole standalone server on one goroutine: all actors on one seeded dispatcher, a disk and a network in
// memory, and a clock that the test moves. The same seed gives the same run.
type pipeline struct {
	t        testing.TB
	steps    *actortest.Steps
	clock    *actortest.Clock
	time     engine.Clock // what the pipeline sees of it
	net      *actortest.Network
	disk     *disk.MemFS
	fs       disk.FS // if not nil, the store reaches the disk through it
	grow     int64   // the store's GrowBytes
	rt       *engine.Runtime
	view     atomic.Pointer[actors.View]
	options  stage.Options
	role     *actor.PID
	fatal    error // what would have ended the process
	store    *persistence.Store
	wrap     func(name string, inner actor.Actor) actor.Actor
	acceptor engine.Acceptor // in place of net
	sasl     *auth.SASL
	log      zerolog.Logger
}

type pipelineOptions struct {
	seed     uint64 // 0: first come, first served
	disk     *disk.MemFS
	fs       disk.FS // if not nil, the store reaches the disk through it
	set      func(*stage.Options)
	wrap     func(name string, inner actor.Actor) actor.Actor
	acceptor engine.Acceptor // nil: the network in memory
	sasl     *auth.SASL      // how clients authenticate by SASL; nil: not at all
	work     time.Duration   // what the pipeline's clock shows between two looks at it, beside what the test moves it by
}

// busyClock advances each time that it is read, so whoever measures its own work finds that it took time.
type busyClock struct {
	*actortest.Clock
	each, sum int64 // microseconds
}

func (c *busyClock) MonoUs() int64 {
	c.sum += c.each
	return c.Clock.MonoUs() + c.sum
}

func newPipeline(t testing.TB, o pipelineOptions) *pipeline {
	t.Helper()
	p := &pipeline{t: t, steps: actortest.NewSteps(), clock: actortest.NewClock(), disk: o.disk, fs: o.fs, wrap: o.wrap, sasl: o.sasl}
	if o.seed != 0 {
		p.steps = actortest.NewSeeded(o.seed)
	}
	if p.disk == nil {
		p.disk = disk.NewMemFS()
		p.grow = 16 << 10 // otherwise, zeroing the first log segment takes longer than most tests
	}
	p.net = actortest.NewNetwork(p.steps, o.seed)
	if p.acceptor = o.acceptor; p.acceptor == nil {
		p.acceptor = p.net
	}
	p.options = stage.DefaultOptions()
	p.options.Conn.Words = map[string]bool{"ruok": true}
	if o.set != nil {
		o.set(&p.options)
	}
	if testing.Verbose() {
		p.log = zerolog.New(zerolog.NewTestWriter(t)).Level(zerolog.WarnLevel)
	}
	p.time = p.clock
	if o.work > 0 {
		p.time = &busyClock{Clock: p.clock, each: o.work.Microseconds()}
	}
	p.start(o.seed)
	return p
}

func (p *pipeline) start(seed uint64) {
	var key [32]byte
	binary.BigEndian.PutUint64(key[:], seed)
	p.rt = engine.NewRuntime(engine.World{
		Clock: p.time, Random: rand.NewChaCha8(key), Dispatchers: p.steps, Log: p.log, Wrap: p.wrap,
		Fatal: func(err error) {
			if p.fatal == nil {
				p.fatal = err
			}
		},
	})
	digest, err := auth.NewDigest("", "")
	if err != nil {
		p.t.Fatal(err)
	}
	providers := []auth.Provider{auth.IP{}, digest, actortest.Poison{}}
	if p.sasl != nil {
		providers = append(providers, p.sasl)
	}
	reg, err := auth.NewRegistry(providers...)
	if err != nil {
		p.t.Fatal(err)
	}
	p.store, err = persistence.OpenStore(persistence.StoreOptions{
		FS: cmp.Or[disk.FS](p.fs, p.disk), DataDir: "data", LogDir: "data", NewDatabaseID: 1, SegmentBytes: 1 << 20, GrowBytes: p.grow,
	})
	if err != nil {
		p.t.Fatal(err)
	}
	root := p.rt.System.Root
	listener, err := root.SpawnNamed(connection.NewListener(p.rt, p.acceptor, connection.ListenerOptions{}), "listener")
	if err != nil {
		p.t.Fatal(err)
	}
	role := actors.Standalone{
		Options: &p.options, Auth: reg, Store: p.store, Listeners: []*actor.PID{listener, p.admission()},
		Failed: func(err error) { p.fatal = err },
	}
	if p.role, err = root.SpawnNamed(actors.NewStandalone(p.rt, role, &p.view), actors.StandaloneName()); err != nil {
		p.t.Fatal(err)
	}
	p.settle()
	if p.view.Load() == nil {
		p.t.Fatalf("the server doesn't serve: %v", p.fatal)
	}
}

// admission stands beside the clients' listener and checks that the view is shown when clients are let in, never before: who sees that a
// server serves and connects at once would be sent away.
func (p *pipeline) admission() *actor.PID {
	return actortest.Hearer(func(msg any) {
		if _, ok := msg.(connection.Serve); ok && p.view.Load() != nil {
			p.t.Error("the server shows that it serves before its listeners are told")
		}
	}).At(p.rt.System, "admission")
}

// seeds is how many runs of a kind a test makes. Without -long it is a fifth of n.
func seeds(n uint64) uint64 {
	if !*longFlag {
		return (n + 4) / 5
	}
	return n
}

// settle runs until nothing is left to do. What would have ended the process ends the test.
func (p *pipeline) settle() {
	p.t.Helper()
	for n := 0; p.steps.Step(); n++ {
		if n == 10_000_000 {
			p.t.Fatal("the server never comes to rest")
		}
	}
	if p.fatal != nil {
		p.t.Fatalf("the process would have ended: %v", p.fatal)
	}
}

// stop ends the role and checks that it has ended.
func (p *pipeline) stop() {
	p.t.Helper()
	gone := false
	p.rt.System.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			ctx.Watch(p.role)
			ctx.Stop(p.role)
		case *actor.Terminated:
			gone = true
		}
	}, actor.WithDispatcher(p.steps)))
	p.settle()
	if !gone {
		p.t.Fatal("the role didn't stop")
	}
}

// pass lets time pass.
func (p *pipeline) pass(d time.Duration) {
	p.t.Helper()
	p.clock.Advance(d, p.settle)
	p.settle()
}

// client is a client that checks what it may rely on: replies in the order of its requests, zxids that never fall.
type client struct {
	jutetest.Session
	p    *pipeline
	peer *actortest.Peer
}

// frameIn is a reply, or a watch event (op OpNotification).
type frameIn struct {
	op    messages.OpCode
	xid   int32
	zxid  messages.Zxid
	err   messages.ErrCode
	body  []byte
	event jute.WatcherEvent
}

func (f frameIn) String() string {
	if f.op == messages.OpNotification {
		return fmt.Sprintf("event %d %s", f.event.Type, f.event.Path)
	}
	return fmt.Sprintf("%v: %d", f.op, int32(f.err))
}

// dial opens a connection and asks for a session: a new one, or that of another client.
func (p *pipeline) dial(old *client) *client {
	p.t.Helper()
	c := &client{p: p, peer: p.net.Dial()}
	if c.peer == nil {
		p.t.Fatal("nobody accepts connections")
	}
	r := jutetest.NewSessionRequest(10 * time.Second)
	if old != nil {
		r = old.ConnectRequest(10 * time.Second)
		c.Xid = old.Xid
	}
	c.peer.Send(jutetest.Frame(r.Append(nil)))
	return c
}

// connect is dial and the wait for the session.
func (p *pipeline) connect(old *client) *client {
	p.t.Helper()
	c := p.dial(old)
	p.settle()
	c.take()
	if !c.Granted {
		p.t.Fatal("no session")
	}
	return c
}

// ask sends a request and doesn't wait.
func (c *client) ask(op messages.OpCode, body []byte) int32 {
	c.peer.Send(c.Request(op, body))
	return c.Xid
}

// take reads what has arrived, checks the order, and gives it.
func (c *client) take() (got []frameIn) {
	c.p.t.Helper()
	replies, err := c.Feed(c.peer.Receive())
	if err != nil {
		c.p.t.Fatal(err)
	}
	for _, r := range replies {
		got = append(got, frameIn{op: r.Op, xid: r.Xid, zxid: r.Zxid, err: r.Err, body: r.Body, event: r.Event})
	}
	return got
}

// call sends a request, waits, and gives its reply, the last of what came.
func (c *client) call(op messages.OpCode, body []byte) frameIn {
	c.p.t.Helper()
	c.ask(op, body)
	c.p.settle()
	got := c.take()
	if len(got) == 0 || got[len(got)-1].op != op {
		c.p.t.Fatalf("%v was not answered: %v", op, got)
	}
	return got[len(got)-1]
}

func createRequest(path string, flags int32) []byte {
	r := jute.CreateRequest{Path: path, Data: []byte("x"), ACL: messages.WorldACL(messages.PermAll), Flags: flags}
	return r.Append(nil, messages.OpCreate)
}

func setRequest(path, data string, version int32) []byte {
	r := jute.SetDataRequest{Path: path, Data: []byte(data), Version: version}
	return r.Append(nil)
}

func getRequest(path string, watch bool) []byte {
	r := jute.PathWatch{Path: []byte(path), Watch: watch}
	return r.Append(nil)
}

// sessions is how many sessions the tree has.
func (p *pipeline) sessions() (n int) {
	p.view.Load().Tree.Read(func(t *tree.Tree) { n = t.SessionCount() })
	return n
}
