package takeover

import (
	"context"
	"net/http"
	"time"

	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// actTimeout limits the wait for the ensemble to start serving writes. The step continues even if the caller disconnects.
const actTimeout = 30 * time.Second

var (
	// GetReport reports the members' progress.
	GetReport = adminport.Endpoint[adminport.None, *Report]{Pattern: "GET /takeover"}
	// RunStep performs a step.
	RunStep = adminport.Endpoint[StepRequest, *Report]{Pattern: "POST /takeover"}
)

// StepRequest is the request of RunStep.
type StepRequest struct {
	Step string `param:"step"`
	Zxid string `param:"zxid"` // ZooKeeper's last zxid; StepUndo ignores it
}

// The steps that the members perform.
const (
	StepEnded  = "ended"  // record ZooKeeper's last zxid
	StepUndo   = "undo"   // discard it, because ZooKeeper resumes
	StepFinish = "finish" // take over
)

var errStandalone = feature.Failf(http.StatusConflict, "this server is standalone: only ensemble members can follow ZooKeeper")

// Start starts the feature. takeOver makes this server stop following ZooKeeper.
func Start(env *feature.Env, takeOver func(zookeeper.TakeOver)) feature.Parts {
	var s *Service // nil on a standalone server
	if env.Board != nil {
		s = newService(optionsOf(env, takeOver))
	}
	return feature.Parts{Stop: s.Close, Routes: []feature.Route{
		env.Handle(GetReport, feature.Rule{Need: access.Viewer}, s.reportRoute),
		env.Handle(RunStep, feature.Rule{Need: access.Admin}, s.stepRoute),
	}}
}

func (s *Service) reportRoute(c *feature.Call, _ adminport.None) (*Report, error) {
	if s == nil {
		return nil, errStandalone
	}
	report := s.Report(c.Context())
	s.addStoredQuotas(c.Context(), report)
	return report, nil
}

func (s *Service) stepRoute(c *feature.Call, q StepRequest) (report *Report, err error) {
	if s == nil {
		return nil, errStandalone
	}
	var at Zxid
	if err := at.UnmarshalText([]byte(q.Zxid)); q.Step != StepUndo && (err != nil || at == 0) {
		return nil, feature.Failf(http.StatusBadRequest, "zxid must be ZooKeeper's last zxid, for example 0x100000005")
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.Context()), actTimeout)
	defer cancel()
	switch q.Step {
	case StepEnded:
		report, err = s.NoteEnd(ctx, at)
	case StepUndo:
		report, err = s.NoteEnd(ctx, 0)
	case StepFinish:
		report, err = s.TakeOver(ctx, at)
		c.Audit("takeover", err != nil)
	default:
		return nil, feature.Failf(http.StatusBadRequest, "step must be ended, undo or finish")
	}
	return report, feature.Fail(http.StatusConflict, err)
}
