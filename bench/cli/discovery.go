//go:build unix

package cli

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// leaderTimeout limits each attempt of an ordinary run to identify or reach the leader, because silent members delay both.
const leaderTimeout = time.Second

// discovery finds the ports of the servers under test and of their leader.
type discovery struct {
	// thorough is set for the runs whose results consist of the servers' reports. The others wait only briefly for the leader, and
	// contact it only if the server that names it was reached at its own address. Behind a tunnel or NAT, the leader's address may belong
	// to an unrelated server, which would receive the credentials.
	thorough bool
	options  adminport.Options

	ports  []*adminport.Port
	seen   map[messages.ServerID]bool
	failed error
}

// membership is the part of a status report that identifies the servers.
type membership struct {
	Asked, Leader messages.ServerID
	Members       []struct {
		ID            messages.ServerID
		ClientAddress string `json:"client_address"`
	}
}

// address returns a member's client address, or "" if it is unknown.
func (r membership) address(id messages.ServerID) string {
	for _, m := range r.Members {
		if m.ID == id {
			return m.ClientAddress
		}
	}
	return ""
}

// memberPorts returns one port for each of the servers that responds, and for their leader if its client address is reachable.
func (d *discovery) memberPorts(ctx context.Context, servers []string) ([]*adminport.Port, error) {
	d.seen = map[messages.ServerID]bool{}
	loopback, leaderTried := strings.NewReplacer("localhost:", "127.0.0.1:"), false
	for _, server := range servers {
		r := d.add(ctx, server)
		direct := loopback.Replace(server) == loopback.Replace(r.address(r.Asked))
		if leader := r.address(r.Leader); leader != "" && (direct || d.thorough) && !d.seen[r.Leader] && !leaderTried {
			limited, cancel := d.limit(ctx)
			d.add(limited, leader)
			cancel()
			leaderTried = true
		}
	}
	if len(d.ports) == 0 {
		return nil, d.failed
	}
	return d.ports, nil
}

// add adds the port of a server, unless that member has one. It returns the server's report, which is empty after a failure.
func (d *discovery) add(ctx context.Context, server string) (r membership) {
	find := adminport.FindClientPort
	if d.thorough {
		find = adminport.Find
	}
	d.options.Servers = server
	port, err := find(ctx, d.options)
	if err != nil {
		d.failed = errors.Join(d.failed, err)
		return r
	}
	limited, cancel := d.limit(ctx)
	defer cancel()
	switch err := port.Get(limited, "/status", nil, &r); {
	case err == nil && !d.seen[r.Asked]:
		d.seen[r.Asked] = true
		d.ports = append(d.ports, port)
	case err != nil && limited.Err() != nil && ctx.Err() == nil: // The report waits for other members, but the diagnosis does not.
		d.ports = append(d.ports, port)
	default:
		d.failed = errors.Join(d.failed, err)
	}
	return r
}

func (d *discovery) limit(ctx context.Context) (context.Context, context.CancelFunc) {
	if d.thorough {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, leaderTimeout)
}
