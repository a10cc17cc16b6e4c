package prefer

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/members"
)

// A member can be a good follower and still a bad leader: it may be cut off from another voter, or its disk may be about to fill up. The
// leader cannot see that, so it asks a preferred member before the transfer. A firewall that blocks only one direction, or only the quorum
// port, goes unnoticed, as it does in the status.
const (
	callFitness = "leader.fitness"
	// verdictLifetime is how long a response is used.
	verdictLifetime = 30 * time.Second
	// minFreeBytes leaves space for a few log files.
	minFreeBytes = 256 << 20
)

// Fitness is a member's response.
type Fitness struct {
	Unlinked  []int `json:"unlinked,omitempty"` // the voters to which it has no election link
	FreeBytes int64 `json:"free_bytes"`         // on the disk of its log
}

// obstacle returns why the member should not lead the given servers, or "" if it may.
func (f Fitness) obstacle(serving []messages.ServerID) string {
	for _, id := range serving {
		if slices.Contains(f.Unlinked, int(id)) {
			return fmt.Sprintf("it has no election link to server %d", id)
		}
	}
	if f.FreeBytes < minFreeBytes {
		return "the disk of its log has less than " + text.FormatSize(minFreeBytes) + " left"
	}
	return ""
}

// Successors holds a leader's verdicts on the preferred members. It is safe for concurrent use.
type Successors struct {
	calls    *members.Calls
	rt       *engine.Runtime
	serving  func() []messages.ServerID
	mu       sync.Mutex
	verdicts map[messages.ServerID]verdict
}

type verdict struct {
	pending  bool
	untilUs  int64
	obstacle string
}

// NewSuccessors registers the handler that reports this server's own fitness. The function serving returns the learners that are in sync
// while this server leads.
func NewSuccessors(calls *members.Calls, rt *engine.Runtime, own func() (Fitness, error), serving func() []messages.ServerID) *Successors {
	members.HandleJSON(calls, callFitness, func(context.Context, struct{}) (Fitness, error) { return own() })
	return &Successors{calls: calls, rt: rt, serving: serving, verdicts: map[messages.ServerID]verdict{}}
}

// CanLead reports whether a member has recently shown that it can lead. If there is no recent response, CanLead requests one in the
// background and returns false.
func (s *Successors) CanLead(id messages.ServerID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	v := s.verdicts[id]
	if s.rt.Clock.MonoUs() < v.untilUs {
		return v.obstacle == ""
	}
	if !v.pending {
		s.verdicts[id] = verdict{pending: true}
		go s.ask(id, v.obstacle)
	}
	return false
}

func (s *Successors) ask(id messages.ServerID, previous string) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	fitness, err := members.Ask[Fitness](ctx, s.calls, id, callFitness, nil)
	obstacle := "it has not reported its links and disk space"
	if err == nil {
		obstacle = fitness.obstacle(s.serving())
	}
	if obstacle != "" && obstacle != previous {
		s.rt.Log.Warn().Str("component", "leader").Uint8("successor", uint8(id)).Err(err).
			Msg("the transfer to a preferred member is postponed, because " + obstacle)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.verdicts[id] = verdict{untilUs: s.rt.Clock.MonoUs() + verdictLifetime.Microseconds(), obstacle: obstacle}
}
