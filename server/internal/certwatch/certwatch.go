package certwatch

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/server/admin/command"
	"github.com/troupekeeper/troupe/server/internal/feature"
	"github.com/troupekeeper/troupe/server/internal/periodic"
)

// interval is how long a revoked certificate may keep its connections after the file has been replaced.
const interval = 2 * time.Second

// Start starts the feature. It does nothing if no port uses TLS.
func Start(env *command.Environment) (p feature.Parts, err error) {
	c := env.Config
	if !c.UsesClientTLS() && c.QuorumTLS.KeyStore == "" && c.MetricsTLS.KeyStore == "" {
		return p, nil
	}
	var findings atomic.Pointer[[]feature.Finding]
	findings.Store(new([]feature.Finding))
	check := func(context.Context) {
		var found []feature.Finding
		for _, p := range env.Certificates.Check() {
			found = append(found, feature.Finding{Code: p.Code, Degraded: p.Serious, Text: p.Text})
			known := slices.ContainsFunc(*findings.Load(), func(f feature.Finding) bool { return f.Code == p.Code && f.Degraded })
			if p.Serious && !known {
				env.Runtime.Log.Warn().Str("component", "peer").Msg("this member has a problem: " + p.Text)
			}
		}
		findings.Store(&found)
	}
	task := periodic.Start(env.Runtime, periodic.Options{Name: "certificates", Interval: interval, Immediately: true, Run: check})
	return feature.Parts{Stop: task.Stop, Findings: func() []feature.Finding { return *findings.Load() }}, nil
}
