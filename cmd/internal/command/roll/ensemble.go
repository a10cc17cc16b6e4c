package roll

import (
	"context"
	"errors"
	"net"
	"net/url"
	"strconv"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/probes"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// ensemble sends requests through any member that responds. That member is eventually restarted too, so consecutive requests may go to
// different members.
type ensemble struct{ operate.Ensemble }

func (e *ensemble) plan(ctx context.Context) (*probes.Plan, error) {
	plan := &probes.Plan{}
	if err := e.Call(ctx, func(p *adminport.Port) error { return p.Get(ctx, "/restart", nil, plan) }); err != nil {
		return nil, err
	}
	if len(plan.Members) == 0 {
		return nil, errors.New("the server lists no members")
	}
	for i, m := range plan.Members {
		plan.Members[i].Client = clientAddress(m)
	}
	return plan, nil
}

// clientAddress returns an address at which a client can reach a member. A member reports the address that it listens on, which is
// usually 0.0.0.0.
func clientAddress(m probes.Planned) string {
	host, port, err := net.SplitHostPort(m.Client)
	if err != nil || m.Host == "" || host != "" && !net.ParseIP(host).IsUnspecified() {
		return m.Client
	}
	return net.JoinHostPort(m.Host, port)
}

func (e *ensemble) restart(ctx context.Context, id messages.ServerID, force bool) error {
	query := url.Values{"member": {strconv.Itoa(int(id))}, "force": {strconv.FormatBool(force)}}
	return e.Call(ctx, func(p *adminport.Port) error { return p.Post(ctx, "/restart", query, nil) })
}

func (e *ensemble) moveLeader(ctx context.Context, to messages.ServerID) error {
	query := url.Values{"to": {strconv.Itoa(int(to))}}
	return e.Call(ctx, func(p *adminport.Port) error { return p.Post(ctx, "/move-leader", query, nil) })
}

func (e *ensemble) stages(ctx context.Context, id messages.ServerID) []status.Stage {
	var report status.Report
	_ = e.Call(ctx, func(p *adminport.Port) error { return p.Get(ctx, "/status", nil, &report) }) // a failure leaves the report empty
	for _, m := range report.Members {
		if m.ID == id && m.Facts != nil {
			return m.Facts.Stages
		}
	}
	return nil
}
