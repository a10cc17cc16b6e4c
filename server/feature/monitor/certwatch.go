package monitor

import (
	"context"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/feature"
)

// interval is how long a revoked certificate may keep its connections after the file has been replaced.
const interval = 2 * time.Second

const maxRevocationsBytes = 64 << 20

// StartCertificates starts the feature. It does nothing if no port uses TLS.
func StartCertificates(env *feature.Env, certificates *tlsconfig.Uses) feature.Parts {
	c := env.Config
	if !c.UsesClientTLS() && c.QuorumTLS.KeyStore == "" && c.MetricsTLS.KeyStore == "" {
		return feature.Parts{}
	}
	var findings atomic.Pointer[[]feature.Finding]
	findings.Store(new([]feature.Finding))
	check := func(context.Context) {
		var found []feature.Finding
		for _, p := range certificates.Check() {
			found = append(found, feature.Finding{Code: p.Code, Degraded: p.Serious, Text: p.Text})
			known := slices.ContainsFunc(*findings.Load(), func(f feature.Finding) bool { return f.Code == p.Code && f.Degraded })
			if p.Serious && !known {
				env.Runtime.Log.Warn().Str("component", "peer").Msg("this member has a problem: " + p.Text)
			}
		}
		findings.Store(&found)
	}
	prefix := filepath.Join(c.Data.Dir, "revocations.") // a file in the troupe directory would count as evidence of use
	read := func(use string) ([]byte, error) { return disk.ReadSmallFile(env.FS, prefix+use, maxRevocationsBytes) }
	write := func(use string, text []byte) error { return disk.WriteFileAtomic(env.FS, prefix+use, text) }
	failing := false
	remember := func(context.Context) {
		err := certificates.RememberRevocations(read, write)
		if err != nil && !failing {
			env.Runtime.Log.Warn().Str("component", "peer").Err(err).Msg("failed to remember revocations; a dropped one may not be reported")
		}
		failing = err != nil
	}
	remember(context.Background())
	// The tasks are separate, so that a stalled data disk cannot delay a revocation.
	saver := feature.StartTask(env.Runtime, feature.TaskOptions{Name: "revocations", Interval: interval, Run: remember})
	task := feature.StartTask(env.Runtime, feature.TaskOptions{Name: "certificates", Interval: interval, Immediately: true, Run: check})
	stop := func() {
		task.Stop()
		saver.Stop()
	}
	return feature.Parts{Stop: stop, Findings: func() []feature.Finding { return *findings.Load() }}
}
