package proposal

import (
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// When the leader is lost, the log usually ends with proposals that are not known to be committed. They stay out of the tree until the
// next leader has either committed or truncated them.

var errLogIncomplete = errors.New("the transaction log is waiting for disk space or for a repair")

// changeLeader handles the steps of a change of leader.
func (a *syncActor) changeLeader(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case stage.Quiesce: // there is no reply while transactions wait for space or for a repair
		if a.tail(ctx).Err == nil {
			ctx.Send(m.To, stage.Quiet{Stage: stage.NameSync})
		}
	case stage.QueryTail:
		ctx.Send(m.To, a.tail(ctx))
	case stage.TruncateTail:
		ctx.Send(m.To, a.truncateTail(ctx, m.After))
	case stage.Relink:
		a.env.Relink(m)
		a.full = a.full || len(a.waiting) > 0
		a.reportSpace(ctx)
	}
}

// tail makes the log durable and returns its part that the tree lacks.
func (a *syncActor) tail(ctx actor.Context) stage.Tail {
	a.sync(ctx)
	if a.stopped || len(a.waiting) > 0 || a.repair.needed {
		return stage.Tail{Err: errLogIncomplete}
	}
	applied := a.env.Tree.LastZxid()
	var items []messages.Proposal
	for _, batch := range a.repair.logged.Items() {
		items = append(items, after(batch, applied)...)
	}
	if len(items) > 0 && !items[0].Header.Zxid.Follows(applied) {
		return stage.Tail{Err: fmt.Errorf("the logged transaction %v does not follow the tree at %v", items[0].Header.Zxid, applied)}
	}
	return stage.Tail{Items: items}
}

func (a *syncActor) truncateTail(ctx actor.Context, zxid messages.Zxid) stage.Tail {
	tail := a.tail(ctx)
	if tail.Err != nil {
		return tail
	}
	if applied := a.env.Tree.LastZxid(); zxid < applied {
		return stage.Tail{Err: fmt.Errorf("the leader requested truncation after %v, but the tree is at %v", zxid, applied)}
	}
	if err := a.env.Store.TruncateLog(a.log, zxid); err != nil {
		return stage.Tail{Err: fmt.Errorf("truncate the log after %v: %w", zxid, err)}
	}
	n := len(tail.Items) - len(after(tail.Items, zxid))
	tail.Items = tail.Items[:n:n]
	a.repair.logged.Drop(a.repair.logged.Len())
	a.repair.remember(tail.Items, 0)
	return tail
}
