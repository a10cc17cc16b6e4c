package recovery

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature/recovery"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// survey queries the addresses from this machine. conf holds the credentials for election ports. If conf is nil, election ports that
// require credentials refuse the connection, and only client and admin ports respond.
func survey(ctx context.Context, conf *config.Config, access adminport.Options, addresses []recovery.Address) ([]recovery.State, error) {
	network, err := memberNetwork(conf, addresses)
	if err != nil {
		return nil, fmt.Errorf("recover: failed to load the credentials for connections to members: %w", err)
	}
	calls, stop := members.NewCaller(network)
	defer stop()
	states := recovery.Survey(ctx, calls, adminPorts(conf, access), addresses)
	return states, ctx.Err() // after Ctrl-C every member appears to be lost
}

func memberNetwork(conf *config.Config, addresses []recovery.Address) (link.Network, error) {
	if conf == nil {
		return link.NewTCP(link.DefaultTCPOptions()), nil
	}
	hosts := func() (all []string) {
		for _, a := range addresses {
			if host, _, err := net.SplitHostPort(a.Election); err == nil {
				all = append(all, host)
			}
		}
		return all
	}
	links := conf.QuorumTLS
	var err error
	if links.SASL, err = conf.QuorumLogin(hosts, func(error) {}); err != nil {
		return nil, err
	}
	return links.Network(hosts)
}

// adminPorts assumes that all members use the same admin port. It takes the port from the configuration or, failing that, from --admin,
// and otherwise uses the default port.
func adminPorts(conf *config.Config, access adminport.Options) recovery.AdminPorts {
	p := recovery.AdminPorts{HTTP: access.HTTP, Scheme: "http", Port: adminport.DefaultPort}
	if conf != nil {
		p.Scheme, p.Port = conf.AdminTLS.Scheme(), strconv.Itoa(conf.Admin.Port)
		return p
	}
	named := access.Admin
	if !strings.Contains(named, "://") {
		named = "http://" + named
	}
	if u, err := url.Parse(named); err == nil {
		p.Scheme, p.Port = u.Scheme, cmp.Or(u.Port(), p.Port)
	}
	return p
}
