package console

import (
	"net"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config"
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
}

func (s *Service) me(r *Request) (any, error) {
	me := configured(s.env.Config.Console)
	me.Version, me.Server, me.Users = s.env.Build.Version, s.env.Members.Self(), []string{}
	if me.Ensemble == "" {
		me.Ensemble = s.env.ClientAddress()
		if host, _, err := net.SplitHostPort(me.Ensemble); err != nil || host == "" {
			me.Ensemble = "Troupe"
		}
	}
	for _, id := range r.Caller.IDs {
		me.Users = append(me.Users, id.Scheme+":"+auth.UserName(id))
	}
	return me, nil
}

// configured returns the fields of Me that come from the configuration.
func configured(c config.Console) Me { return Me{Ensemble: c.Name, Color: c.Color, Write: c.Write} }
