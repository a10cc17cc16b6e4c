//go:build unix

package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/bottleneck"
	"github.com/troupekeeper/troupe/bench/internal/summary"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// discoveryTimeout limits the search for the servers that give a diagnosis.
const discoveryTimeout = 8 * time.Second

// watch makes the runs of f.cfg collect the evidence for their conclusions. A failure only leaves them without the servers' diagnoses.
func (f *flags) watch(ctx context.Context) *bottleneck.Watcher {
	w := &bottleneck.Watcher{
		Delay: bottleneck.MinRun, Duration: f.cfg.Duration,
		Missing: "Compare the traffic with the speed of the link, and check the servers' CPU and disk usage.",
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
	ports, err := f.adminPorts(ctx, operator, f.goal != "")
	w.Disconnect = operator.CloseIdleConnections
	w.Unreached = max(0, len(slices.Compact(slices.Sorted(slices.Values(f.cfg.Servers))))-len(ports))
	if err == nil && f.goal == "" {
		w.MaxConnections = maxConnections(ctx, ports[0], len(f.cfg.Servers))
	}
	if f.goal != "" && f.cfg.Warmup >= bottleneck.MinRun { // the steps of a search have their bottlenecks, however short they are
		w.Delay = 0
	}
	if adminport.Denied(err) {
		w.Missing = bottleneck.NeedsRole
	}
	w.Ports = ports
	return w
}

// maxConnections returns the value for [bottleneck.Watcher.MaxConnections], assuming that all servers have the same limits.
func maxConnections(ctx context.Context, port *adminport.Port, servers int) (lowest int) {
	var settings map[string]any
	_ = port.Get(ctx, "/commands/system_properties", nil, &settings) // a server that fails here cannot be polled either
	for _, key := range []string{"maxClientCnxns", "maxCnxns"} {
		if limit, _ := strconv.Atoi(fmt.Sprint(settings[key])); limit > 0 {
			total := (limit-1)*servers + 1
			lowest = min(cmp.Or(lowest, total), total)
		}
	}
	return lowest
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
