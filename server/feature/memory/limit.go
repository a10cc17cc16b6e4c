package memory

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

// WarningPercent is the share of the limit from which the tree's size is logged and reported.
const WarningPercent = 80

const (
	callLimit   = "memory-limit" // the call that returns a member's own limit
	callTimeout = 2 * time.Second
	// The other voters are queried when the leader or its followers change, and otherwise every refreshRounds rounds.
	roundInterval = time.Second
	refreshRounds = 10
	logInterval   = 10 * time.Minute
)

// Limit is a memory limit for the tree.
type Limit struct {
	Bytes  int64             // 0 means no limit
	Member messages.ServerID // the server that has the limit; 0 if standalone
}

// Monitor tracks the lowest limit of this server and the voters of its ensemble, and logs when the tree approaches it. Every member tracks
// the limit, so a new leader knows it from its first write. A Monitor is safe for concurrent use.
type Monitor struct {
	own    Limit
	calls  *members.Calls
	board  *cluster.StatusBoard
	lowest atomic.Pointer[Limit]
	task   *feature.Task

	// Only the task uses the following fields.
	voters    map[messages.ServerID]int64 // last reported limits; an unreachable voter keeps its entry
	situation string                      // the state of the ensemble at the last query
	age       int                         // rounds since the last query
	level     zerolog.Level               // of the last message about the size
}

// NewMonitor returns the monitor of a server whose own limit is the given number of bytes. board is nil on a standalone server.
func NewMonitor(bytes int64, calls *members.Calls, board *cluster.StatusBoard) *Monitor {
	m := &Monitor{own: Limit{bytes, calls.Self()}, calls: calls, board: board, level: zerolog.InfoLevel}
	m.lowest.Store(&m.own)
	calls.Handle(callLimit, func(_ context.Context, _ *members.Request, response io.Writer) error {
		return json.NewEncoder(response).Encode(bytes)
	})
	return m
}

// Lowest returns the limit that applies to this server.
func (m *Monitor) Lowest() Limit { return *m.lowest.Load() }

// Start monitors until Stop. size returns the tree's size in bytes, or 0 while the server has no tree. The findings about clients are
// logged too.
func (m *Monitor) Start(rt *engine.Runtime, size func() int64, clients func() []feature.Finding) {
	log := rt.Log.With().Str("component", "memory").Logger()
	limiter := engine.NewLimitedLogger(log, 1, logInterval, func() time.Time { return time.UnixMicro(rt.Clock.MonoUs()) })
	m.task = feature.StartTask(rt, feature.TaskOptions{Name: "memory-monitor", Interval: roundInterval, Run: func(ctx context.Context) {
		if m.board != nil {
			m.refresh(ctx, &log)
		}
		m.report(limiter, size())
		for _, f := range clients() {
			limiter.Event(zerolog.WarnLevel, f.Code).Msg(f.Text)
		}
	}})
}

// Stop stops the monitoring. It may be called without Start.
func (m *Monitor) Stop() { m.task.Stop() }

// refresh queries the other members if a query is due.
func (m *Monitor) refresh(ctx context.Context, log *zerolog.Logger) {
	s := m.board.Status()
	situation := fmt.Sprint(s.Leader, s.Epoch, s.Phase, s.Members.Version)
	for _, l := range s.Learners {
		situation += fmt.Sprint(" ", l.ID, l.Synced)
	}
	if m.age++; s.Leader == 0 || situation == m.situation && m.age < refreshRounds {
		return
	}
	m.situation, m.age = situation, 0
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	before := m.Lowest()
	m.update(s.Members, members.AskAll[int64](ctx, m.calls, callLimit, nil))
	if now := m.Lowest(); now != before {
		log.Info().Int64("limit_bytes", now.Bytes).Uint8("server", uint8(now.Member)).Msg("using the lowest memory limit of the voters")
	}
}

// update records the members' responses. A member that does not respond keeps its last limit.
func (m *Monitor) update(membership messages.Membership, responses []members.Answer[int64]) {
	lowest, voters := m.own, map[messages.ServerID]int64{}
	for _, r := range responses {
		if member, ok := membership.Member(r.ID); !ok || member.Role != messages.Participant {
			continue
		}
		if r.Err != nil {
			r.Value = m.voters[r.ID]
		}
		voters[r.ID] = r.Value
		if r.Value > 0 && (lowest.Bytes == 0 || r.Value < lowest.Bytes) {
			lowest = Limit{r.Value, r.ID}
		}
	}
	m.voters = voters
	m.lowest.Store(&lowest)
}

// report logs the tree's size while it is near or above the limit, and once when it has fallen again.
func (m *Monitor) report(log *engine.LimitedLogger, size int64) {
	limit := m.Lowest()
	level, event, text := zerolog.InfoLevel, "memory_ok", "the tree is well below its memory limit again"
	switch {
	case size == 0:
		return
	case limit.Bytes > 0 && size >= limit.Bytes:
		level, event = zerolog.ErrorLevel, "memory_full"
		text = "the tree has reached its memory limit; writes that grow it are rejected until nodes are deleted or maxTreeMemory is raised"
	case limit.Bytes > 0 && size >= limit.Bytes/100*WarningPercent:
		level, event, text = zerolog.WarnLevel, "memory_low", "the tree is approaching its memory limit; delete nodes or raise maxTreeMemory"
	case m.level == zerolog.InfoLevel:
		return
	}
	m.level = level
	log.Event(level, event).Int64("tree_bytes", size).Int64("limit_bytes", limit.Bytes).Msg(text)
}
