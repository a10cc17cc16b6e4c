package apply

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/cmd/internal/command/provision"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

const (
	// probeTimeout is how long a host that ssh has just reached may take to accept or refuse a direct connection.
	probeTimeout = 2 * time.Second
	// requestTimeout allows for a tunnel through a distant jump host.
	requestTimeout = 15 * time.Second
)

// ensemble is the connection to the members.
type ensemble struct{ *operate.Ensemble }

// connectTo returns a connection through the given hosts. It reaches a port through ssh if the workstation cannot reach it directly, as
// behind a jump host.
func connectTo(ctx context.Context, cmd *cobra.Command, dir *provision.Directory, hosts []*host) (ensemble, error) {
	var servers []string
	routes := map[string]func() (net.Conn, error){}
	for _, h := range hosts {
		clientPorts := slices.Compact([]string{h.clientAddress(h.installed), h.clientAddress(h.wanted)})
		servers = append(servers, clientPorts...)
		for _, address := range blocked(ctx, h, append(clientPorts, h.adminAddress())) {
			_, port, _ := net.SplitHostPort(address)
			routes[address] = func() (net.Conn, error) {
				return openTunnel(h.Name, net.JoinHostPort(cmp.Or(h.Listen, "localhost"), port))
			}
		}
	}
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		if route := routes[address]; route != nil {
			return route()
		}
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	variables, err := dir.Login()
	if err != nil {
		return ensemble{}, err
	}
	flags := connect.Add(pflag.NewFlagSet("", pflag.ContinueOnError), nil)
	flags.Named = true // ignores the current context
	flags.Getenv = func(name string) string { return variables[name] }
	login, err := flags.Connection()
	if err != nil {
		return ensemble{}, err
	}
	client := connect.HTTPOptions{TLS: login.TLS, SASL: login.SASL, Dial: dial}.Client()
	options := &adminport.Options{Servers: strings.Join(servers, ","), HTTP: client, Timeout: requestTimeout}
	return ensemble{&operate.Ensemble{Command: cmd, Options: options}}, nil
}

func (h *host) clientAddress(f files) string {
	const key = "secureClientPort"
	return net.JoinHostPort(h.Name, cmp.Or(settingsIn(f)[key], settingsIn(h.wanted)[key], "2281"))
}

func (h *host) adminAddress() string {
	const key = "admin.serverPort"
	return net.JoinHostPort(h.Name, cmp.Or(settingsIn(h.installed)[key], settingsIn(h.wanted)[key], adminport.DefaultPort))
}

// blocked returns the addresses of a host that the workstation cannot reach. A running server has at least one open port, so if all are
// refused, a firewall does that.
func blocked(ctx context.Context, h *host, addresses []string) (list []string) {
	open := false
	for _, address := range addresses {
		conn, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(ctx, "tcp", address)
		if err == nil {
			open = true
			_ = conn.Close()
		} else if !errors.Is(err, syscall.ECONNREFUSED) {
			list = append(list, address)
		}
	}
	if h.running && !open {
		return addresses
	}
	return list
}

// status returns the state of the ensemble, or an error unless it has a quorum. The report is empty if no member has responded.
func (e ensemble) status(ctx context.Context) (r report, err error) {
	err = e.Call(ctx, func(p *adminport.Port) error {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		full, err := p.Call(ctx, status.GetReport, adminport.None{})
		if err != nil {
			return err
		}
		r = report{*full}
		switch { // after an error, the next request may reach a member that knows more
		case r.hasQuorum():
			return nil
		case len(r.Findings) > 0:
			return fmt.Errorf("%s\nnext: %s", r.Summary, r.Findings[0].Next)
		}
		return errors.New(r.Summary)
	})
	if none, ok := errors.AsType[*adminport.NotFoundError](err); ok { // its advice is about flags that this command lacks
		err = fmt.Errorf("no member responds:\n%w", none.Tried)
	}
	return r, err
}

// isIdle reports whether a host's server itself states that it serves no clients. Its readiness probe needs neither a login nor a quorum.
func (e ensemble) isIdle(ctx context.Context, h *host) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	p, err := adminport.Find(ctx, adminport.Options{Admin: "https://" + h.adminAddress(), HTTP: e.Options.HTTP})
	if err == nil {
		err = p.Get(ctx, "/readyz", nil, nil)
	}
	refusal, ok := errors.AsType[*adminport.Error](err)
	return ok && refusal.Status == http.StatusServiceUnavailable
}

// report answers questions about the hosts from a status report.
type report struct{ status.Report }

func (r report) hasQuorum() bool { return !r.Reduced && (r.Leader != 0 || r.followsZooKeeper()) }

func (r report) followsZooKeeper() bool {
	return r.Leader == 0 && slices.ContainsFunc(r.Members, func(m status.Member) bool {
		return m.Facts != nil && m.Facts.Following != nil && m.Facts.Following.Phase != zookeeper.PhaseTakenOver
	})
}

// hostOf returns the host of a member, or "" if the server is not a member.
func hostOf(m status.Member) string {
	if m.Role == "" {
		return ""
	}
	return m.Host()
}

// member returns the member on a host, or nil.
func (r report) member(name string) *status.Member {
	if i := slices.IndexFunc(r.Members, func(m status.Member) bool { return provision.SameHost(hostOf(m), name) }); i >= 0 {
		return &r.Members[i]
	}
	return nil
}

// label returns the name of a host with its server id, if it has one.
func (r report) label(name string) string {
	if m := r.member(name); m != nil {
		return fmt.Sprintf("%s (server %d)", name, m.ID)
	}
	return name
}

func (r report) votes(name string) bool {
	m := r.member(name)
	return m != nil && m.Role == messages.Participant.String()
}

func (r report) inSync(name string) bool {
	m := r.member(name)
	return m != nil && m.InSync && m.Facts != nil
}

// isNeeded reports whether writes stop during the restart of a host, even if all members are in sync. That is expected of the only member.
func (r report) isNeeded(name string) bool {
	return r.votes(name) && r.inSync(name) && r.Voters < 3 && len(r.Members) > 1
}

// finding returns the text of a finding about a host, or "".
func (r report) finding(name, code string) string {
	m := r.member(name)
	if i := slices.IndexFunc(r.Findings, func(f status.Finding) bool { return m != nil && f.Member == m.ID && f.Code == code }); i >= 0 {
		return r.Findings[i].Text
	}
	return ""
}

// checkMember returns an error unless a host is a member that is in sync and has its role.
func (r report) checkMember(h *host) error {
	switch {
	case r.member(h.Name) == nil:
		return fmt.Errorf("%s is not a member yet: its log shows what it waits for", h.Name)
	case !r.inSync(h.Name):
		return fmt.Errorf("%s is not in sync: %s", r.label(h.Name), r.Summary)
	case h.Observer && r.votes(h.Name):
		return fmt.Errorf("%s still votes", r.label(h.Name))
	case !h.Observer && !r.votes(h.Name):
		return fmt.Errorf("%s does not vote yet; a former observer needs peerType=participant", r.label(h.Name))
	}
	return nil
}

// checkCertificate returns an error if the member on a host uses another certificate than the wanted one.
func (r report) checkCertificate(h *host) error {
	m := r.member(h.Name)
	if m == nil || m.Facts == nil {
		return nil
	}
	wanted, _ := keystore.Parse(h.wanted[provision.MemberKeyStore], "") // a file in another format is not compared
	trust, _ := keystore.Parse(h.wanted[provision.MemberTrustFile], "")
	chain := slices.Concat(wanted.Trusted, trust.Trusted)
	for _, used := range m.Facts.Certificates {
		expiresThen := func(cert *x509.Certificate) bool { return cert.NotAfter.Equal(used.Ends) }
		if used.File == path.Join(provision.InstallDir, provision.MemberKeyStore) && len(wanted.Trusted) > 0 &&
			!slices.ContainsFunc(chain, expiresThen) {
			return fmt.Errorf("%s does not use its new certificate: %s", r.label(h.Name), cmp.Or(r.finding(h.Name, "reload_failed"), "see its log"))
		}
	}
	return nil
}
