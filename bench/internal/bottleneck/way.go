//go:build unix

package bottleneck

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// LatencyReport is the latency breakdown of a run. Times are in microseconds.
type LatencyReport struct {
	Result  *load.Result `json:"result"`
	Median  Write        `json:"median"`  // the sampled write closest to the median latency
	Slowest []Write      `json:"slowest"` // slowest first
	Servers []Server     `json:"servers"`
}

// Write holds the timings of one write, as measured by the generator and by the servers.
type Write struct {
	Zxid      string   `json:"zxid"`
	LatencyUS int64    `json:"latency_us"`
	RestUS    int64    `json:"rest_us"` // time outside the client's server: network and generator
	Servers   []Stages `json:"servers"`
}

// Stages holds one server's stage timings for a write.
type Stages struct {
	Admin   string           `json:"admin"` // the server's admin address
	Own     bool             `json:"own"`   // the client was connected to this server
	TotalUS int64            `json:"total_us"`
	PartsUS map[string]int64 `json:"parts_us"`
}

// own returns the timings from the server that replied to the client. It returns nil if that server was not queried or has already
// discarded the timings.
func (w *Write) own() *Stages {
	if i := slices.IndexFunc(w.Servers, func(s Stages) bool { return s.Own }); i >= 0 {
		return &w.Servers[i]
	}
	return nil
}

// Server holds the work that one server's actors did during the run.
type Server struct {
	Admin   string  `json:"admin"`
	Leader  bool    `json:"leader"`
	Writes  int64   `json:"writes"`             // writes applied during the run
	FsyncUS float64 `json:"fsync_us_per_write"` // time that the log spent waiting for fsyncs
	Actors  []Actor `json:"actors"`             // busiest first
	First   Loop    `json:"full_first"`
}

// Actor holds the busy time of one kind of actor. Time spent waiting for an fsync is excluded.
type Actor struct {
	Name       string  `json:"actor"`
	Loop       string  `json:"loop"`
	USPerWrite float64 `json:"us_per_write"`
	loops      int     // number of loops that share this work
}

// Loop describes the actor loop with the most busy time per write, and its busiest actor. PerSecond is only the inverse of that time,
// which falls as batches grow, so it is not a limit. [load.Result.Bottlenecks] has the diagnosis.
type Loop struct {
	Actor      string  `json:"actor"`
	Name       string  `json:"loop"`
	USPerWrite float64 `json:"us_per_write"`
	PerSecond  float64 `json:"writes_per_second"`
}

// MeasureLatency runs the write load that cfg specifies while polling the admin ports. It returns an error only if no report could be
// produced. It replaces cfg.Observe.
func MeasureLatency(ctx context.Context, cfg load.Config, ports []*adminport.Port) (*LatencyReport, error) {
	s := &sampler{ports: ports}
	before := make([]actorStats, len(ports))
	for i, port := range ports { // check that each server provides timings before writing anything
		var err error
		if before[i], err = getActorStats(ctx, port); err != nil {
			return nil, err
		}
	}
	sampling, stop := context.WithCancel(ctx)
	defer stop()
	var wait sync.WaitGroup
	watcher := &Watcher{Ports: ports}
	cfg.Observe = watcher.Observe(ctx)
	begin := func() {
		for i, port := range ports {
			if t, err := getActorStats(ctx, port); err == nil {
				before[i] = t
			}
		}
		wait.Go(func() { s.run(sampling) })
	}
	result, err := load.Run(ctx, cfg, scenario.WriteHeard(begin, s.record))
	stop()
	wait.Wait()
	if err != nil {
		return nil, err
	}
	watcher.Conclude(result, false)
	r := &LatencyReport{Result: result, Slowest: s.slowest}
	median := s.median(result.Of(wire.OpSet).P50US)
	if median == nil {
		if s.failed != nil {
			result.Conclude(fmt.Errorf("fetch the latency by stage: %w", s.failed), result.Interrupted)
		} else if result.Err() == nil {
			return nil, fmt.Errorf("%v did not handle any of the writes: --admin must include the admin port of the server in --servers", ports)
		}
		return r, nil // the result has the failures
	}
	r.Median = *median
	for i, port := range ports {
		after, err := getActorStats(context.WithoutCancel(ctx), port)
		if err != nil {
			result.Warnings = append(result.Warnings, fmt.Sprintf("the report omits a server whose final query failed: %v", err))
			continue
		}
		server := between(before[i], after)
		server.Admin, server.Leader = port.String(), isLeader(context.WithoutCancel(ctx), port)
		r.Servers = append(r.Servers, server)
	}
	return r, nil
}
