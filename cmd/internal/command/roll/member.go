package roll

import (
	"context"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
)

// A Restart is one step of a rolling restart, for a caller that changes the member's files and restarts its process.
type Restart struct {
	Member messages.ServerID
	Force  bool          // restart even if that interrupts writes
	Wait   time.Duration // timeout for each wait

	IgnoreStages bool // continue although a stage is down

	Prepare func() error // is called once the member is safe to stop
	Start   func() error // is called once it is safe to stop again, because Prepare may take long
}

// Run restarts the member, and returns when it is in sync and its stages have been tried. Canceling ctx has no effect after Start.
func (s Restart) Run(ctx context.Context, e *operate.Ensemble) error {
	r := &roller{
		ensemble: &ensemble{e}, only: s.Member, start: s.Start, force: s.Force, wait: s.Wait, interval: operate.PollInterval,
		now: time.Now, out: e.Command.OutOrStdout(), waits: e.Command.ErrOrStderr(), ignoreStages: s.IgnoreStages,
	}
	all := progress{s.Member: false}
	if _, err := r.next(ctx, all); err != nil {
		return err
	}
	if err := s.Prepare(); err != nil {
		return err
	}
	m, err := r.next(ctx, all)
	if err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	if _, err := r.restartOne(ctx, *m); err != nil {
		return err
	}
	all[s.Member] = true
	return r.tryStages(ctx, all, s.Member)
}
