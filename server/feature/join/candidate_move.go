package join

import (
	"context"
	"fmt"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// ListenForMove replaces Listen on a member that has moved to a new address. Call it before Locate.
func (c *Candidate) ListenForMove(m *Move) {
	if c.Clock == nil {
		c.Clock = engine.RealClock()
	}
	c.move, c.Line = m, m.Line
	handleLook(c.Calls, newGate(c.Token, c.Log), func(by Presence) Presence {
		c.decide(func(_ *Bootstrap, now int64) { m.asked(by, now) })
		return c.presence()
	})
}

// Locate waits until a member that has moved may start. It returns the other members that have moved. If a leader has already changed
// this member's address, committed is the resulting membership. Otherwise its version is 0.
func (c *Candidate) Locate(ctx context.Context) (moved []messages.Member, committed messages.Membership, err error) {
	for {
		round := c.runRound(ctx)
		var d moveDecision
		c.decide(func(_ *Bootstrap, now int64) { d = c.move.step(round, now) })
		switch {
		case ctx.Err() != nil: // the round is incomplete
			return nil, committed, fmt.Errorf("%s: %w", c.Waits(), ctx.Err())
		case d.start:
			return d.moved, committed, nil
		case d.enter != "":
			// The data directory gets a new id, so to the leader this server is a replacement without data.
			line := c.Line
			line.Role = messages.Observer
			r := Request{Process: c.Process, ID: line.ID, Line: line.String(), Standing: Empty, Voter: !c.Observer}
			_, m, err := c.enter(ctx, r, d.enter, at(round, d.enter).Challenge)
			if err == nil {
				return d.moved, m, nil
			}
			d.waits = "the leader cannot change the address yet: " + err.Error()
		}
		c.decide(func(*Bootstrap, int64) { c.waits = d.waits })
		c.waitLog.Say(&c.Log, engine.MonoMs(c.Clock), fmt.Sprintf("waiting to move to %s (join.address): %s", c.Line.Addresses[0], d.waits))
		c.pause(ctx)
	}
}
