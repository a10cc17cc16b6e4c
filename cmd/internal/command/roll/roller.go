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

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/feature/probes"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// members is the set of ensemble operations that a roller uses.
type members interface {
	plan(ctx context.Context) (*probes.Plan, error)
	restart(ctx context.Context, id messages.ServerID, force bool) error
	moveLeader(ctx context.Context, to messages.ServerID) error      // 0 selects any other member
	stages(ctx context.Context, id messages.ServerID) []status.Stage // nil if they are unknown
}

// roller restarts the members of an ensemble one at a time.
type roller struct {
	ensemble members
	hook     string        // "" if members restart themselves
	force    bool          // restart even if that interrupts writes
	wait     time.Duration // timeout for each member
	interval time.Duration // time between polls
	now      func() time.Time
	out      io.Writer
	waits    io.Writer // receives the reasons for long waits

	only  messages.ServerID // if not 0, no other member is restarted
	start func() error      // if not nil, it restarts that member

	ignoreStages bool          // continue although a stage is down
	hookInterval time.Duration // time between polls while the hook runs; 0 means operate.ReportInterval
}

// restarted describes a member that has restarted and is back in sync.
type restarted struct {
	ID      messages.ServerID `json:"id"`
	Release string            `json:"release"`
	Commit  string            `json:"commit"`
	TookMs  int64             `json:"took_ms"`
}

// progress records, for each member in the rolling restart, whether it has been restarted.
type progress map[messages.ServerID]bool

// roll restarts all members in the plan and any that join in the meantime. It recomputes the order after each restart because the
// leader may change. If ctx is canceled, it waits for the current member to come back and restarts no others. Success means that a
// final check found every member restarted and in sync.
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
			fmt.Fprintln(r.out, "all servers were restarted and are in sync")
			return done, nil
		}
		var one restarted
		if one, err = r.restartOne(context.WithoutCancel(ctx), *m); err == nil {
			done = append(done, one)
			all[m.ID] = true
			err = r.tryStages(context.WithoutCancel(ctx), all, m.ID)
		}
	}
	summary := fmt.Sprintf("%d of %d servers were restarted", len(done), len(all))
	if ctx.Err() != nil && (err == nil || errors.Is(err, ctx.Err())) {
		fmt.Fprintln(r.out, "interrupted: "+summary)
		return done, operate.Interrupted
	}
	again := "troupe roll again"
	if r.hook != "" { // the hook may contain a password
		again += ", with the same --hook"
	}
	return done, fmt.Errorf("%w\n%s. Fix the problem, then run %s", err, summary, again)
}

// restoreLeader returns the leadership to a member after a complete rolling restart. It does nothing for 0, which stands for no leader.
func (r *roller) restoreLeader(ctx context.Context, id messages.ServerID) error {
	plan, err := r.ensemble.plan(ctx)
	if err == nil && id != 0 && id != plan.Leader {
		fmt.Fprintf(r.out, "returning the leadership to server %d\n", id)
		if err = r.ensemble.moveLeader(ctx, id); err == nil {
			err = r.checkNewLeader(ctx, progress{id: true}, plan.Leader)
		}
	}
	if err != nil {
		return fmt.Errorf("all servers were restarted, but the leadership was not returned to server %d: %w", id, err)
	}
	return nil
}

// absenceChecks is the number of consecutive polls in which a member must be missing before the rolling restart is aborted. One poll is
// not enough, because a busy member may miss a single request.
const absenceChecks = 3

// next returns the next member to restart, or nil if no member remains. It first waits until the restarted members are in sync and the
// next member is safe to stop. If that member is the leader, leadership is transferred first.
func (r *roller) next(ctx context.Context, all progress) (m *probes.Planned, err error) {
	leads, absences := false, 0
	err = r.until(ctx, func() error {
		plan, err := r.ensemble.plan(ctx)
		if err != nil {
			return err
		}
		if err := r.absent(plan, all); err != nil {
			if absences++; absences >= absenceChecks {
				return operate.FinalError{Err: err}
			}
			return err
		}
		absences = 0
		if m, err = r.firstLeft(plan, all); m == nil {
			return err
		}
		leads = plan.Leader == m.ID && len(plan.Members) > 1
		if m.SafeToStop || r.force || len(plan.Members) == 1 { // restarting the only server is expected to block its clients
			return nil
		}
		err = fmt.Errorf("server %d is not safe to stop: %s", m.ID, m.Reason)
		if !m.LinksMissing && !slices.ContainsFunc(plan.Members, func(m probes.Planned) bool { return !m.InStep }) {
			err = fmt.Errorf("%w. All members are in sync, so waiting will not help; use --force to restart it anyway", err)
			return operate.FinalError{Err: err}
		}
		return err
	})
	if err == nil && m != nil && leads {
		fmt.Fprintf(r.out, "server %d is the leader: transferring leadership\n", m.ID)
		if err = r.ensemble.moveLeader(ctx, 0); err == nil || r.force {
			err = cmp.Or(r.checkNewLeader(context.WithoutCancel(ctx), all, m.ID), ctx.Err())
		}
	}
	return m, err
}

// absent returns an error if a member has left the plan or does not respond. With a hook, a member that has not been restarted yet may
// be down, because the hook can start it.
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
		case !all[m.ID] && m.StartedMs == 0 && r.hook == "" && r.start == nil:
			return fmt.Errorf("cannot send a restart request to server %d (%s): start it manually, or specify a command with --hook",
				m.ID, m.NotReady)
		}
	}
	return nil
}

// firstLeft returns the first member of the plan that has not been restarted. It returns an error if a member that was already
// restarted is not in sync.
func (r *roller) firstLeft(plan *probes.Plan, all progress) (first *probes.Planned, err error) {
	for i, m := range plan.Members {
		switch {
		case all[m.ID] && !inSync(plan, m):
			return nil, fmt.Errorf("server %d was restarted, but is no longer in sync: %s", m.ID, cmp.Or(m.NotReady, plan.Error, "it is lagging"))
		case !all[m.ID] && (r.only == 0 || r.only == m.ID):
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

func unreachable(m probes.Planned) bool { return m.StartedMs == 0 }

func inSync(plan *probes.Plan, m probes.Planned) bool {
	return m.InStep || (len(plan.Members) == 1 && serves(m))
}

func (r *roller) restartOne(ctx context.Context, m probes.Planned) (restarted, error) {
	begun := r.now()
	fmt.Fprintf(r.out, "restarting server %d\n", m.ID)
	err := r.startRestart(ctx, m)
	if err != nil {
		return restarted{}, err
	}
	now, err := r.awaitRestart(ctx, m, begun)
	if err != nil {
		return restarted{}, fmt.Errorf("server %d did not come back within %v: %w\n"+
			"Check its log for the cause. No further servers were restarted",
			m.ID, r.wait, err)
	}
	took := r.now().Sub(begun)
	fmt.Fprintf(r.out, "server %d is back in sync after %.1f s, version %s\n", m.ID, took.Seconds(), version(now))
	return restarted{m.ID, now.Release, now.Commit, took.Milliseconds()}, nil
}

// startRestart requests that a member restart itself, or runs the hook.
func (r *roller) startRestart(ctx context.Context, m probes.Planned) error {
	if r.start != nil {
		return r.runHook(ctx, r.start)
	}
	if r.hook == "" {
		return r.requestRestart(ctx, m)
	}
	host := m.Host
	if host == "" {
		host, _, _ = net.SplitHostPort(m.Client)
	}
	cmd := exec.Command("/bin/sh", "-c", r.hook)
	cmd.Env = append(os.Environ(), fmt.Sprintf("MEMBER_ID=%d", m.ID), "MEMBER_HOST="+host, "MEMBER_CLIENT="+m.Client)
	cmd.Stdout, cmd.Stderr = screen.Raw(r.out), screen.Raw(r.out)
	if err := r.runHook(ctx, cmd.Run); err != nil {
		return fmt.Errorf("--hook failed for server %d: %w", m.ID, err)
	}
	return nil
}

// requestRestart repeats a request that the member refuses. The member checks again whether it is safe to stop, and a busy member can fail
// that check just after it has passed the one for the plan.
func (r *roller) requestRestart(ctx context.Context, m probes.Planned) error {
	for attempt := 1; ; attempt++ {
		err := r.ensemble.restart(ctx, m.ID, !m.SafeToStop) // an unsafe restart happens only with --force or on a single server
		if attempt == absenceChecks || !errors.Is(err, errcode.NotSafeToStop) {
			return err
		}
		time.Sleep(r.interval)
	}
}

// runHook keeps requesting the plan while the hook runs, because leader.prefer is suspended only for a minute after each such request.
func (r *roller) runHook(ctx context.Context, run func() error) error {
	done := make(chan error, 1)
	go func() { done <- run() }()
	for {
		select {
		case err := <-done:
			return err
		case <-time.After(cmp.Or(r.hookInterval, operate.ReportInterval)):
			_, _ = r.ensemble.plan(ctx) // the next step reports a lasting failure
		}
	}
}

// awaitRestart waits until a member has restarted, as a new process or by re-executing, and is in sync.
func (r *roller) awaitRestart(ctx context.Context, before probes.Planned, begun time.Time) (now probes.Planned, err error) {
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
		case now.StartedMs == before.StartedMs,
			before.StartedMs == 0 && now.UptimeMs > r.now().Sub(begun).Milliseconds(): // the member was unreachable, but did not restart
			return errors.New("it has not restarted")
		case !serves(now):
			return errors.New(now.NotReady)
		case !inSync(plan, now):
			return errors.New("it is lagging behind the other members")
		}
		return nil
	})
	return now, err
}

// The until method calls attempt until it succeeds or r.wait has elapsed.
func (r *roller) until(ctx context.Context, attempt func() error) error {
	return operate.Poller{Timeout: r.wait, Interval: r.interval, Now: r.now, Waits: r.waits}.Until(ctx, attempt)
}
