package final

import (
	"fmt"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/watch"
)

// Processor applies transactions in zxid order, serves reads, fires watches and encodes replies. Only it writes the tree.
//
// It passes each delivery to one of its parts. A part calls only parts that are below it in this list:
//
//   - The applier applies transactions, fires their watches and replies to their clients (write.go).
//   - The scheduler decides when a request without a transaction is answered (scheduler.go).
//   - The completer answers requests that have an outcome but no transaction, such as rejected writes (completer.go).
//   - The reader answers reads from the tree (read.go).
//   - The watch set holds the watches and enforces their limits (watch.go).
//   - The encoder frames replies and events, and collects them for each connection (encoder.go).
type Processor struct {
	*environment
	applier   *applier
	scheduler *scheduler
	completer *completer
	reader    *reader
	watches   *watchSet
	replies   *encoder
	conns     *connTable
}

// environment has the dependencies and settings that all parts of a Processor share. The parts change only its cache.
type environment struct {
	tree    *tree.Tree
	auth    *auth.Registry
	metrics *engine.Metrics
	options *stage.Options // nil if the processor serves neither Keeper's extensions nor a memory limit
	keeper  *stage.Keeper  // the same value as options.Keeper
	owners  policy.Cache

	readOnly bool // writes are rejected because there is no leader, not because a disk is full
	stepSize int  // operations in one step of a large transaction; 0 means that no read is long

	panicked  func(r *messages.Request, reason any) // called for a contained panic (contain.go); if nil, no panic is recovered
	overLimit func(r *messages.Request, err error)  // called for a request that is rejected because it exceeds a limit
}

// allowedAsOwner reports whether a client that acl does not admit has a permission because it acts as the owner of the subtree at path.
func (env *environment) allowedAsOwner(path string, acl []messages.ACL, perm messages.Perm, ids []messages.Identity) bool {
	c := policy.Client{IDs: ids, Auth: env.auth, Subtrees: env.owners.Subtrees(env.tree)}
	return c.MayAsOwner(perm, path, acl)
}

// hasPublicStat reports whether every client may call exists on path. Applications in subtrees use the root for health checks.
func (env *environment) hasPublicStat(path string) bool {
	return path == messages.RootPath && len(env.owners.Subtrees(env.tree)) > 0
}

// New returns a processor for a tree. alive reports whether a connection still exists.
func New(t *tree.Tree, reg *auth.Registry, m *engine.Metrics, alive func(messages.ConnID) bool) *Processor {
	env := &environment{tree: t, auth: reg, metrics: m}
	f := &Processor{environment: env}
	f.conns = &connTable{byID: map[messages.ConnID]*connState{}, alive: alive, metrics: m}
	f.reader = newReader(env, newListCache())
	f.replies = f.reader.replies
	f.watches = &watchSet{environment: env, table: watch.New(), conns: f.conns, replies: f.replies}
	f.reader.watches = f.watches
	f.completer = &completer{environment: env, conns: f.conns, replies: f.replies, reader: f.reader, onLeader: custom.NeededWrites(nil)}
	f.scheduler = &scheduler{
		environment: env, conns: f.conns, replies: f.replies, reader: f.reader, completer: f.completer, estimator: newEstimator(f.reader),
	}
	f.applier = &applier{
		environment: env, conns: f.conns, replies: f.replies, notifier: newNotifier(f.watches), nsWrites: namespaces{set: &m.NamespaceWrites},
	}
	return f
}

// Deliver handles a batch at nowUs (monotonic microseconds), and returns the number of deliveries that it has handled. It stops early if
// the processor is Full or a delivery must wait for a long read. An error is a broken invariant: the tree cannot apply a committed
// transaction. It is a differsError if the transaction has had another effect on the ZooKeeper that this server follows.
func (f *Processor) Deliver(items []messages.Delivery, nowUs int64) (n int, err error) {
	f.replies.now = nowUs
	var hints tree.Hints
	resolved := 0 // the items before this index have no lost outcome
	for i := range items {
		if i > 0 && f.Full() {
			return i, nil
		}
		if i%tree.PrefetchGroup == 0 {
			hints = f.tree.Prefetch(len(items)-i, func(j int) string { return pathOf(&items[i+j]) })
		}
		d, hint := &items[i], hints[i%tree.PrefetchGroup]
		f.reader.hint = hint
		switch {
		case f.scheduler.held > 0 && f.scheduler.blocked(d):
			return i, nil
		case d.Proposal != nil:
			if err := f.applier.apply(d, hint); err != nil {
				return i, fmt.Errorf("failed to apply transaction %v: %w", d.Proposal.Header.Zxid, err)
			}
		case d.Refusal != nil:
			if i >= resolved {
				resolved = i + f.completer.resolveLostOutcomes(items[i:])
			}
			f.scheduler.complete(d)
		default:
			f.scheduler.read(d)
		}
	}
	return len(items), nil
}

// pathOf returns the path of the node that a delivery is probably about.
func pathOf(d *messages.Delivery) string {
	if d.Proposal != nil {
		return messages.TxnPath(d.Proposal.Body)
	}
	return jute.PeekPath(d.Request.Body)
}

// setLarge informs the parts of the transaction that is being applied in steps. The argument is nil after its last step.
func (f *Processor) setLarge(l *largeTxn) {
	f.applier.large, f.scheduler.large, f.replies.large = l, l, l
}

// ConnClosed removes a connection and some of its watches. It reports whether more watches remain for another call.
func (f *Processor) ConnClosed(m *messages.ConnClosed) (more bool) {
	if c := f.conns.remove(m.Conn); c != nil {
		f.scheduler.dropHeld(c)
	}
	return f.watches.table.RemoveSome(m.Conn, watchesAtOnce)
}

// ConnIdentities records the identities of a connection's client, which receives watch events only for nodes that it may read.
func (f *Processor) ConnIdentities(m *messages.ConnIdentities) {
	c := f.conns.record(m.Conn)
	if c == nil || c.closed {
		return
	}
	c.addIdentities(m.Identities)
	f.watches.retryWithheld(c)
}

// Written serves a connection's held requests as far as its window allows. nowUs is the time in monotonic microseconds.
func (f *Processor) Written(m *messages.OutputWritten, nowUs int64) {
	if c := f.conns.byID[m.Conn]; c != nil {
		f.replies.now = nowUs
		f.scheduler.written(c)
	}
}

// Sort continues sorting children for a short time and reports whether more work remains. The nodes take turns, so that a small one does
// not wait for a huge one.
func (f *Processor) Sort() (more bool) { return f.reader.orders.sortStep() }

// Resume serves the held requests whose sorted order is complete or has been discarded. nowUs is the time in monotonic microseconds.
func (f *Processor) Resume(nowUs int64) {
	f.replies.now = nowUs
	f.scheduler.resumeAwaiting()
}

// DropOrders discards the sorted orders that have not been used recently, and reports whether any remain. nowUs is the time in
// monotonic microseconds.
func (f *Processor) DropOrders(nowUs int64) (others bool) {
	return f.reader.orders.dropUnused(nowUs, f.scheduler.long.usesOrder)
}

// Full reports whether enough replies have accumulated to be sent.
func (f *Processor) Full() bool { return f.replies.full() }

// Flush returns the messages to send: first each connection's frames, then the applied transactions, and last the changes of sessions. A
// client that closes its session therefore receives the reply before its connection is closed.
func (f *Processor) Flush() messages.Outbox {
	out := f.replies.flushFrames()
	out = f.applier.flush(out)
	f.reader.nsReads.flush()
	f.replies.measure()
	return f.replies.flushAfter(out)
}

// Sent takes back the result of Flush for reuse, after all of it has been sent.
func (f *Processor) Sent(out messages.Outbox) { f.replies.reuse(out) }

// WatchReport lists the watches for operators. sessionOf returns the session of a connection.
func (f *Processor) WatchReport(list bool, sessionOf func(messages.ConnID) messages.SessionID) *messages.WatchReport {
	return watchReport(f.watches.table, list, sessionOf)
}
