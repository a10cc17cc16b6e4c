package roll

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/probes"
)

// stageAdvice agrees with the finding stage_failed of troupe status.
const stageAdvice = "If the cause is a new binary or configuration, put the previous one back and restart the member, because any " +
	"election can make it the leader. If the cause is an outage of another service, --ignore-stages continues anyway"

// stageErrors quotes the last errors of a member's stages. They come from the status report, because the plan is not filtered by role.
func (r *roller) stageErrors(ctx context.Context, id messages.ServerID) (str string) {
	for _, s := range r.ensemble.stages(ctx, id) {
		if s.LastError != "" {
			str += text.Printable("last error of stage "+s.ID+": "+s.LastError) + "\n"
		}
	}
	return cmp.Or(str, "Its log has the cause. ")
}

// serves reports whether a member is ready, apart from its stages.
func serves(m probes.Planned) bool { return m.Ready || m.Stages != "" }

// tryStages returns an error unless the stages of the restarted members run. Stages that run only on a leader cannot start elsewhere, so
// the member that has just restarted takes over the leadership, and gives it back if they fail.
func (r *roller) tryStages(ctx context.Context, all progress, id messages.ServerID) error {
	plan, err := r.awaitStages(ctx, all)
	if plan == nil || err != nil {
		return err
	}
	if m, err := find(plan, id); err != nil || m.Stages != probes.StagesUntried {
		return err
	}
	fmt.Fprintf(r.out, "server %d has stages that run only on a leader: transferring leadership to it\n", id)
	failures := 0
	err = r.until(ctx, func() error { // a transfer for leader.prefer may be in progress
		err := r.ensemble.moveLeader(ctx, id)
		if err == nil {
			return nil
		}
		failures++
		if failures >= absenceChecks {
			return operate.FinalError{Err: err}
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot try the stages of server %d: %w. To continue without trying them, pass --ignore-stages", id, err)
	}
	return r.checkNewLeader(ctx, all, plan.Leader)
}

// checkNewLeader waits for the stages after a transfer of leadership. If they fail, the previous leader takes over again.
func (r *roller) checkNewLeader(ctx context.Context, all progress, previous messages.ServerID) error {
	if _, err := r.awaitStages(ctx, all); err != nil {
		fmt.Fprintf(r.out, "transferring leadership back to server %d\n", previous)
		return errors.Join(err, r.ensemble.moveLeader(ctx, previous))
	}
	return nil
}

// awaitStages waits until the stages of the restarted members run in two consecutive polls, because a service may fail just after its
// start. It returns the last plan. With --ignore-stages it does nothing and returns nil.
func (r *roller) awaitStages(ctx context.Context, all progress) (plan *probes.Plan, err error) {
	if r.ignoreStages {
		return nil, nil
	}
	failures, settled := 0, false
	err = r.until(ctx, func() (err error) {
		if plan, err = r.ensemble.plan(ctx); err != nil {
			return err
		}
		before := settled
		settled = false
		for _, m := range plan.Members {
			// Ready is not enough: a leader with leaderServes=no is never ready.
			pending := m.Stages == probes.StagesStarting || m.Stages == probes.StagesDown || (!m.Ready && !inSync(plan, m))
			if !all[m.ID] || !pending || unreachable(m) { // the next step reports a member that is missing
				continue
			}
			err := fmt.Errorf("server %d was restarted, but %s", m.ID, m.NotReady)
			if m.Stages == probes.StagesDown {
				failures++
			}
			if failures >= absenceChecks {
				return operate.FinalError{Err: fmt.Errorf("%w\n%s%s", err, r.stageErrors(ctx, m.ID), stageAdvice)}
			}
			return err
		}
		settled = true
		if !before {
			return errors.New("the stages have only just started")
		}
		return nil
	})
	return plan, err
}
