package memory

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/persistence/headroom"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

// New derives the memory limits from the configuration, and sets them in the options of the stages.
func New(env *feature.Env, o *stage.Options) *Monitor {
	available := headroom.Available()
	limit := env.Config.Limits.TreeMemoryBytes(available)
	m := &Monitor{env: env, own: Limit{limit, env.Members.Self()}, level: zerolog.InfoLevel}
	m.lowest.Store(&m.own)
	members.HandleJSON(env.Members, callLimit, func(context.Context, struct{}) (int64, error) { return limit, nil })
	log := env.Log("memory")
	line, text := log.Info(), "memory limit of the tree"
	switch {
	case limit == 0:
		text = "the tree has no memory limit on this server"
	case available > 0 && limit > available:
		line, text = log.Warn(), "maxTreeMemory exceeds the available memory, so it does not protect this server"
	}
	line.Int64("limit_bytes", limit).Int64("available_bytes", available).Msg(text)
	o.Prep.MemoryLimit = m.LowestBytes
	scaleBuffers(o, available, env.Config.IsSet("maxUnreadBytes"))
	if bytes := env.Config.Limits.ClientMemoryBytes(available); bytes > 0 {
		o.ClientMemory = &stage.ClientMemory{Limit: bytes}
	}
	m.clients = o.ClientMemory
	return m
}

// Start starts the monitoring. It also logs the findings about clients.
func (m *Monitor) Start() feature.Parts {
	rt := m.env.Runtime
	ofClients := func() []feature.Finding {
		if m.env.View() == nil { // the clients of the last pipeline are gone
			return nil
		}
		return ClientFindings(m.clients, rt.Clock.MonoUs())
	}
	log := m.env.Log("memory")
	limiter := engine.NewLimitedLogger(log, 1, logInterval, func() time.Time { return time.UnixMicro(rt.Clock.MonoUs()) })
	task := feature.StartTask(rt, feature.TaskOptions{Name: "memory-monitor", Interval: roundInterval, Run: func(ctx context.Context) {
		if m.env.Board != nil {
			m.refresh(ctx, &log)
		}
		m.report(limiter, m.env.Tree().Memory)
		for _, f := range ofClients() {
			limiter.Event(zerolog.WarnLevel, f.Code).Msg(f.Text)
		}
	}})
	all := func() []feature.Finding { return append(ofClients(), ChangeFindings(headroom.System())...) }
	return feature.Parts{Stop: task.Stop, Findings: all, Metrics: ClientMetrics(m.clients)}
}

// scaleBuffers sizes the buffers for writes in flight and for unread output, unless the available memory is unknown. A follower that stops
// reading then costs an eighth of that memory, and so do replies that exceed their budget. The minimum leaves space on a follower's link
// for the parts of a snapshot.
func scaleBuffers(o *stage.Options, available int64, keepOutputBudget bool) {
	if available <= 0 {
		return
	}
	share := min(max(available/32, 8<<20), 64<<20)
	o.Prep.MaxUnapplied = int(share)
	if !keepOutputBudget {
		o.Conn.OutputBudget = share
	}
	// This limit also closes a single connection, which may use a budget that the operator has raised.
	o.Conn.OutputLimit = int(max(4*share, min(o.Conn.OutputBudget, 256<<20)))
}

// CommitLogBytes returns the memory for a leader's recent transactions: 2% of the available memory, so that a restore can still hold two
// trees. A follower that needs older transactions gets them from the log.
func CommitLogBytes() int64 { return headroom.Available() / 50 }
