package apply

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/command/provision"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/status"
)

// glitchTime is how long the plan waits for a quorum, so that it does not take an election for an outage.
const glitchTime = 5 * time.Second

// A plan is the difference between a directory and the state of its hosts and ensemble.
type plan struct {
	cmd    *cobra.Command
	dir    *provision.Directory
	record *record
	options

	hosts   []*host  // that were inspected
	leftOut []*host  // that have an error
	leaving []string // hosts that the directory has dropped, and that may still be members or run a server

	ensemble ensemble
	report   report // the latest one
	noQuorum error  // why the ensemble showed no quorum when the plan was made
}

// compare inspects the hosts and the ensemble. It takes one host at a time, because ssh may prompt.
func (p *plan) compare(ctx context.Context) (err error) {
	for _, listed := range p.dir.Hosts {
		h := &host{Host: listed}
		if h.wanted, h.err = p.dir.Files(listed); h.err == nil {
			_, h.err = operate.Await(ctx, p.cmd.ErrOrStderr(), "inspecting "+h.Name+": %d s", func() (none struct{}, err error) {
				return none, h.inspect(ctx, p.software, p.wait)
			})
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case h.err != nil:
			p.leftOut = append(p.leftOut, h)
		default:
			p.hosts = append(p.hosts, h)
		}
	}
	if len(p.hosts) == 0 {
		return errors.Join(errors.New("nothing was changed, because no host is usable"), p.leftOutErrors())
	}
	if p.ensemble, err = connectTo(ctx, p.cmd, p.dir, p.hosts); err != nil {
		return err
	}
	p.noQuorum = errors.New("no server is running")
	if slices.ContainsFunc(p.hosts, func(h *host) bool { return h.running }) {
		p.noQuorum = p.await(ctx, min(glitchTime, p.wait), nil)
	}
	for _, h := range p.hosts {
		// A server that has not joined yet uses the key join, which a member does not need.
		waits := h.running && len(p.report.Members) == 0 && slices.Contains(differing(h.installed, h.wanted), provision.ConfigFile)
		h.outdated = p.report.finding(h.Name, status.RestartPending) != "" || (waits && p.ensemble.isIdle(ctx, h))
	}
	p.findLeaving()
	return nil
}

func (p *plan) leftOutErrors() (all error) {
	for _, h := range p.leftOut {
		all = errors.Join(all, fmt.Errorf("%s: %w", h.Name, h.err))
	}
	return all
}

func (p *plan) isListed(name string) bool {
	return slices.ContainsFunc(p.dir.Hosts, func(h provision.Host) bool { return provision.SameHost(h.Name, name) })
}

func (p *plan) isLeaving(name string) bool {
	return slices.ContainsFunc(p.leaving, func(other string) bool { return provision.SameHost(name, other) })
}

// findLeaving never selects a member that this copy of the directory does not know.
func (p *plan) findLeaving() {
	for name := range p.record.Hosts {
		if !p.isListed(name) && !slices.Contains(p.record.Removed, name) && provision.CheckHost(name) == nil {
			p.leaving = append(p.leaving, name)
		}
	}
	for _, name := range p.dir.Revoked {
		_, deleted := os.Stat(filepath.Join(p.dir.Path, name))
		unknown := len(p.report.Members) == 0 && deleted == nil && !slices.Contains(p.record.Removed, name)
		if (unknown || p.report.member(name) != nil) && !p.isLeaving(name) {
			p.leaving = append(p.leaving, name)
		}
	}
	slices.Sort(p.leaving)
}

// isDeployed reports whether any host may have the ensemble's data.
func (p *plan) isDeployed() bool {
	return slices.ContainsFunc(p.hosts, func(h *host) bool {
		return h.installed.has(provision.MemberKeyStore) && !slices.Contains(p.record.Removed, h.Name)
	})
}

// mustJoin reports whether a host runs a server that is not a member, for example after troupe leave.
func (p *plan) mustJoin(h *host) bool {
	return h.running && p.report.hasQuorum() && p.report.member(h.Name) == nil
}

func (p *plan) mustStopVoting(h *host) bool { return h.Observer && p.report.votes(h.Name) }

// changes reports whether the plan changes a host.
func (p *plan) changes(h *host) bool {
	return len(differing(h.installed, h.wanted)) > 0 || h.software != (selection{}) || !h.running || !h.enabled || h.needsRestart() ||
		p.mustJoin(h) || p.mustStopVoting(h)
}

func (p *plan) hasChanges() bool {
	return len(p.leaving) > 0 || slices.ContainsFunc(p.hosts, p.changes)
}

// checkEnsemble returns an error unless the inspected hosts are members as the directory describes them.
func (p *plan) checkEnsemble() (all error) {
	for _, h := range p.hosts {
		all = errors.Join(all, p.report.checkMember(h), p.report.checkCertificate(h))
	}
	return all
}

// remainingDifferences returns an error for the differences that no waiting removes.
func (p *plan) remainingDifferences() error {
	all := p.leftOutErrors()
	for _, m := range p.report.Members {
		if name := hostOf(m); name != "" && !p.isListed(name) {
			all = errors.Join(all, fmt.Errorf("%s is a member, but not a host of %s: to remove it, run troupe leave %d", name, p.dir.Path, m.ID))
		}
	}
	for _, h := range p.hosts {
		if h.needsRestart() {
			all = errors.Join(all, fmt.Errorf("the restart of %s needs --force, because writes stop meanwhile", h.Name))
		} else if pending := p.report.finding(h.Name, status.RestartPending); pending != "" {
			all = errors.Join(all, errors.New(pending))
		}
	}
	return all
}

// refusals returns the reasons to change nothing without --force.
func (p *plan) refusals() (list []string) {
	if _, refused := errors.AsType[*client.SASLError](p.noQuorum); refused {
		list = append(list, fmt.Sprintf("the members refuse the password in %s: write admin's current one there", p.dir.Admin("password")))
	}
	if len(p.leaving) > 0 && !p.isDeployed() {
		list = append(list, "the hosts would start an empty ensemble, because only removed hosts may have data: add hosts and apply that, "+
			"before you remove the last of the others")
	}
	if p.noQuorum == nil || !p.isDeployed() { // otherwise the remaining hosts may be needed to end an outage
		for _, h := range p.leftOut {
			list = append(list, h.Name+" would be left out because of its error; if it is lost, run troupe init --remove or --replace")
		}
	}
	for _, h := range p.hosts {
		list = slices.Concat(list, p.conflicts(h), h.checkOutputs())
		if missing := p.missingStages(h); len(missing) > 0 {
			list = append(list, fmt.Sprintf("the new binary lacks these stages of %s: %s", h.Name, strings.Join(missing, ", ")))
		}
		if h.doubtful && p.changes(h) {
			list = append(list, "troupe serve --check fails on "+h.Name)
		}
	}
	return list
}

// conflicts returns the changes on a host that the plan would undo.
func (p *plan) conflicts(h *host) (list []string) {
	changed := differing(h.installed, h.wanted)
	const keyStore = provision.MemberKeyStore
	unknown := slices.Contains(changed, keyStore) && !p.record.knows(h.Name, keyStore, h.installed.digest(keyStore))
	if unknown && h.installed.has(keyStore) && !p.dir.HasIssued(h.installed[keyStore], h.Name) {
		return []string{h.Name + " has the certificate of another host or another ensemble"}
	}
	if h.record == nil {
		return nil
	}
	var onHost, elsewhere []string
	recorded := parseChecksums(h.record)
	for _, name := range changed {
		switch digest := h.installed.digest(name); {
		case p.record.knows(h.Name, name, digest):
		case recorded[name] == digest:
			elsewhere = append(elsewhere, name)
		default:
			onHost = append(onHost, name)
		}
	}
	if len(onHost) > 0 {
		list = append(list, fmt.Sprintf("a change that was made on %s would be undone (%s): to keep it, copy it to %s",
			h.Name, strings.Join(onHost, ", "), filepath.Join(p.dir.Path, h.Name)))
	}
	if len(elsewhere) > 0 {
		list = append(list, fmt.Sprintf("a change from another copy of the directory would be undone on %s (%s): use that copy",
			h.Name, strings.Join(elsewhere, ", ")))
	}
	return list
}

// missingStages returns the stages that a member runs, and that the binary of its next start lacks. A host without a running member needs
// the stages of all others.
func (p *plan) missingStages(h *host) []string {
	if !h.needsRestart() {
		return nil
	}
	runs := stagesIn(h.version)
	own := p.report.member(h.Name)
	for _, m := range p.report.Members {
		if m.Facts != nil && (own == nil || own.Facts == nil || own.ID == m.ID) {
			for _, s := range m.Facts.Stages {
				runs[s.ID] = true
			}
		}
	}
	available := stagesIn(h.nextVersion)
	maps.DeleteFunc(runs, func(id string, running bool) bool {
		_, has := available[id]
		return has || !running
	})
	return slices.Sorted(maps.Keys(runs))
}
