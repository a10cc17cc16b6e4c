package memory

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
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
	own     Limit
	env     *feature.Env
	clients *stage.ClientMemory // nil if there is no limit
	lowest  atomic.Pointer[Limit]

	// Only the task uses the following fields.
	voters    map[messages.ServerID]int64 // last reported limits; an unreachable voter keeps its entry
	situation string                      // the state of the ensemble at the last query
	age       int                         // rounds since the last query
	level     zerolog.Level               // of the last message about the size
}

// Lowest returns the limit that applies to this server.
func (m *Monitor) Lowest() Limit { return *m.lowest.Load() }

// LowestBytes returns the size of that limit.
func (m *Monitor) LowestBytes() int64 { return m.Lowest().Bytes }

// refresh queries the other members if a query is due.
func (m *Monitor) refresh(ctx context.Context, log *zerolog.Logger) {
	s := m.env.Board.Status()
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
	m.update(s.Members, members.AskAll[int64](ctx, m.env.Members, callLimit, nil))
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
