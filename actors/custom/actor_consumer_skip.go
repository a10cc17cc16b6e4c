package custom

import (
	"errors"
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

var errNoFailingBatch = errors.New("the consumer is not failing on a batch of commits")

// skipRequest asks the wrapper of a consumer to skip commits.
type skipRequest struct {
	to   messages.Zxid
	done func(error)
}

// Timelines returns the timelines that lead to this server's tree. They change only when a new epoch starts.
func (e *Env) Timelines() (all Timelines) {
	e.env.Tree.ReadSystem(func(t *tree.Tree) { all = timelinesOf(t) })
	return all
}

// SkipBatch is low-level server plumbing. It replaces the commits of a Consumer's failing batch, up to the one with the given zxid, by a
// Gap. It fails unless the batch has such a commit; see ConsumerStatus.FailingTo. The position moves once the consumer has accepted the
// Gap. If this server stops leading before that, the next leader retries the commits.
//
// done receives the result and must not block. It is not called if the server's pipeline stops first.
func (s *Stats) SkipBatch(to messages.Zxid, done func(error)) {
	if skip := s.skip.Load(); skip != nil {
		(*skip)(to, done)
	} else {
		done(errNoFailingBatch)
	}
}

// acceptSkips directs the calls of SkipBatch to this wrapper.
func (p *consumerPlace) acceptSkips(self *actor.PID) {
	root := p.a.env.System.Root
	p.a.stats.skip.Store(new(func(to messages.Zxid, done func(error)) { root.Send(self, skipRequest{to, done}) }))
}

func (p *consumerPlace) skipBatch(to messages.Zxid) error {
	if p.run != nil && p.run.snapshot != nil {
		return errors.New("a part of a snapshot cannot be skipped; " + p.snapshotRemedy())
	}
	if len(p.failing) == 0 {
		return errNoFailingBatch
	}
	first, last := p.failing[0], p.failing[len(p.failing)-1]
	if !slices.Contains(p.failing, to) {
		return fmt.Errorf("%v is not a commit of the failing batch, which has the commits from %v to %v", to, first, last)
	}
	p.skipped = Gap{After: first - 1, To: to}
	p.setFailing(nil)
	if r := p.run; r != nil { // otherwise the stage has failed, and its next instance starts with the gap
		p.start(r.self)
	}
	return nil
}

// setFailing records the batch that an admin may skip. A gap or a part of a snapshot cannot be skipped: the consumer must receive it.
func (p *consumerPlace) setFailing(batch []Commit) {
	var from, to messages.Zxid
	p.failing = nil
	if len(batch) > 0 && batch[0].Gap == nil && p.run.snapshot == nil {
		for i := range batch {
			p.failing = append(p.failing, batch[i].Zxid)
		}
		from, to = batch[0].Zxid, batch[len(batch)-1].Zxid
	}
	p.a.stats.updateConsumer(func(s *ConsumerStatus) { s.FailingFrom, s.FailingTo = from, to })
}
