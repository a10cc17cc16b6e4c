package certwatch

import (
	"context"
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
		if err := env.Certificates.Check(); err != nil {
			text := "other members may reject it after the next election or restart, because " + err.Error()
			found = []feature.Finding{{Code: "certificate_rejected", Degraded: true, Text: text, Next: "troupe help tls"}}
			if len(*findings.Load()) == 0 {
				env.Runtime.Log.Warn().Str("component", "peer").Err(err).Msg("other members may reject new connections of this member")
			}
		}
		findings.Store(&found)
	}
	task := periodic.Start(env.Runtime, periodic.Options{Name: "certificates", Interval: interval, Immediately: true, Run: check})
	return feature.Parts{Stop: task.Stop, Findings: func() []feature.Finding { return *findings.Load() }}, nil
}
