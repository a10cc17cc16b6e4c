package custom

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Env holds the services that the server provides to one instance of a stage. Its methods may be called from any goroutine.
type Env struct {
	ID       string
	Place    stage.Place
	Role     stage.Role        // this server's role when the stage was made; it may change while the stage lives
	Server   messages.ServerID // this server's id
	Settings Settings
	Log      zerolog.Logger // names the stage
	Clock    engine.Clock
	Random   io.Reader

	env    *stage.Env
	stats  *Stats
	runner *runner
	tree   *tree.Borrower
	report func(error) // see wrapperActor.reportMistake

	decoders []*plainDecoder // see Plain
	guard    *sync.Mutex     // see callback
}

// startInstance starts a new instance of the stage. The runner calls its New, which may block.
func (a *wrapperActor) startInstance(ctx actor.Context) {
	if a.shutDown || a.postponeRestart() {
		return
	}
	a.instance++
	a.replacing = false
	self, root := ctx.Self(), a.env.System.Root
	d, release := a.env.Dispatchers.Pinned("stage." + a.stage.ID)
	r := &runner{
		dispatcher: d, release: release, instance: a.instance, tell: func(msg any) { root.Send(self, msg) }, clock: a.env.Clock,
	}
	r.rt, r.load, r.exited = a.env.Runtime, &a.stats.load, hubOf(a.env.Runtime).track(a.stage)
	r.loop, _ = a.env.Dispatchers.Shared().(*engine.Loop)
	r.applying = a.env.Tree.Applying
	a.runner, r.life = r, a.beginSessions(self)
	a.core.start(a.env.Clock.MonoUs())
	env := a.customEnv(r)
	if a.stage.decoder != nil {
		defer a.offerPlain(r)
	}
	if a.stage.Actor != nil {
		a.startActor(env)
		a.publish()
		return
	}
	r.do(callNew, func() ([]Item, error) {
		stage, err := a.stage.New(env)
		if err == nil && stage == nil {
			err = fmt.Errorf("New returned a nil stage")
		}
		r.stage = stage
		return nil, err
	})
	a.publish()
}

func (a *wrapperActor) customEnv(r *runner) *Env {
	return &Env{
		ID: a.stage.ID, Place: a.stage.Place, Role: a.env.Role, Server: a.env.Options.SessionServer, Settings: a.stage.Settings,
		Log: a.env.LogLevel.Fixed(a.env.Log), Clock: a.env.Clock, Random: a.env.Random, env: a.env, stats: a.stats, runner: r,
		tree: a.borrowTree(), decoders: a.plainDecoders(), report: a.reportMistake,
	}
}

// Run calls f soon, but never during another call into the stage or while its actor handles a message. The items that f returns are
// released. f is not called after the stage has stopped or failed.
func (e *Env) Run(f func() []Item) {
	e.runner.do(callOther, func() ([]Item, error) { return e.callback(f), nil })
}

// After calls Run with f after the time d on the server's clock.
func (e *Env) After(d time.Duration, f func() []Item) engine.Timer {
	return e.Clock.After(d, func() { e.Run(f) })
}

// Counter returns the stage's counter with the given name, which should consist of lowercase letters and underscores. It appears in
// /commands/stages, and in /metrics as troupe_stage_counter. It keeps its value when the stage restarts. A stage has at most 1,000
// counters; further names, and names that cannot be metric labels, share the counter "(others)".
func (e *Env) Counter(name string) *engine.Counter { return e.stats.counter(name) }

// Read is low-level: use the View from Committed, unless several reads must see one state. It calls f with a view of this server's tree,
// which does not change during the call. Values, names and ACLs are copies. f must not keep a Node, or call a method that changes the
// tree, such as Apply. After the stage has stopped, Read may return without calling f.
//
// f holds no lock, and may call any method of Env; a nested read may see a later state. Keep f short. A write waits for it for 20 ms, or
// up to a second in a large tree. The server then copies the tree in order to continue, logs a warning and counts it in slow_reads.
// If the server is applying a very large transaction, Read waits until that is complete.
func (e *Env) Read(f func(*tree.Tree)) { e.tree.Read(f) }

// borrowTree returns the stage's access to the tree. All instances share it, and with it the limit on the copies that they keep alive.
func (a *wrapperActor) borrowTree() *tree.Borrower {
	env, stats, id := a.env, a.stats, a.stage.ID
	return env.Tree.Borrower(id, func(waited time.Duration) {
		stats.counter("slow_reads").Inc()
		engine.Limited(env.Runtime).On(&env.Log, zerolog.WarnLevel, "slow read in stage "+id).
			Msgf("stage %s stalled the pipeline for %v inside Env.Read; the server has copied its tree in order to continue", id, waited)
	})
}

// LastZxid is the last transaction in this server's tree.
func (e *Env) LastZxid() messages.Zxid { return e.env.Tree.LastZxid() }

// ErrNoHistory means that transactions can't be read: they were never in this server's log, or have been purged from it.
var ErrNoHistory = errors.New("the requested transactions are not in this server's log")

// ErrLogBehind means that the log is behind the tree, because a quorum of other servers can be faster than this server's
// disk. The missing transactions can be read a moment later.
var ErrLogBehind = errors.New("this server's log is behind its tree")

// History reads committed transactions from this server's log, from the one after a zxid up to the last one in its tree,
// until f returns false. It blocks while it reads the disk. The error is ErrNoHistory if the log begins too late, and
// ErrLogBehind if it ends too early at the moment.
func (e *Env) History(after messages.Zxid, f func(*messages.Proposal) bool) error {
	trace := stage.DeliveryObserverOf(e.env.Runtime)
	return readHistory(e.env.Store, after, e.LastZxid(), func(txn *messages.Proposal) bool {
		trace.Delivered(e.ID, txn.Header.Zxid, txn.Header.Zxid)
		return f(txn)
	})
}

// noHistory wraps an error of the log in ErrNoHistory. The log's reader reports every gap as damage, with a remedy that discards data. But
// a purge or a restore leaves a gap too, and the background verification reports real damage, so that text is dropped.
func noHistory(err error) error {
	if errors.Is(err, disk.ErrDamaged) {
		return ErrNoHistory
	}
	return fmt.Errorf("%w: %w", ErrNoHistory, err)
}

func readHistory(store *persistence.Store, after, upTo messages.Zxid, f func(*messages.Proposal) bool) error {
	if after >= upTo {
		return nil
	}
	defer store.Hold()() // nothing is purged during the reading
	reader, err := store.ReadLog(after)
	if err != nil {
		return noHistory(err)
	}
	defer reader.Close()
	for after < upTo {
		rec, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return fmt.Errorf("%w: the log ends at %v, but the tree is at %v", ErrLogBehind, after, upTo)
		}
		if err != nil {
			return noHistory(err)
		}
		zxid := messages.Zxid(rec.Zxid)
		if zxid > upTo {
			return fmt.Errorf("%w: the next transaction in the log is %v, but the tree is at %v", ErrNoHistory, zxid, upTo)
		}
		p := &messages.Proposal{Encoded: append([]byte(nil), rec.Body...)}
		if p.Header, p.Body, err = messages.DecodeTxn(p.Encoded); err != nil {
			return fmt.Errorf("failed to decode transaction %v in the log: %w", zxid, err)
		}
		if after = zxid; !f(p) {
			return nil
		}
	}
	return nil
}
