package console

import (
	"cmp"
	"net"
	"os"

	"github.com/troupekeeper/troupe/messages"
)

// Me describes the ensemble and the current user to a page.
type Me struct {
	Ensemble string            `json:"ensemble"` // the ensemble's name, or else this server's client address
	Color    string            `json:"color"`    // a color name or #rrggbb
	Version  string            `json:"version"`
	Server   messages.ServerID `json:"server"` // 0 for a standalone server
	Write    bool              `json:"write"`  // the configuration allows writing through the console
	// Users lists the user's ACL identities, such as "digest:ann".
	Users []string `json:"users"`
	// LoginSchemes lists the authentication schemes of which the user must use one to see nodes. It is empty if no login is needed.
	LoginSchemes []string `json:"login_schemes,omitempty"`
	NoQuorum     bool     `json:"no_quorum,omitempty"` // this server has had no leader for longer than an election takes
}

func (s *Service) me(r *Request) (any, error) {
	c := s.env.Config.Console
	me := Me{Ensemble: c.Name, Color: c.Color, Write: c.Write}
	me.Version, me.Server, me.Users = s.env.Build.Version, s.env.Members.Self(), r.users()
	me.LoginSchemes = s.missingSchemes(r.Caller)
	me.NoQuorum = s.withoutLeader() >= electionGrace
	if me.Ensemble == "" {
		hostname, _ := os.Hostname() // empty on failure
		me.Ensemble = defaultName(s.env.ClientAddress(), cmp.Or(hostname, "localhost"))
	}
	return me, nil
}

// defaultName returns the name of an ensemble without console.name: the client address, with the host name in place of a wildcard.
func defaultName(clientAddress, hostname string) string {
	host, port, err := net.SplitHostPort(clientAddress)
	switch {
	case err != nil:
		return hostname
	case host == "" || net.ParseIP(host).IsUnspecified():
		return net.JoinHostPort(hostname, port)
	}
	return clientAddress
}
