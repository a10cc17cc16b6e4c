package probes

import (
	"context"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	// conditionTimeout is how long the members that have just replied to a heartbeat may take to report their condition.
	conditionTimeout = processTimeout
	// stuckTimeout is how long a member waits for its own pipeline during that call.
	stuckTimeout = time.Second
)

// condition is the response to conditionCall.
type condition struct {
	feature.Condition
	Stuck bool `json:"stuck"` // a stage of its pipeline does not process messages
}

func (p *Prober) condition() condition {
	v := p.env.View()
	stuck := v != nil && Failed(p.stageChecks(v, stuckTimeout))
	return condition{p.env.Condition(), stuck}
}

// conditions queries the servers for which ask is true. It returns the conditions of those that respond, and the servers that are stuck.
func (p *Prober) conditions(ctx context.Context, ask map[messages.ServerID]bool,
) (found map[messages.ServerID]feature.Condition, stuck map[messages.ServerID]bool) {
	ctx, cancel := context.WithTimeout(ctx, conditionTimeout)
	defer cancel()
	found = map[messages.ServerID]feature.Condition{}
	stuck = map[messages.ServerID]bool{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for id, wanted := range ask {
		if !wanted {
			continue
		}
		all.Go(func() {
			c, err := members.Ask[condition](ctx, p.env.Members, id, conditionCall, nil)
			if err == nil {
				mu.Lock()
				defer mu.Unlock()
				found[id], stuck[id] = c.Condition, c.Stuck
			}
		})
	}
	all.Wait()
	return found, stuck
}
