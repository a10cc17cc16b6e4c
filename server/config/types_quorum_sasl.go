package config

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/troupekeeper/troupe/actors/security/login"
	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/actors/security/sasl/gssapi"
	"github.com/troupekeeper/troupe/cluster/link"
)

// QuorumSASL configures SASL authentication between the servers of an ensemble.
type QuorumSASL struct {
	Enabled         bool   // connecting servers may authenticate
	ServerRequired  bool   // connecting servers must authenticate
	LearnerRequired bool   // this server authenticates on outgoing connections
	ServerSection   string // JAAS section for verifying connecting servers
	LearnerSection  string // JAAS section with this server's credentials
	Principal       string // Kerberos service principal of the other servers; _HOST is replaced by the host
	Users           string // comma-separated user names; replaces ServerSection
	Passwords       string // passwords of Users, in the same order
	User            string // this server's user name; replaces LearnerSection
	Password        string // password of User
}

// QuorumLogin creates the SASL mechanisms for authentication between servers. It returns nil if quorum SASL is disabled. The hosts
// function returns the host names of all members, and the changed callback is passed to login.Options. An error names the key and the
// problem in the JAAS configuration.
func (c *Config) QuorumLogin(hosts func() []string, changed func(error)) (*link.SASL, error) {
	q := &c.QuorumSASL
	if !q.Enabled {
		return nil, nil
	}
	server, err := c.quorumServer(changed)
	if err != nil {
		return nil, err
	}
	s := &link.SASL{Server: server, Required: q.ServerRequired, Admit: c.quorumAdmit(server, hosts)}
	if q.LearnerRequired {
		s.Client, err = c.quorumLearner(changed)
	}
	return s, err
}

func (c *Config) quorumServer(changed func(error)) (sasl.Mechanism, error) {
	q := &c.QuorumSASL
	if q.Users != "" {
		users, err := pairUsers(q.Users, q.Passwords)
		if err != nil {
			return nil, c.Wrong("quorum.auth.server.users", err.Error())
		}
		return digestmd5.NewServer(digestmd5.Quorum, users), nil
	}
	m, err := login.Server(c.quorumOptions(q.ServerSection, changed))
	if err != nil {
		return nil, c.Unusable("java.security.auth.login.config", err)
	}
	return m, nil
}

func (c *Config) quorumLearner(changed func(error)) (sasl.Mechanism, error) {
	q := &c.QuorumSASL
	if q.User != "" {
		return digestmd5.NewClient(digestmd5.Quorum, q.User, q.Password), nil
	}
	m, err := login.Client(c.quorumOptions(q.LearnerSection, changed))
	if err != nil {
		return nil, c.Unusable("java.security.auth.login.config", err)
	}
	return m, nil
}

func (c *Config) quorumOptions(section string, changed func(error)) login.Options {
	o := c.loginOptions(section)
	o.Changed = changed
	o.Service, o.Kerberos.Servers, o.Kerberos.ExactHost = digestmd5.Quorum, c.QuorumSASL.Principal, !c.Kerberos.CanonicalDNS
	return o
}

// quorumAdmit returns the check for authenticated members. It applies admitPrincipal from the time that the mechanism is Kerberos, which a
// reload of the JAAS file can cause. It keeps doing so after a switch back, because Kerberos exchanges may still be in progress.
func (c *Config) quorumAdmit(server sasl.Mechanism, hosts func() []string) func(user string) error {
	var kerberos atomic.Bool
	kerberos.Store(server.Name() == gssapi.Name)
	return func(user string) error {
		if server.Name() == gssapi.Name {
			kerberos.Store(true)
		}
		if !kerberos.Load() {
			return nil
		}
		return c.admitPrincipal(user, hosts())
	}
}

// admitPrincipal accepts only principals of the form service/host@REALM whose host belongs to a member. The realm alone is not enough,
// because ordinary users also have principals in it.
func (c *Config) admitPrincipal(principal string, hosts []string) error {
	name, _, _ := strings.Cut(principal, "@")
	_, host, _ := strings.Cut(name, "/")
	if host == "" || !c.isMemberHost(host, hosts) {
		return fmt.Errorf("%w: the host of principal %s is not a member of the ensemble", sasl.ErrRefused, principal)
	}
	return nil
}

// isMemberHost reports whether host is one of the members' hosts or, with kerberos.canonicalizeHostNames, the canonical name of one. It
// looks up all members concurrently, even after a match, so that their names are known if this server must dial them without DNS.
func (c *Config) isMemberHost(host string, members []string) bool {
	found := slices.ContainsFunc(members, func(member string) bool { return strings.EqualFold(host, member) })
	if !c.Kerberos.CanonicalDNS {
		return found
	}
	canonical := make(chan string, len(members))
	for _, member := range members {
		go func() { canonical <- gssapi.CanonicalHost(member) }()
	}
	for i := 0; i < len(members) && !found; i++ {
		found = strings.EqualFold(host, <-canonical)
	}
	return found
}

// validateQuorumSASL checks that the settings let the servers connect to each other. An inconsistent setting is an error, but it is
// reduced to a warning if authentication is not required or if certificates already keep other hosts out.
func (l *loader) validateQuorumSASL() {
	q := &l.cfg.QuorumSASL
	key, text := q.findConflict(l.cfg.SASL.LoginFile != "")
	switch {
	case key == "":
	case quorumRequiresCerts(l.cfg), !q.ServerRequired && !q.LearnerRequired:
		l.warnIf(key, func(string) string { return "has no effect: " + text })
		*q = QuorumSASL{}
	default:
		l.fail(key, text)
	}
}

// findConflict returns the key that cannot be satisfied and the reason, or empty strings if the settings are consistent.
func (q *QuorumSASL) findConflict(hasFile bool) (key, text string) {
	const enable, server, learner = "quorum.auth.enableSasl", "quorum.auth.serverRequireSasl", "quorum.auth.learnerRequireSasl"
	switch {
	case !q.Enabled && q.ServerRequired:
		return server, "requires " + enable + "=true"
	case !q.Enabled && q.LearnerRequired:
		return learner, "requires " + enable + "=true"
	case q.ServerRequired && !q.LearnerRequired:
		return server, "requires " + learner + "=true: otherwise this server could not connect to the other members"
	case q.Enabled && !hasFile && (q.Users == "" || q.LearnerRequired && q.User == ""):
		return enable, loginRemedy
	}
	return "", ""
}
