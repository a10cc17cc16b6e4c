package recovery

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/recovery/recoverystep"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// orderTimeout is how long the server with the newest data may take to execute the order.
const orderTimeout = 30 * time.Second

var (
	// GetReport reports what remains of the ensemble.
	GetReport = adminport.Endpoint[Consent, Report]{Pattern: "GET /recovery"}
	// Recover performs the recovery.
	Recover = adminport.Endpoint[Consent, Report]{Pattern: "POST /recovery"}
)

// Consent is the request of both routes.
type Consent struct {
	Agreed       string `param:"agreed"`      // for Recover, the fingerprint of the report from GetReport
	AcceptedLoss string `param:"accept_loss"` // a Report.Loss
}

var errStandalone = feature.Failf(http.StatusConflict, "this server is standalone: there is no majority to lose")

// New creates a server's Service. On a standalone server it only refuses requests.
func New(env *feature.Env) *Service {
	if env.Board == nil {
		return &Service{env: env}
	}
	system := env.Runtime.System
	o := Options{
		Members: env.Members, Board: env.Board, TxnTime: env.Store.TxnTime, Now: env.Runtime.Clock.WallMs,
		Peer:  func(m cluster.Recover) { system.Root.Send(system.NewLocalPID(cluster.PeerName()), m) },
		Fence: func(m cluster.Fence) { system.Root.Send(system.NewLocalPID(cluster.PeerName()), m) },
		Store: env.Store, Configured: env.Config.Ensemble.Membership, Log: env.Log("recover"),
	}
	if _, port, err := net.SplitHostPort(env.ClientAddress()); err == nil {
		o.ClientPort, _ = strconv.Atoi(port)
	}
	if c := env.Config.Admin; c.Enabled && c.Port != 0 {
		direct := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
		o.Admin = AdminPorts{HTTP: direct, Scheme: env.Config.AdminTLS.Scheme(), Port: strconv.Itoa(c.Port)}
	}
	s := newService(o)
	s.env = env
	return s
}

// Start adds the routes and, on a member, starts the task that runs Watch.
func (s *Service) Start() feature.Parts {
	p := feature.Parts{Routes: []feature.Route{
		s.env.Handle(GetReport, feature.Rule{Need: access.Viewer}, s.reportRoute),
		s.env.Handle(Recover, feature.Rule{Need: access.Admin}, s.recoverRoute),
	}}
	if s.env.Board != nil {
		p.Stop = feature.StartTask(s.env.Runtime, feature.TaskOptions{Name: "recovery-watch", Interval: WatchInterval, Run: s.Watch}).Stop
	}
	return p
}

func (s *Service) reportRoute(c *feature.Call, q Consent) (Report, error) {
	if s.env.Board == nil {
		return Report{}, errStandalone
	}
	return s.report(c.Context(), q.AcceptedLoss), nil
}

func (s *Service) recoverRoute(c *feature.Call, q Consent) (Report, error) {
	if s.env.Board == nil {
		return Report{}, errStandalone
	}
	ctx, cancel := context.WithTimeout(c.Context(), orderTimeout)
	defer cancel()
	report, err := s.run(ctx, recoverystep.Request{Agreed: q.Agreed, AcceptedLoss: q.AcceptedLoss})
	c.Audit("recover", err != nil)
	switch {
	case errors.Is(err, ErrChanged), errors.Is(err, ErrImpossible):
		return report, feature.Fail(http.StatusConflict, err)
	case err != nil: // the code of another member's error does not apply to this request
		return report, feature.Failf(http.StatusBadGateway, "%s", err.Error())
	}
	return report, nil
}
