package custom

import (
	"context"
	"errors"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// Node is a copy of a znode.
type Node struct {
	Path      string
	Data      []byte
	Ephemeral bool
	Container bool
	TTL       time.Duration // 0 if the node has no time to live
}

// Children is low-level: use the View from Committed or TreeAfter. It returns copies of the children of a node, sorted by path. It returns
// nil if the node has no children or does not exist. It does not check ACLs. The pipeline waits while the data is copied, so use it for a
// stage's own configuration and not for large directories.
//
// When called for a batch at BeforeProposal, Children also reflects the writes of earlier batches that are not committed yet. It does not
// reflect the writes of the current batch, because a stage may still reject them. See Item.EndBatch and TreeAfter.
func (e *Env) Children(path string) []Node {
	v := e.Committed()
	if accepted := e.runner.accepted.Load(); accepted != nil { // loaded before the tree is read, so that no transaction is missing from both
		v.pending, v.upTo = &pendingWrites{accepted: *accepted}, ^messages.Zxid(0)
	}
	return v.Children(path)
}

// Committed returns a view of this server's tree, which changes as transactions are applied. It lacks the writes that are still in flight,
// so a rule that compares it with a limit lets concurrent writes exceed that limit. Use TreeAfter for such a rule.
func (e *Env) Committed() View { return View{read: e.Read} }

// catchUpInterval is how often CatchUp checks the tree.
const catchUpInterval = 500 * time.Microsecond

// CatchUp waits until a leader's tree has the writes that followers may have answered. Committed always has those that the item's own
// client has seen, but can lack the latest ones of other members' clients. CatchUp is for the hook points that run only on the leader,
// BeforePrep and BeforeProposal. It returns immediately with followerCommit=false, or if the stage was made in another role.
//
// The wait takes up to one round trip between members, so call it in a child or a goroutine, and not in Handle. It fails if ctx ends.
func (e *Env) CatchUp(ctx context.Context) error {
	if !e.env.Options.FollowerCommit || e.Role != RoleLeader {
		return nil
	}
	logged := messages.Zxid(e.env.Recovery.Log.SyncedZxid()) // the leader offers only what it has logged
	for e.LastZxid() < logged {
		due := make(chan struct{})
		timer := e.Clock.After(catchUpInterval, func() { close(due) })
		select {
		case <-due:
		case <-ctx.Done():
			timer.Stop()
			return ctx.Err()
		}
	}
	return nil
}

// TreeAfter returns a view of the tree as it will be if the item is committed. The view includes all earlier writes, whether or not they
// are committed, and all operations of the item itself. It is valid until the item is released. TreeAfter panics at hook points other
// than BeforeProposal, where the order and the outcome of the writes are not known.
//
// If an earlier write of the same batch is rejected, the server discards the stage's result for the item, even a rejection, and gives the
// item to the stage again with a new view. A rule that depends only on the item and this view is therefore exact.
func (e *Env) TreeAfter(item *Item) View { return e.viewAt(item, item.Zxid()) }

// TreeBefore is like TreeAfter, but excludes the item's own changes. It shows the values that the item replaces.
func (e *Env) TreeBefore(item *Item) View { return e.viewAt(item, item.Zxid()-1) }

func (e *Env) viewAt(item *Item, zxid messages.Zxid) View {
	if item.pending == nil {
		panic("Env.TreeAfter and Env.TreeBefore need an item at the hook point BeforeProposal: change Spec.Place, or use Env.Committed")
	}
	item.pending.viewed.Store(true)
	v := e.Committed()
	v.pending, v.upTo = item.pending, zxid
	return v
}

// EndBatch makes this write the last one of its batch at BeforeProposal. The stage must still release the later items, but need not check
// them: the server ignores the results, and validates those writes again in a later batch, when the outcome of this write is certain.
//
// Call EndBatch for a write that changes how the stage treats later writes, such as a write to the stage's own configuration, or
// after much work, so that other sessions get their turn. The stage may receive this write and the earlier ones again. EndBatch has no
// effect at the other hook points.
func (i *Item) EndBatch() {
	i.calls.expect(i.pending != nil, "Item.EndBatch has an effect only at BeforeProposal")
	i.endsBatch = true
	i.calls.note(calledEndBatch, i.pending != nil) // at the other hook points, there is no effect to lose
}

// Narrow restricts a stage at BeforeProposal to those writes in its Filter that affect the subtrees at the given paths. Other writes bypass
// the stage, even after it has failed. Without paths, Narrow removes the restriction. It has no effect at the other hook points.
//
// Narrow is for a stage that learns its paths at run time. Call it before releasing the last item of a batch; it applies from the next
// batch on. A new instance of the stage may not receive any write outside the previous instance's paths until it has received one inside.
func (e *Env) Narrow(paths ...string) {
	if e.Place != BeforeProposal {
		e.report(errors.New("Env.Narrow has an effect only at BeforeProposal: use Spec.Filter"))
	}
	e.report(Filter{Paths: paths}.check())
	m := newMatcher(Filter{Paths: paths})
	e.runner.narrowed.Store(&m)
}
