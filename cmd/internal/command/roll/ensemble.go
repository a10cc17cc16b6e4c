package roll

import (
	"context"
	"errors"
	"net"
	"strconv"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/probes"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// ensemble sends requests through any member that responds. That member is eventually restarted too, so consecutive requests may go to
// different members.
type ensemble struct{ *operate.Ensemble }

func (e *ensemble) plan(ctx context.Context) (*probes.Plan, error) {
	plan, err := e.Send(ctx, probes.GetPlan, adminport.None{})
	if err != nil {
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
	_, err := e.Send(ctx, probes.RestartMember, probes.RestartRequest{Member: strconv.Itoa(int(id)), Force: force})
	return err
}

func (e *ensemble) moveLeader(ctx context.Context, to messages.ServerID) error {
	_, err := e.Send(ctx, probes.TransferLeadership, probes.TransferRequest{To: &to})
	return err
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
