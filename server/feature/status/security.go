package status

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/members"
)

// callSecurity is the name of the call that returns a member's securityResponse. It answers only verified members.
const callSecurity = "status-security"

// The codes of findings about security.
const (
	openToNetwork   = "open_to_network"
	securityDiffers = "security_differs"
	reloadFailed    = "reload_failed"
	fileNotInUse    = "file_not_in_use"
	rootOpen        = "root_open"
)

const securityHelp = "troupe help security"

// Security is a server's security posture.
type Security struct {
	Open          []string          `json:"open"`           // the protections that its ports lack although other machines can reach them
	Settings      map[string]string `json:"settings"`       // the security settings that all members should share
	FailedReloads []string          `json:"failed_reloads"` // one error for each file that has changed and cannot be loaded
	NotInUse      []string          `json:"not_in_use"`     // files that have changed and are loaded only at startup
	RootOpen      bool              `json:"root_open"`      // the ACL of / lets every client change it; false while the server is not serving

	secrets map[string]string // see config.Posture.Secrets
	shared  map[string]string // see config.Config.SharedSettings
}

// rootShouldBeClosed reports whether / is open although the configuration requests a closed one.
func (s *Security) rootShouldBeClosed() bool {
	return s.RootOpen && s.Settings["sasl.rootUsers"] != "unset"
}

type securityResponse struct {
	Security *Security         `json:"security"`
	Secrets  map[string]string `json:"secrets"`
	Shared   map[string]string `json:"shared"`
}

// readSecurity returns this server's posture. It blocks while a disk hangs.
func (c *Collector) readSecurity() *Security {
	p := c.env.Config.Posture()
	if c.env.View() != nil { // a member that is not serving is expected to be out of date
		p.Secrets["the stored users"] = c.env.Auth.StoredUsers().Refresh().Fingerprint()
	}
	for use, sum := range c.from.Certificates.Truststores() {
		p.Secrets["the CAs and CRLs in the truststore for "+use] = sum
	}
	s := &Security{Open: p.Open, Settings: p.Settings, FailedReloads: []string{}, NotInUse: []string{}, secrets: p.Secrets}
	ensemble, _ := c.env.Ensemble()
	if view := c.env.View(); view != nil && !ensemble.FollowsZooKeeper() { // until the takeover, the root is ZooKeeper's
		view.Tree.Read(func(t *tree.Tree) { s.RootOpen = policy.OpenRoot(t) })
	}
	if p.LoginError != nil {
		s.FailedReloads = append(s.FailedReloads, "the JAAS file: "+config.HideSecrets(p.LoginError.Error()))
	}
	for _, f := range c.from.Certificates.Stale() {
		if f.Err != nil {
			s.FailedReloads = append(s.FailedReloads, "the certificates for "+f.Use+": "+f.Err.Error())
		} else {
			s.NotInUse = append(s.NotInUse, f.File)
		}
	}
	return s
}

// warnOpen logs what is open to the network.
func (c *Collector) warnOpen() {
	if open := c.env.Config.Posture().Open; len(open) > 0 {
		c.env.Runtime.Log.Warn().Str("component", "security").
			Msgf("this server is open to the network: %s; see %s", strings.Join(open, ", "), securityHelp)
	}
}

func (c *Collector) serveSecurity(ctx context.Context, r *members.Request, answer io.Writer) error {
	var response securityResponse
	if s := c.posture.start(c.readSecurity)(); s != nil && r.FromMember(ctx) {
		response = securityResponse{s, s.secrets, c.shared}
	}
	return json.NewEncoder(answer).Encode(response)
}

// addSecurity requests the posture of the members that have responded. It stays unknown if the call fails.
func (c *Collector) addSecurity(ctx context.Context, answers []Answer) {
	ctx, cancel := context.WithTimeout(ctx, 2*followUpTimeout) // the call includes a dial-back
	defer cancel()
	var all sync.WaitGroup
	for _, answer := range answers {
		if answer.Facts == nil {
			continue
		}
		all.Go(func() {
			r, err := members.Ask[securityResponse](ctx, c.env.Members, answer.ID, callSecurity, nil)
			if err == nil && r.Security != nil {
				r.Security.secrets = r.Secrets
				r.Security.shared = r.Shared
				answer.Facts.Security = r.Security
			}
		})
	}
	all.Wait()
}

// security adds the findings about the posture of the members that report one.
func (a *assessment) security() {
	var known, compared []*Member
	for i := range a.Members {
		m := &a.Members[i]
		if m.Facts == nil || m.Facts.Security == nil {
			continue
		}
		if known = append(known, m); m.Role != "" && !a.outsider(m.ID) {
			compared = append(compared, m)
		}
		for _, text := range m.Facts.Security.FailedReloads {
			a.find(reloadFailed, Degraded, m.ID, "%s uses the previous contents and may not work after a restart, because it "+
				"failed to reload %s", m.name(), text)
		}
		for _, file := range m.Facts.Security.NotInUse {
			a.find(fileNotInUse, Note, m.ID, "%s has changed, but is not in use yet on %s, where client.certReload is off: restart the server",
				file, m.name())
		}
	}
	a.compareSecurity(compared)
	a.compareSettings(compared)
	if slices.ContainsFunc(known, func(m *Member) bool { return m.Facts.Security.rootShouldBeClosed() }) {
		a.find(rootOpen, Note, 0, "every client can change /, because sasl.rootUsers applies only to a new database: close /, "+
			"/zookeeper and /zookeeper/quota with troupe cli setAcl")
	}
	texts, groups := groupBy(known, func(m *Member) string { return strings.Join(m.Facts.Security.Open, ", ") })
	for i, group := range groups {
		subject := servers(group) + " are"
		if len(group) == 1 {
			subject = group[0].name() + " is"
		}
		a.find(openToNetwork, Note, 0, "%s open to the network: %s", subject, texts[i])
	}
}

// compareSecurity reports settings that differ. Only a member that admits clients whom the others reject makes the ensemble degraded.
func (a *assessment) compareSecurity(all []*Member) {
	keys := map[string]string{}
	for _, m := range all {
		maps.Copy(keys, m.Facts.Security.Settings)
		maps.Copy(keys, m.Facts.Security.secrets)
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		values, groups := groupBy(all, func(m *Member) string { return m.Facts.Security.Settings[key] })
		if len(groups) == 0 {
			_, groups = groupBy(all, func(m *Member) string { return m.Facts.Security.secrets[key] })
			values = append([]string{"one value"}, slices.Repeat([]string{"another"}, len(groups))...)
		}
		if len(groups) < 2 {
			continue
		}
		severity := Note
		if slices.Contains([]string{"sessionRequireClientSASLAuth", "enforce.auth.enabled", "skipACL"}, key) {
			severity = Degraded
		}
		a.find(securityDiffers, severity, 0, "the members differ in %s (%s): use the same security settings on all members",
			key, describeGroups(values, groups))
	}
}
