package apply

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
	"github.com/troupekeeper/troupe/cmd/internal/command/provision"
	"github.com/troupekeeper/troupe/messages/text"
)

// print prints the changes of each host. Of a file's contents it shows only settings without secrets, and facts about certificates.
func (p *plan) print(w io.Writer) {
	section := func(title string, items ...string) {
		fmt.Fprintln(w, text.Printable(title))
		for line := range strings.Lines(text.PrintableLines(strings.Join(items, "\n"))) {
			fmt.Fprintln(w, " ", strings.TrimSuffix(line, "\n"))
		}
	}
	for _, h := range p.hosts {
		if p.changes(h) {
			section(p.report.label(h.Name), slices.Concat(p.describeSoftware(h), describeFiles(h), p.describeService(h), describeCheck(h))...)
		}
	}
	for _, name := range p.leaving {
		section(p.report.label(name), "remove it from the ensemble, and stop its server; its data is kept")
	}
	for _, h := range p.leftOut {
		section(p.report.label(h.Name), "error: "+h.err.Error())
	}
	if p.noQuorum != nil && slices.ContainsFunc(p.hosts, func(h *host) bool { return h.running }) {
		section("While the ensemble has no quorum or cannot be queried, no member that serves clients is restarted or removed:",
			p.noQuorum.Error())
	}
}

// warnings names the hosts that are not what the operator may expect.
func (p *plan) warnings() (list []string) {
	for _, name := range p.dir.LockedOut {
		list = append(list, fmt.Sprintf("%s is revoked, so it is no member: run troupe cert renew %[1]s, or troupe init --replace or --remove",
			name))
	}
	for _, h := range p.hosts {
		if p.software.packagePath != "" && p.software.binaryPath == "" && h.keepsCustomBuild() {
			list = append(list, fmt.Sprintf("%s continues to run %s (Troupe %s) instead of the package's binary: pass --binary or --remove-binary",
				h.Name, h.program, release(h.version)))
		}
	}
	return list
}

func (p *plan) describeSoftware(h *host) (list []string) {
	if h.software.installPackage {
		list = append(list, "install the package "+filepath.Base(p.software.packagePath))
	}
	if h.software.installBinary {
		list = append(list, "install the binary "+filepath.Base(p.software.binaryPath))
	}
	if h.software.removeBinary {
		list = append(list, "remove the custom binary")
	}
	if h.changesProgram() && h.version != "" {
		list = append(list, fmt.Sprintf("  release: %s -> %s", release(h.version), release(h.nextVersion)))
	}
	return list
}

func describeFiles(h *host) (list []string) {
	var added []string
	for _, name := range differing(h.installed, h.wanted) {
		switch {
		case !h.installed.has(name):
			added = append(added, name)
		case !h.wanted.has(name):
			list = append(list, "remove "+name)
		case h.record == nil:
			list = append(list, "replace "+name+", which troupe apply has not installed")
			list = append(list, describeChange(h, name)...)
		default:
			list = append(list, "replace "+name)
			list = append(list, describeChange(h, name)...)
		}
	}
	if len(added) > 0 {
		list = append(list, "install "+strings.Join(added, ", "))
	}
	return list
}

func describeChange(h *host, name string) (list []string) {
	if name != provision.ConfigFile {
		old := describeCertificates(h.installed[name])
		next := describeCertificates(h.wanted[name])
		if old != next && old != "" && next != "" {
			return []string{"  " + old + " -> " + next}
		}
		return nil
	}
	for _, c := range settingsIn(h.installed).ChangesTo(settingsIn(h.wanted)) {
		list = append(list, fmt.Sprintf("  %s: %s -> %s", c.Key, cmp.Or(c.Old, "(not set)"), cmp.Or(c.New, "(not set)")))
	}
	if len(list) == 0 {
		return []string{"  only comments or the layout differ"}
	}
	return list
}

// describeCertificates summarizes a keystore or truststore. It returns "" for any other file.
func describeCertificates(file []byte) string {
	store, err := keystore.Parse(file, "")
	switch {
	case err != nil || len(store.Trusted) == 0:
		return ""
	case len(store.Keys) > 0:
		return "valid until " + store.Trusted[0].NotAfter.Local().Format(time.DateTime)
	}
	revoked := 0
	for _, der := range store.CRLs {
		if list, err := x509.ParseRevocationList(der); err == nil {
			revoked += len(list.RevokedCertificateEntries)
		}
	}
	return fmt.Sprintf("%s, %d revoked", text.Plural(len(store.Trusted), "CA"), revoked)
}

func (p *plan) describeService(h *host) (list []string) {
	if !h.enabled && h.running {
		list = append(list, "enable the service")
	}
	switch {
	case !h.running:
		return append(list, "start")
	case p.mustJoin(h):
		return append(list, "restart, so that it joins the ensemble")
	case p.mustStopVoting(h):
		return append(list, "remove it from the voters, and restart it as an observer")
	case !h.needsRestart():
		return list
	case p.report.votes(h.Name) && p.votersDuringRestarts() < 3:
		if p.force || len(p.report.Members) == 1 {
			return append(list, "restart; writes stop meanwhile")
		}
		return append(list, "restart only with --force, because writes stop meanwhile")
	case h.marked:
		return append(list, "restart, because an earlier run has not seen it work with its files")
	case h.outdated:
		return append(list, "restart, because it has started with other files")
	}
	return append(list, "restart")
}

// votersDuringRestarts returns the number of voters once hosts have been added, and before healthy ones leave.
func (p *plan) votersDuringRestarts() (n int) {
	for _, h := range p.dir.Hosts {
		if !h.Observer || p.report.votes(h.Name) {
			n++
		}
	}
	for _, name := range p.leaving {
		if p.report.votes(name) && p.report.inSync(name) {
			n++
		}
	}
	return n
}

// describeCheck returns the warnings and errors of troupe serve --check.
func describeCheck(h *host) []string {
	if h.checkOutput == "" {
		return nil
	}
	return []string{h.checkOutput}
}
