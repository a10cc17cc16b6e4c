package status

import (
	"context"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/server/members"
)

const (
	// callStopping is the name of the call that makes a member copy the caller's records immediately.
	callStopping = "course-stopping"
	// announceTimeout is how long an unresponsive member can delay a shutdown.
	announceTimeout = 500 * time.Millisecond
	// stopNearUs covers the leadership transfer before a shutdown, and the interval at which members check for events.
	stopNearUs = 3_000_000
	// stopTakesUs is how long after its announcement a member may still be connected.
	stopTakesUs = 15_000_000
)

// announceStop records the shutdown and has the other members copy that record, so that they do not report a failure.
func (c *Collector) announceStop() {
	if c.recorder.copyTask == nil {
		return
	}
	s, _ := c.env.Ensemble()
	if _, member := s.Members.Member(c.env.Members.Self()); !member || s.Excluded != nil || s.FollowsZooKeeper() {
		return
	}
	c.record(record{Event: &event{Kind: eventStop, Subject: c.env.Members.Self(), Text: serverName(c.env.Members.Self()) + " shut down"}})
	ctx, cancel := context.WithTimeout(context.Background(), announceTimeout)
	defer cancel()
	var all sync.WaitGroup
	for _, id := range c.env.Members.IDs() {
		if contact, _ := c.env.Board.Contact(id); contact.Up {
			// If no member receives the record, the shutdown is shown as lost contact.
			all.Go(func() { _, _ = members.Ask[struct{}](ctx, c.env.Members, id, callStopping, nil) })
		}
	}
	all.Wait()
}

func (c *Collector) serveStopping(ctx context.Context, r *members.Request, answer io.Writer) error {
	c.copyFrom(ctx, r.From)
	_, err := io.WriteString(answer, "{}")
	return err
}

// plannedLoss reports whether a loss is the result of an orderly shutdown: either the member that was lost has shut down, or a leader has
// shut down and was replaced immediately. events holds all records of events.
func plannedLoss(loss record, events []record) bool {
	between := func(fromUs, toUs int64, matches func(record) bool) bool {
		return slices.ContainsFunc(events, func(r record) bool { return r.Us >= fromUs && r.Us <= toUs && matches(r) })
	}
	return between(loss.Us-stopTakesUs, loss.Us+stopNearUs, func(stop record) bool {
		if stop.Event.Kind != eventStop {
			return false
		}
		if stop.Member == loss.Event.Subject { // unless it has been running again for a while
			return !between(stop.Us, loss.Us-stopNearUs, func(r record) bool { return r.Member == stop.Member && r.Event.Kind == eventStart })
		}
		return loss.Member == loss.Event.Subject && loss.Us <= stop.Us+stopNearUs &&
			between(loss.Us-stopNearUs, loss.Us+stopNearUs, func(r record) bool { return r.Event.Kind == eventElection })
	})
}
