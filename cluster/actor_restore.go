package cluster

import (
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// This file replaces the state of a running ensemble with a backup. DESIGN.md explains the design.

// restore is a restore that this server is performing.
type restore struct {
	actors.ReplaceState
	previous *tree.Tree // the replaced state; nil until it has been replaced
}

// finishFailed reports that the leader could not finish its term and is still leading.
type finishFailed struct {
	generation int
	err        error
}

// replaceState starts a restore. It first asks the leader to finish its term, so that the state being replaced contains every write
// acknowledged to clients.
func (s *serving) replaceState(ctx actor.Context, m actors.ReplaceState) {
	switch {
	case s.status.State != messages.Leading:
		s.outdated(ctx, m)
		return
	case s.restore != nil:
		m.Done(nil, errors.New("another restore is in progress"))
		return
	}
	s.restore = &restore{ReplaceState: m}
	self, root, generation := ctx.Self(), s.m.rt.System.Root, s.generation
	ctx.Send(s.pid, zab.Finish{Failed: func(err error) { root.Send(self, finishFailed{generation, err}) }})
}

// answerRestore reports the result of the restore in progress, if there is one.
func (a *peerActor) answerRestore(err error) {
	if r := a.restore; r != nil {
		a.restore = nil
		r.Done(r.previous, err)
	}
}

// restoreInterrupted fails a restore that has not changed anything yet, because this server's role is ending.
func (a *peerActor) restoreInterrupted(reason string) {
	if a.restore != nil && a.restore.previous == nil {
		a.answerRestore(fmt.Errorf("nothing was restored: %s", reason))
	}
}

// restored reports the outcome of a restore once this server has a role again. Under another leader, this server may have reverted to
// the state before the restore.
func (a *peerActor) restored() {
	if a.restore == nil || a.restore.previous == nil {
		return
	}
	kept, err := a.m.Store.Replaced(a.restore.With.Zxid())
	if err == nil && !kept {
		err = actors.ErrRestoreLost
	}
	// If this server has since installed a newer snapshot from another leader, it cannot tell whether that leader's history includes the
	// restore. The restore's snapshot file may be present or absent in either case.
	if newest, _ := a.m.Store.NewestSnapshot(); newest > a.restore.With.Zxid() {
		err = errors.New("the outcome of the restore is unknown: this server has since copied another leader's data; check the data " +
			"before you restore again")
	}
	a.answerRestore(err)
}

// replacing is the state in which the leader has finished its term and its data is being replaced. The learners stay connected until
// this server starts an election with the new data. They then re-elect this server, because its history is the longest. If the learners
// started an election first, they would elect one of themselves.
type replacing struct {
	*peerActor
	service
	leader *actor.PID
	left   children
	failed bool // a stage has failed, so the tree may not match the log
}

func (s *serving) beginReplacing(ctx actor.Context, m *zab.Finished) {
	s.log.Info().Stringer("zxid", m.Zxid).Stringer("restore", s.restore.With.Zxid()).Msg("restoring a backup; all client sessions will expire")
	s.view.Store(nil)
	s.rejectClients(ctx, "a backup is being restored", "a backup is being restored")
	next := &replacing{peerActor: s.peerActor, service: s.service, leader: s.pid, left: children{}}
	for _, child := range ctx.Children() {
		if !s.permanent(child) && !child.Equal(s.pid) {
			next.left.add(child)
			ctx.Stop(child)
		}
	}
	s.state = next
}

func (s *replacing) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *actor.Terminated:
		s.left.remove(m.Who)
		s.proceed(ctx)
	case childFailed:
		s.failed = true
	default:
		s.outdated(ctx, msg)
	}
}

func (s *replacing) class(child string) (engine.FailureClass, bool) { return s.pipeline.Class(child) }

// proceed replaces the state once no actor uses the old one.
func (s *replacing) proceed(ctx actor.Context) {
	if len(s.left) > 0 {
		return
	}
	disk := s.recover(s.tree(s.failed))
	if disk == nil {
		s.answerRestore(errors.New("nothing was restored: cannot read the state on disk"))
		return
	}
	disk, err := s.replace(disk)
	if err != nil {
		err = fmt.Errorf("restore a backup: %w; the next start will determine whether the old or the restored state is on disk", err)
		s.answerRestore(err)
		s.m.Failed(err)
		s.state = &halted{s.peerActor}
		return
	}
	s.admitLearners(ctx, nil)
	s.look(ctx, disk)
	ctx.Stop(s.leader)
}

func (s *replacing) replace(disk *persistence.Recovered) (*persistence.Recovered, error) {
	// The delay is syncLimit plus two ticks: one tick for a learner to notice that syncLimit has passed, and one to close its client
	// connections.
	s.restore.With.DelaySessions(s.m.Tick * time.Duration(s.m.SyncLimit+2))
	replaced, err := s.restore.With.Install(disk)
	if errors.Is(err, persistence.ErrNotReplaced) {
		s.answerRestore(err)
		return disk, nil
	}
	if err != nil {
		return nil, err
	}
	s.restore.previous = disk.Tree
	return replaced, s.epochs.read(s.m.Store, replaced.Tree.LastZxid())
}
