package roll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/probes"
)

// askPause is the time between two questions to the ensemble.
const askPause = 500 * time.Millisecond

// members is what a roller does to an ensemble.
type members interface {
	plan(ctx context.Context) (*probes.Plan, error)
	restart(ctx context.Context, id messages.ServerID, force bool) error
	moveLeader(ctx context.Context) error // to any other member
}

// roller restarts the members of an ensemble one by one.
type roller struct {
	ensemble members
	hook     string        // "": members restart themselves
	force    bool          // also where writes stop meanwhile
	wait     time.Duration // for each member
	pause    time.Duration // between two looks
	now      func() time.Time
	out      io.Writer
}

// restarted is a member that is in step again.
type restarted struct {
	ID      messages.ServerID `json:"id"`
	Release string            `json:"release"`
	Commit  string            `json:"commit"`
	TookMs  int64             `json:"took_ms"`
}

// progress maps each member that belongs to the roll to whether it has been restarted.
type progress map[messages.ServerID]bool

// roll restarts all members of the plan, and any that join meanwhile. The order is found anew for each, as the leader may change. If the
// context ends, the present member still comes back, and no other one restarts. Success means that a final check found every member
// restarted and in sync.
func (r *roller) roll(ctx context.Context, plan *probes.Plan) (done []restarted, err error) {
	all := progress{}
	for _, m := range plan.Members {
		all[m.ID] = false
	}
	for err == nil && ctx.Err() == nil {
		var m *probes.Planned
		if m, err = r.next(ctx, all); err != nil {
			break
		}
		if m == nil {
			fmt.Fprintln(r.out, "all servers were restarted and are in step")
			return done, nil
		}
		var one restarted
		if one, err = r.restartOne(context.WithoutCancel(ctx), *m); err == nil {
			done = append(done, one)
			all[m.ID] = true
		}
	}
	summary := fmt.Sprintf("%d of %d servers were restarted", len(done), len(all))
	if ctx.Err() != nil && (err == nil || errors.Is(err, ctx.Err())) {
		fmt.Fprintln(r.out, "interrupted: "+summary)
		return done, operate.Interrupted
	}
	return done, fmt.Errorf("%w\n%s. When that is mended, begin again with troupe roll", err, summary)
}

// absenceChecks is in how many consecutive plans a member must be missing to end the roll. A busy member may miss a single question.
const absenceChecks = 3

// next waits until the restarted members are in sync and the first one that is left is safe to stop. If it leads, another member does
// then. The member is nil if none is left.
func (r *roller) next(ctx context.Context, all progress) (m *probes.Planned, err error) {
	leads, absences := false, 0
	err = r.until(ctx, func() error {
		plan, err := r.ensemble.plan(ctx)
		if err != nil {
			return err
		}
		if err := r.absent(plan, all); err != nil {
			if absences++; absences >= absenceChecks {
				return final(err)
			}
			return err
		}
		absences = 0
		if m, err = firstLeft(plan, all); m == nil {
			return err
		}
		leads = plan.Leader == m.ID && len(plan.Members) > 1
		if m.SafeToStop || r.force || len(plan.Members) == 1 { // who restarts the only server knows that its clients wait
			return nil
		}
		err = fmt.Errorf("server %d is not safe to stop: %s", m.ID, m.Reason)
		if !slices.ContainsFunc(plan.Members, func(m probes.Planned) bool { return !m.InStep }) {
			return final(fmt.Errorf("%w. Nobody is missing, so that won't change; --force restarts it all the same", err))
		}
		return err
	})
	if err == nil && m != nil && leads {
		fmt.Fprintf(r.out, "server %d leads: another one takes over\n", m.ID)
		if err = r.ensemble.moveLeader(ctx); err != nil && r.force {
			err = nil
		}
	}
	return m, err
}

// absent returns an error for a member that has left the plan or does not answer. A hook may start one that has not had its turn.
func (r *roller) absent(plan *probes.Plan, all progress) error {
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if _, err := find(plan, id); err != nil {
			return fmt.Errorf("server %d is missing: %w", id, err)
		}
	}
	for _, m := range plan.Members {
		switch {
		case all[m.ID] && unreachable(m):
			return fmt.Errorf("server %d was restarted, but is now unreachable: %s", m.ID, m.NotReady)
		case !all[m.ID] && m.StartedMs == 0 && r.hook == "":
			return fmt.Errorf("server %d can't be asked to restart (%s): start it by hand, or name a command with --hook", m.ID, m.NotReady)
		}
	}
	return nil
}

// firstLeft returns the first member of the plan that has not been restarted, or an error while a restarted one is not in sync.
func firstLeft(plan *probes.Plan, all progress) (first *probes.Planned, err error) {
	for i, m := range plan.Members {
		switch {
		case all[m.ID] && !inSync(plan, m):
			return nil, fmt.Errorf("server %d was restarted, but is no longer in sync: %s", m.ID, cmp.Or(m.NotReady, plan.Error, "it lags"))
		case !all[m.ID]:
			all[m.ID], first = false, cmp.Or(first, &plan.Members[i])
		}
	}
	return first, nil
}

func find(plan *probes.Plan, id messages.ServerID) (probes.Planned, error) {
	i := slices.IndexFunc(plan.Members, func(m probes.Planned) bool { return m.ID == id })
	if i < 0 {
		return probes.Planned{}, errors.New("the ensemble no longer lists it as a member")
	}
	return plan.Members[i], nil
}

func unreachable(m probes.Planned) bool { return m.StartedMs == 0 && !m.EarlierRelease }

func inSync(plan *probes.Plan, m probes.Planned) bool {
	return m.InStep || len(plan.Members) == 1 && m.Ready
}

func (r *roller) restartOne(ctx context.Context, m probes.Planned) (restarted, error) {
	begun := r.now()
	fmt.Fprintf(r.out, "server %d restarts\n", m.ID)
	err := r.begin(ctx, m)
	if err != nil {
		return restarted{}, err
	}
	now, err := r.returned(ctx, m, begun)
	if err != nil {
		return restarted{}, fmt.Errorf("server %d has not come back within %v: %w\nIts log says why. No other server was touched since",
			m.ID, r.wait, err)
	}
	took := r.now().Sub(begun)
	fmt.Fprintf(r.out, "server %d is in step again after %.1f s, version %s\n", m.ID, took.Seconds(), version(now))
	return restarted{m.ID, now.Release, now.Commit, took.Milliseconds()}, nil
}

// begin lets a member restart itself, or runs the hook.
func (r *roller) begin(ctx context.Context, m probes.Planned) error {
	if r.hook == "" {
		return r.ensemble.restart(ctx, m.ID, !m.SafeToStop) // that was asked for, or there is one server
	}
	host := m.Host
	if host == "" {
		host, _, _ = net.SplitHostPort(m.Client)
	}
	cmd := exec.Command("/bin/sh", "-c", r.hook)
	cmd.Env = append(os.Environ(), fmt.Sprintf("MEMBER_ID=%d", m.ID), "MEMBER_HOST="+host, "MEMBER_CLIENT="+m.Client)
	cmd.Stdout, cmd.Stderr = r.out, r.out
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("--hook for server %d: %w", m.ID, err)
	}
	return nil
}

// returned waits until a member runs as another process than before, or as the same one that has begun anew, and is in step.
func (r *roller) returned(ctx context.Context, before probes.Planned, begun time.Time) (now probes.Planned, err error) {
	err = r.until(ctx, func() error {
		plan, err := r.ensemble.plan(ctx)
		if err != nil {
			return err
		}
		if now, err = find(plan, before.ID); err != nil {
			return err
		}
		switch {
		case unreachable(now):
			return errors.New(now.NotReady)
		case now.StartedMs == 0 && before.StartedMs == 0:
			return errors.New("it still runs an earlier release, which does not report whether it has restarted")
		case now.StartedMs == before.StartedMs,
			before.StartedMs == 0 && now.UptimeMs > r.now().Sub(begun).Milliseconds(): // it was only cut off
			return errors.New("it has not stopped")
		case !now.Ready:
			return errors.New(now.NotReady)
		case !inSync(plan, now):
			return errors.New("it is behind the others")
		}
		return nil
	})
	return now, err
}

// finalError ends a wait at once.
type finalError struct{ error }

func final(err error) error { return finalError{err} }

// until repeats an attempt until it succeeds, for as long as a member may take. Only the last reason is told.
func (r *roller) until(ctx context.Context, attempt func() error) error {
	for begun := r.now(); ; {
		err := attempt()
		if err == nil || errors.As(err, &finalError{}) || r.now().Sub(begun) > r.wait {
			return err
		}
		select {
		case <-time.After(r.pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
