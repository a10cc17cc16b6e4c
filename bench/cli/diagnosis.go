//go:build unix

package cli

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/bottleneck"
	"github.com/troupekeeper/troupe/bench/internal/summary"
	"github.com/troupekeeper/troupe/server/connect/adminport"
)

// discoveryTimeout limits the search for the servers that give a diagnosis.
const discoveryTimeout = 8 * time.Second

// watch makes the runs of f.cfg collect the evidence for their conclusions. A failure only leaves them without the servers' diagnoses.
func (f *flags) watch(ctx context.Context) *bottleneck.Watcher {
	w := &bottleneck.Watcher{
		Delay: bottleneck.MinRun, Missing: "Compare the traffic with the speed of the link, and check the servers' CPU and disk usage.",
	}
	f.cfg.Observe = w.Observe(ctx)
	if !strings.Contains(f.identifyServers(ctx), "Troupe") {
		return w
	}
	timeout := discoveryTimeout
	if !f.cfg.StartAt.IsZero() {
		timeout = min(timeout, time.Until(f.cfg.StartAt)/4)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	operator := f.httpClient()
	defer operator.CloseIdleConnections() // the load may need every connection that maxClientCnxns allows
	ports, err := f.adminPorts(ctx, operator)
	var settings struct {
		MaxClientCnxns int `json:"max_client_cnxns"`
	}
	if err == nil && ports[0].Get(ctx, "/commands/configuration", nil, &settings) == nil && settings.MaxClientCnxns > 0 {
		w.MaxConnections = (settings.MaxClientCnxns-1)*len(f.cfg.Servers) + 1
	}
	if e, ok := errors.AsType[*adminport.Error](err); ok && (e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden) {
		w.Missing = "Repeat the run as a user with the role viewer, which adds the servers' diagnosis."
	}
	w.Ports = ports
	return w
}

// concludedError is the failure of a run whose cause the conclusion has named.
type concludedError struct{ error }

func (e concludedError) Error() string { return summary.WithoutLimit(e.error.Error()) }
func (e concludedError) Unwrap() error { return e.error }

// concluded returns err, which may be nil, without a cause that could contradict the conclusion.
func concluded(err error) error {
	if err == nil {
		return nil
	}
	return concludedError{err}
}
