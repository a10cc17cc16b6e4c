package apply

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/command/leave"
	"github.com/troupekeeper/troupe/cmd/internal/command/provision"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// stopTimeout limits the first contact with a removed host, which may be lost.
const stopTimeout = 15 * time.Second

// say reports a step.
func (p *plan) say(name, step string) {
	fmt.Fprintf(p.cmd.OutOrStdout(), "%s: %s\n", p.report.label(name), text.Printable(step))
}

// run performs an action on a host.
func (p *plan) run(ctx context.Context, name string, a action, input files) error {
	if _, err := runScript(ctx, name, a, input, p.wait); err != nil {
		return fmt.Errorf("%s failed on %s: %w", a, name, err)
	}
	return nil
}

// await polls the status until the ensemble has a quorum and check, if not nil, succeeds. It returns the last error after the timeout.
func (p *plan) await(ctx context.Context, timeout time.Duration, check func(report) error) error {
	poller := operate.Poller{Timeout: timeout, Interval: operate.PollInterval, Now: time.Now, Waits: p.cmd.ErrOrStderr()}
	return poller.Until(ctx, func() error {
		r, err := p.ensemble.status(ctx)
		if len(r.Members) > 0 {
			p.report = r
		}
		if err == nil && check != nil {
			err = check(r)
		}
		return err
	})
}

// interim returns the wanted files of a host, as far as they work with the running members. The member truststore still accepts the
// certificates in use, and a server that may have to join gets the current token. A new host takes both from another one.
func (p *plan) interim(h *host) files {
	const name = provision.MemberTrustFile
	target := maps.Clone(h.wanted)
	serves := func(other *host) bool { return p.report.inSync(other.Name) && other.installed.has(provision.TokenFile) }
	if i := slices.IndexFunc(p.hosts, serves); i >= 0 && (!h.running || p.mustJoin(h)) && target.has(provision.TokenFile) {
		target[provision.TokenFile] = p.hosts[i].installed[provision.TokenFile]
	}
	for _, other := range append([]*host{h}, p.hosts...) {
		if other.installed.has(name) && target.has(name) {
			target[name] = provision.InterimTrust(other.installed[name], target[name])
			break
		}
	}
	return target
}

// installAll gives a host its software and files, apart from a revocation.
func (p *plan) installAll(ctx context.Context, h *host) error {
	return p.install(ctx, h, p.interim(h), h.software, h.needsRestart())
}

// installCertificates gives a host only the files from troupe init that it reloads.
func (p *plan) installCertificates(ctx context.Context, h *host) error {
	target := maps.Clone(h.installed)
	for name, data := range p.interim(h) {
		isStore := name == provision.MemberKeyStore || name == provision.MemberTrustFile || name == provision.ClientTrustFile
		if isStore && !h.fileNeedsRestart(name) {
			target[name] = data
		}
	}
	if len(differing(h.installed, target)) == 0 {
		return nil
	}
	return p.install(ctx, h, target, selection{}, false)
}

// install replaces the installed files of a host by target. With restart, it marks the host and checks the result.
func (p *plan) install(ctx context.Context, h *host, target files, selected selection, restart bool) error {
	changed := differing(h.installed, target)
	record := target.checksums()
	if len(changed) == 0 && selected == (selection{}) && h.enabled && bytes.Equal(h.record, record) && (h.marked || !restart) {
		return p.record.remember(h.Name, target)
	}
	input := files{"expected": h.installed.checksums(), "files/" + hostRecord: record}
	var names, obsolete, absent []string
	for _, name := range changed {
		if !h.installed.has(name) {
			absent = append(absent, name)
		}
		if target.has(name) {
			names = append(names, name)
			input["files/"+name] = target[name]
		} else {
			obsolete = append(obsolete, name)
		}
	}
	input["names"] = lines(append(names, hostRecord))
	input["obsolete"] = lines(obsolete)
	input["absent"] = lines(absent)
	if restart {
		input["restart"] = nil
	}
	p.software.addTo(input, selected)
	if what := slices.Concat(selected.names(), names); len(what) > 0 {
		p.say(h.Name, "installing "+strings.Join(what, ", "))
	}
	if err := p.record.remember(h.Name, h.installed, target); err != nil {
		return err
	}
	if err := p.run(ctx, h.Name, actionInstall, input); err != nil {
		return err
	}
	h.installed = target
	h.record = record
	h.enabled = true
	h.marked = h.marked || restart
	if selected != (selection{}) {
		h.software = selection{}
	}
	return p.record.remember(h.Name, target)
}

// start starts a stopped server, or restarts one on which the quorum does not depend.
func (p *plan) start(ctx context.Context, h *host) error {
	if err := p.installAll(ctx, h); err != nil {
		return err
	}
	if !h.running {
		p.say(h.Name, "starting")
		h.running = true
		h.marked = false
		return p.run(ctx, h.Name, actionStart, nil)
	}
	p.say(h.Name, "restarting")
	if err := p.run(ctx, h.Name, actionRestart, nil); err != nil {
		return err
	}
	return p.confirm(ctx, h)
}

// confirm records that a host has restarted with its files.
func (p *plan) confirm(ctx context.Context, h *host) error {
	h.marked = false
	h.outdated = false
	return p.run(ctx, h.Name, actionConfirm, nil)
}

// leave removes the member on a host, if there is one.
func (p *plan) leave(ctx context.Context, name string) error {
	m := p.report.member(name)
	if m == nil {
		return nil
	}
	p.say(name, "leaving the ensemble")
	if err := p.record.setRemoved(name, false); err != nil { // the next run must still stop its server
		return err
	}
	err := p.ensemble.Call(ctx, func(port *adminport.Port) error {
		_, err := leave.Remove(ctx, port, strconv.Itoa(int(m.ID)))
		return err
	})
	if err != nil {
		return fmt.Errorf("remove %s: %w", name, err)
	}
	return p.await(ctx, p.wait, func(r report) error {
		if r.member(name) != nil {
			return errors.New(name + " is still a member")
		}
		return nil
	})
}

// stop disables the server of a removed host, unless the machine is lost or has been given another use.
func (p *plan) stop(ctx context.Context, name string) error {
	result, err := runScript(ctx, name, actionRead, files{"names": lines([]string{provision.MemberKeyStore})}, stopTimeout)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		p.cmd.PrintErrf("warning: the server on %s was not stopped: %s\n", name, text.Printable(err.Error()))
	case p.dir.HasIssued(result.below("files")[provision.MemberKeyStore], name):
		p.say(name, "stopping")
		if err := p.run(ctx, name, actionStop, nil); err != nil {
			return err
		}
	}
	return p.record.setRemoved(name, true)
}
