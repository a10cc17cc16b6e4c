package roll

import (
	"context"
	"errors"
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/probes"
	"github.com/troupekeeper/troupe/server/connect/adminport"
)

// ensemble is asked through any member that answers. That member restarts, too, so the next question may go to another one.
type ensemble struct {
	flags *operate.Flags
	cmd   *cobra.Command
	port  *adminport.Port // that has answered last; nil: none
	http  *adminport.Options
}

// ask puts a question to a member's HTTP port.
func (e *ensemble) ask(ctx context.Context, question func(p *adminport.Port) error) error {
	if e.http == nil { // who asks for a password asks once
		o, err := e.flags.HTTP(e.cmd)
		if err != nil {
			return err
		}
		e.http = &o
	}
	if e.port == nil {
		p, err := adminport.Find(ctx, *e.http)
		if err != nil {
			return err
		}
		e.port = p
	}
	err := question(e.port)
	if err != nil {
		e.port = nil
	}
	return err
}

func (e *ensemble) plan(ctx context.Context) (*probes.Plan, error) {
	plan := &probes.Plan{}
	if err := e.ask(ctx, func(p *adminport.Port) error { return p.Get(ctx, "/restart", nil, plan) }); err != nil {
		return nil, err
	}
	if len(plan.Members) == 0 {
		return nil, errors.New("the server lists no members")
	}
	for i, m := range plan.Members {
		if m.UptimeMs == 0 && m.StartedMs != 0 { // the previous release, whose clock is assumed to agree with this one
			plan.Members[i].UptimeMs = time.Since(time.UnixMilli(m.StartedMs)).Milliseconds()
		}
	}
	return plan, nil
}

func (e *ensemble) restart(ctx context.Context, id messages.ServerID, force bool) error {
	query := url.Values{"member": {strconv.Itoa(int(id))}, "force": {strconv.FormatBool(force)}}
	return e.ask(ctx, func(p *adminport.Port) error { return p.Post(ctx, "/restart", query, nil) })
}

func (e *ensemble) moveLeader(ctx context.Context) error {
	return e.ask(ctx, func(p *adminport.Port) error { return p.Post(ctx, "/move-leader", nil, nil) })
}
