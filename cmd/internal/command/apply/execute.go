package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/command/provision"
	"github.com/troupekeeper/troupe/cmd/internal/command/rebalance"
	"github.com/troupekeeper/troupe/cmd/internal/command/roll"
	"github.com/troupekeeper/troupe/server/feature/status"
)

const (
	// electionTime is how long the members get to find a leader before idle ones are restarted.
	electionTime = 15 * time.Second
	// reloadTime is how long a member gets to use a new certificate.
	reloadTime = 30 * time.Second
)

// execute carries out the plan, and stops at the first failure. A lost member leaves before its successor starts, because it would raise
// the quorum. A healthy one leaves last, so that the restarts can count on it, and a failed successor costs nothing.
func (p *plan) execute(ctx context.Context) error {
	phases := []func(context.Context) error{
		p.installEarly, p.startMembers, p.awaitQuorum, p.removeLost, p.addMembers, p.restartMembers, p.demote, p.removeRest, p.revoke,
	}
	for _, phase := range phases {
		if err := phase(ctx); err != nil {
			return errors.Join(err, p.leftOutErrors())
		}
	}
	err := p.awaitMembers(ctx)
	return errors.Join(err, p.remainingDifferences())
}

// installEarly installs all that needs no rolling restart.
func (p *plan) installEarly(ctx context.Context) error {
	for _, h := range p.hosts {
		install := p.installAll
		if h.running && h.needsRestart() && (p.noQuorum == nil || !p.ensemble.isIdle(ctx, h)) {
			install = p.installCertificates
		}
		if err := install(ctx, h); err != nil {
			return err
		}
	}
	return nil
}

// startMembers starts the stopped members. Without a quorum, any host may be one.
func (p *plan) startMembers(ctx context.Context) error {
	for _, h := range p.hosts {
		if !h.running && (p.noQuorum != nil || p.report.member(h.Name) != nil) {
			if err := p.start(ctx, h); err != nil {
				return err
			}
		}
	}
	return nil
}

// awaitQuorum restarts idle servers with changed files, one at a time, for as long as there is no quorum.
func (p *plan) awaitQuorum(ctx context.Context) error {
	for {
		err := p.await(ctx, min(electionTime, p.wait), nil)
		if err == nil || ctx.Err() != nil {
			return err
		}
		if p.ensemble, err = connectTo(ctx, p.cmd, p.dir, p.hosts); err != nil { // only a running server shows whether a port is blocked
			return err
		}
		idle := slices.DeleteFunc(slices.Clone(p.hosts), func(h *host) bool { return !p.ensemble.isIdle(ctx, h) })
		if i := slices.IndexFunc(idle, (*host).needsRestart); i >= 0 {
			if err := p.start(ctx, idle[i]); err != nil {
				return err
			}
			continue
		}
		timeout := min(glitchTime, p.wait)
		if len(idle) > 0 && p.hasMajority(0) { // they may be loading their data
			timeout = p.wait
		}
		if err := p.await(ctx, timeout, nil); err != nil {
			return fmt.Errorf("the ensemble has no quorum, or cannot be queried: %w", err)
		}
		return nil
	}
}

// hasMajority reports whether the usable hosts and the responding members may form a quorum, without the given number of them.
func (p *plan) hasMajority(stopped int) bool {
	if p.report.Voters == 0 {
		return len(p.hosts) > len(p.leftOut)
	}
	available := 0
	for _, m := range p.report.Members {
		name := hostOf(m)
		if p.report.votes(name) && (m.Answered || slices.ContainsFunc(p.hosts, func(h *host) bool { return provision.SameHost(h.Name, name) })) {
			available++
		}
	}
	return 2*(available-stopped) > p.report.Voters
}

func (p *plan) removeLost(ctx context.Context) error {
	for _, name := range p.leaving {
		if !p.report.inSync(name) {
			if err := p.leave(ctx, name); err != nil {
				return err
			}
		}
	}
	return nil
}

// addMembers starts the new hosts one at a time.
func (p *plan) addMembers(ctx context.Context) error {
	for _, h := range p.hosts {
		started := p.noQuorum != nil && !h.needsRestart() // it is joining already
		if !h.running || (p.mustJoin(h) && !started) {
			if err := p.startAndAwait(ctx, h); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *plan) startAndAwait(ctx context.Context, h *host) error {
	if err := p.start(ctx, h); err != nil {
		return err
	}
	return p.await(ctx, p.wait, func(r report) error { return r.checkMember(h) })
}

// awaitMembers waits for the hosts that need no further step.
func (p *plan) awaitMembers(ctx context.Context) error {
	return p.await(ctx, p.wait, func(r report) (all error) {
		for _, h := range p.hosts {
			if !h.needsRestart() && !p.mustStopVoting(h) {
				all = errors.Join(all, r.checkMember(h))
			}
		}
		return all
	})
}

// restartMembers restarts the members that need it: first those that are not in sync, then one whose last restart may have failed,
// then observers, which may become voters, and the leader last.
func (p *plan) restartMembers(ctx context.Context) error {
	rank := func(h *host) int {
		switch {
		case !p.report.inSync(h.Name):
			return 0
		case p.report.member(h.Name).ID == p.report.Leader:
			return 4
		case h.marked:
			return 1
		case !p.report.votes(h.Name):
			return 2
		}
		return 3
	}
	pending := slices.DeleteFunc(slices.Clone(p.hosts), func(h *host) bool { return !h.needsRestart() || p.mustStopVoting(h) })
	if len(pending) > 0 {
		defer rebalance.Suggest(ctx, p.ensemble.Ensemble)
	}
	for len(pending) > 0 {
		err := p.await(ctx, p.wait, nil)
		allInSync := !slices.ContainsFunc(pending, func(h *host) bool { return rank(h) == 0 })
		if err == nil && allInSync { // another member's problem must not block the repair of this one
			err = p.awaitMembers(ctx)
			err = cmp.Or(err, p.checkStages())
		}
		if err != nil {
			return err
		}
		next := slices.MinFunc(pending, func(a, b *host) int { return cmp.Compare(rank(a), rank(b)) })
		pending = slices.DeleteFunc(pending, func(h *host) bool { return h == next })
		if err := p.restart(ctx, next); err != nil {
			return fmt.Errorf("%s: %w", p.report.label(next.Name), err)
		}
	}
	return nil
}

// checkStages returns an error if a stage has failed on a member that already has its files, so that no further member gets them.
func (p *plan) checkStages() error {
	for _, h := range p.hosts {
		if failed := p.report.finding(h.Name, status.StageFailed); failed != "" && !h.needsRestart() && !p.ignoreStages {
			return fmt.Errorf("%s; to continue anyway, pass --ignore-stages", failed)
		}
	}
	return nil
}

func (p *plan) restart(ctx context.Context, h *host) error {
	m := p.report.member(h.Name)
	switch {
	case m == nil || p.report.followsZooKeeper():
		return p.startAndAwait(ctx, h)
	case p.report.isNeeded(h.Name) && !p.force:
		return p.installAll(ctx, h)
	case p.report.Voters > 2 && p.report.votes(h.Name) && p.report.inSync(h.Name) && !p.hasMajority(1):
		return errors.New("its restart would stop writes, because too many other members are down")
	}
	step := roll.Restart{
		Member: m.ID, Force: p.report.isNeeded(h.Name), IgnoreStages: p.ignoreStages, Wait: p.wait,
		Prepare: func() error { return p.installAll(ctx, h) },
		Start:   func() error { return p.run(ctx, h.Name, actionRestart, nil) },
	}
	if err := step.Run(ctx, p.ensemble.Ensemble); err != nil {
		return err
	}
	return p.confirm(ctx, h)
}

// demote turns voters into observers. A member keeps its vote across a restart, so it leaves and joins again.
func (p *plan) demote(ctx context.Context) error {
	for _, h := range p.hosts {
		if !p.mustStopVoting(h) {
			continue
		}
		if err := p.awaitMembers(ctx); err != nil {
			return err
		}
		if err := p.leave(ctx, h.Name); err != nil {
			return err
		}
		if err := p.startAndAwait(ctx, h); err != nil {
			return err
		}
	}
	return nil
}

func (p *plan) removeRest(ctx context.Context) error {
	for _, name := range p.leaving {
		if p.report.member(name) != nil {
			if err := p.awaitMembers(ctx); err != nil {
				return err
			}
		}
		if err := p.leave(ctx, name); err != nil {
			return err
		}
		if err := p.stop(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// revoke installs the final truststores, once every member uses its current certificate and no revoked host is a member.
func (p *plan) revoke(ctx context.Context) error {
	err := p.await(ctx, reloadTime, func(r report) (all error) {
		for _, h := range p.hosts {
			all = errors.Join(all, r.checkCertificate(h))
		}
		return all
	})
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(p.dir.Revoked, func(name string) bool { return p.report.member(name) != nil }); i >= 0 {
		return fmt.Errorf("%s is a member, so its revocation was not installed", p.report.label(p.dir.Revoked[i]))
	}
	for _, h := range p.hosts {
		if len(differing(h.installed, h.wanted)) == 0 {
			continue
		}
		if i := slices.IndexFunc(p.leftOut, func(other *host) bool { return p.report.inSync(other.Name) }); i >= 0 {
			return fmt.Errorf("the new %s was not installed, because it may lock out %s", provision.MemberTrustFile, p.leftOut[i].Name)
		}
		if err := p.install(ctx, h, h.wanted, selection{}, false); err != nil {
			return err
		}
	}
	return nil
}
