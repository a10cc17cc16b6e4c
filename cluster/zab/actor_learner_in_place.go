package zab

import (
	"errors"
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// A learner synchronizes in place if its pipeline has kept running with its clients. The leader's transactions go to the log at once. The
// tree gets them only when the leader is established, because until then another leader may truncate them.

// maxUnappliedBytes limits the transactions that wait in memory for that.
const maxUnappliedBytes = 64 << 20

var errNotInPlace = errors.New("clients must reconnect")

func (a *learnerActor) synchronizeInPlace(ctx actor.Context, msg any) error {
	switch m := msg.(type) {
	case *messages.HistoryCheck:
		if m.Zxid.Epoch() == a.start.Current && m.Sum != 0 {
			return nil // both servers have this transaction from the leader that this process has just followed
		}
		return a.checkHistory(m)
	case *messages.Truncate:
		a.log.Info().Stringer("after", m.After).Stringer("from", a.start.Last).Msg("truncating transactions that were never committed")
		ctx.Send(a.start.InPlace.Sync, stage.TruncateTail{After: m.After, To: ctx.Self()})
		return nil
	case *messages.History:
		return a.historyInPlace(ctx, m)
	}
	return fmt.Errorf("the new leader is sending a snapshot: %w", errNotInPlace)
}

// tailReported continues once the running pipeline's log has been truncated, or has the leader's history on disk.
func (a *learnerActor) tailReported(ctx actor.Context, m stage.Tail) {
	err, newLeader := m.Err, a.unacknowledged
	a.unacknowledged = nil
	switch {
	case err != nil:
	case newLeader != nil:
		err = a.acknowledge(ctx, newLeader)
	default:
		a.truncatedInPlace(ctx, m)
	}
	if err != nil {
		a.fail(ctx, err)
	}
}

func (a *learnerActor) truncatedInPlace(ctx actor.Context, m stage.Tail) {
	a.start.Unapplied, a.start.Last = m.Items, a.start.InPlace.LastZxid()
	if n := len(m.Items); n > 0 {
		a.start.Last = m.Items[n-1].Header.Zxid
	}
	ctx.Send(a.link, &messages.Truncated{Last: a.start.Last})
}

func (a *learnerActor) historyInPlace(ctx actor.Context, m *messages.History) error {
	for i := range m.Items {
		z := m.Items[i].Header.Zxid
		if !z.Follows(a.start.Last) {
			return fmt.Errorf("the new leader's transaction %v does not follow %v", z, a.start.Last)
		}
		a.start.Last = z
		a.unappliedBytes += len(m.Items[i].Encoded)
	}
	if a.unappliedBytes > maxUnappliedBytes {
		return fmt.Errorf("this server is %d bytes behind the new leader, which is too much to buffer: %w", a.unappliedBytes, errNotInPlace)
	}
	a.start.Unapplied = append(slices.Clip(a.start.Unapplied), m.Items...)
	a.writeDown(ctx, a.start.InPlace, m.Items)
	ctx.Send(a.link, &messages.SnapCredit{})
	return nil
}

// reportMoves sends this server's latest session moves to its leader, unless that is ZooKeeper's.
func (a *learnerActor) reportMoves(ctx actor.Context) {
	if a.featuresSent {
		report := a.start.Moves.report()
		report.InPlace = a.start.InPlace != nil
		ctx.Send(a.link, report)
	}
}

// sessionsMoved notifies the pipeline, if there is one, in order with the leader's answers about reattached sessions.
func (a *learnerActor) sessionsMoved(ctx actor.Context, m stage.SessionsMoved) {
	switch {
	case !m.All && len(m.Sessions) == 0:
	case a.links != nil:
		a.broadcast(ctx, m)
	case a.start.InPlace != nil:
		ctx.Send(a.start.InPlace.Request, m)
	}
}
