package admin

import (
	"context"
	"os"

	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/console"
	"github.com/troupekeeper/troupe/server/feature/monitor"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/feature/takeover"
	"github.com/troupekeeper/troupe/server/feature/trace"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// ownFeatures lists the features that Start provides to every caller. They start in this order and stop in reverse order. New features
// belong in server/features.go.
var ownFeatures = []func(*Server) (feature.Parts, error){
	(*Server).startPeriods,
	(*Server).startBackupMetrics,
	(*Server).startTakeover,
	func(a *Server) (feature.Parts, error) { return monitor.StartSymptoms(a.env) },
	(*Server).startStatus,
	(*Server).closePortsAtStop, // waits for requests that use the features above, after those below have closed their endless streams
	(*Server).startConsole,
	(*Server).startFeed,
	func(a *Server) (feature.Parts, error) { return trace.Start(a.env) },
	(*Server).openPorts,
}

func (a *Server) startPeriods() (feature.Parts, error) {
	return feature.Parts{Stop: beginPeriods(a.env.Runtime.Metrics)}, nil
}

func (a *Server) startTakeover() (feature.Parts, error) {
	var t *takeover.Service // nil on a standalone server, where the routes report a conflict
	if o, ok := takeover.OptionsOf(a.env); ok {
		t = takeover.Start(o)
	}
	return feature.Parts{Stop: t.Close, Routes: []feature.Route{
		{Pattern: "GET /takeover", Need: access.Viewer, Handler: t.Look(a.writeJSON)},
		{Pattern: "POST /takeover", Need: access.Admin, Handler: t.Act(a.writeJSON, a.auditAs("takeover")),
			Parameters: []string{takeover.ParameterStep, takeover.ParameterZxid}},
	}}, nil
}

func (a *Server) startStatus() (feature.Parts, error) {
	a.status = status.Start(a.env, a.metricsText)
	a.env.ExpectedVoters, a.env.StageDifferences = a.status.ExpectedVoters, a.status.StageDifferences
	return feature.Parts{Stop: a.status.Close}, nil
}

// closePortsAtStop gives in-flight responses a short time to finish and then closes all ports, including those that are opened later.
func (a *Server) closePortsAtStop() (feature.Parts, error) {
	return feature.Parts{Stop: func() {
		ctx, cancel := context.WithTimeout(context.Background(), adminStopTimeout)
		defer cancel()
		for _, p := range a.ports {
			if p.http.Shutdown(ctx) != nil {
				_ = p.http.Close()
			}
			<-p.done
		}
	}}, nil
}

func (a *Server) startConsole() (p feature.Parts, _ error) {
	c := a.env.Config
	if !c.Console.Enabled {
		return p, nil
	}
	service := console.Start(a.env, a.status)
	p.Stop = service.Close
	machine, _ := os.Hostname() // IP addresses still work without a host name
	for _, r := range service.Routes() {
		route := feature.Route{
			Pattern: r.Pattern, Need: r.Need, Always: r.Guarded, SameOrigin: !r.Open, Handler: r.Handler, Parameters: r.Parameters,
		}
		if r.Open {
			route.RuleFor = staticRule
		} else if !c.AdminAccess.Required {
			route.Handler = onlySafeNames(c.Admin, machine, r.Handler)
		}
		p.Routes = append(p.Routes, route)
	}
	return p, nil
}

func (a *Server) startFeed() (feature.Parts, error) {
	if a.feed == nil {
		return feature.Parts{}, nil
	}
	ctx, cancel := context.WithCancel(context.Background())
	route := feature.Route{Pattern: "/feed", Need: access.Admin, Data: true, Handler: feedHandler(ctx, a.feed)}
	return feature.Parts{Stop: cancel, Routes: []feature.Route{route}}, nil
}

// openPorts serves the routes of all features that have started.
func (a *Server) openPorts() (_ feature.Parts, err error) {
	a.served = a.handler(a.routes())
	if a.env.Config.Admin.Enabled {
		err = a.openMain()
	}
	if err == nil && a.env.Config.Metrics.Enabled {
		err = a.openMetrics()
	}
	return feature.Parts{Findings: func() []feature.Finding { return a.unopened }}, err
}
