package trace

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	// roundTimeout is how long a round waits for a member. A later response still counts, but the next rounds do not wait for it.
	roundTimeout = 2 * time.Second
	// retryInterval is the time between calls to a member that cannot be traced.
	retryInterval = time.Second
	// windowSlack is added to the age of the requests whose steps a member looks up.
	windowSlack = 50 * time.Millisecond
)

// collector runs one trace on all members, in rounds.
type collector struct {
	calls   *members.Calls
	args    arguments
	wallMs  func() int64
	sources map[messages.ServerID]*source
	waiting []awaited // the records whose steps the next round looks up
	overdue []record  // the unanswered requests that the next round locates
	events  []Event   // of the current round
	refusal error     // of this member itself
}

// awaited is a record without its steps.
type awaited struct {
	record
	after time.Time // its request was read after this time
}

// round polls the members, and returns the events that are complete.
func (c *collector) round(ctx context.Context) []Event {
	records, began := c.waiting, time.Now()
	c.waiting, c.events = nil, nil
	overdue := c.overdue
	c.overdue = nil
	for _, id := range c.calls.IDs() {
		if c.sources[id] == nil {
			c.sources[id] = &source{id: id, results: make(chan result, 1)}
		}
	}
	var polled []*source
	for _, id := range slices.Sorted(maps.Keys(c.sources)) {
		s := c.sources[id]
		select {
		case r := <-s.results:
			c.take(s, r)
		default:
		}
		if !s.busy && !began.Before(s.retryAt) {
			p := pollFor(s, records, began)
			for i := range overdue {
				p.Waiting = append(p.Waiting, overdue[i].Key)
			}
			s.start(ctx, c.calls, c.args, p)
			polled = append(polled, s)
		}
	}
	harvests := c.await(ctx, polled)
	for i := range records {
		c.events = append(c.events, c.withSteps(&records[i], i, harvests, began))
	}
	c.locate(overdue, harvests)
	slices.SortStableFunc(c.events, func(a, b Event) int { return cmp.Compare(a.Time+a.DurationUs/1000, b.Time+b.DurationUs/1000) })
	return c.events
}

func pollFor(s *source, records []awaited, now time.Time) (p poll) {
	for _, r := range records {
		k := r.Key
		if r.Event.Member != s.id {
			k = key{Ticket: k.Ticket, Zxid: k.Zxid}
		}
		p.Keys = append(p.Keys, k)
		p.WindowUs = max(p.WindowUs, (now.Sub(r.after) + 2*s.took + windowSlack).Microseconds())
	}
	return p
}

// await returns the harvests of the members that respond in time.
func (c *collector) await(ctx context.Context, polled []*source) map[messages.ServerID]harvest {
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()
	harvests := map[messages.ServerID]harvest{}
	for _, s := range polled {
		var r result
		select {
		case r = <-s.results:
		case <-ctx.Done():
			if len(s.results) == 0 {
				c.miss(s, ctx.Err())
				continue
			}
			r = <-s.results
		}
		if c.take(s, r) {
			harvests[s.id] = r.harvest
		}
	}
	return harvests
}

// take handles the result of a poll, apart from its steps. It reports whether the poll has succeeded.
func (c *collector) take(s *source, r result) bool {
	previous := s.polledAt
	s.busy, s.took, s.polledAt = false, r.took, r.began
	if r.err != nil {
		if s.id == c.calls.Self() {
			c.refusal = r.err
		}
		s.retryAt = time.Now().Add(retryInterval)
		c.miss(s, r.err)
		if !slices.Contains(c.calls.IDs(), s.id) {
			delete(c.sources, s.id)
		}
		return false
	}
	if s.missing {
		s.missing = false
		c.notify(Resumed, s.id, 0, fmt.Sprintf("%s is traced again", text.Server(s.id)))
	}
	if r.Dropped > 0 {
		text := fmt.Sprintf("%s dropped %s from the trace: use a narrower filter", text.Server(s.id), text.Plural(r.Dropped, "request"))
		c.notify(Dropped, s.id, r.Dropped, text)
	}
	c.overdue = append(c.overdue, r.Waiting...)
	for _, rec := range r.Records {
		if c.args.Actors {
			after := cmp.Or(previous, r.began).Add(-time.Duration(rec.Event.DurationUs) * time.Microsecond)
			c.waiting = append(c.waiting, awaited{rec, after})
		} else {
			c.events = append(c.events, rec.Event)
		}
	}
	return true
}

func (c *collector) miss(s *source, err error) {
	if !s.missing {
		s.missing = true
		c.notify(Missing, s.id, 0, fmt.Sprintf("%s cannot be traced: %s", text.Server(s.id), members.Problem(err, roundTimeout)))
	}
}

func (c *collector) notify(kind Type, id messages.ServerID, count int, text string) {
	c.events = append(c.events, Event{Type: kind, Time: c.wallMs(), Member: id, Count: count, Text: text})
}

// withSteps returns the event of the ith record of a round that began at a time.
func (c *collector) withSteps(r *awaited, i int, harvests map[messages.ServerID]harvest, began time.Time) Event {
	e, steps := r.Event, byMember{}
	var gaps []string
	if e.Result == connectionLoss && r.Key.Ticket != 0 {
		gaps = append(gaps, "without a reply, the steps after prep are unknown, and a write may still take effect")
	}
	for _, id := range slices.Sorted(maps.Keys(c.sources)) {
		h := harvests[id]
		switch {
		case id != e.Member && r.Key.Ticket == 0 && r.Key.Zxid == 0:
			continue
		case i >= len(h.Steps):
			gaps = append(gaps, fmt.Sprintf("the steps of %s are missing", text.Server(id)))
			continue
		case h.KeptUs != 0 && h.KeptUs < began.Sub(r.after).Microseconds():
			gaps = append(gaps, fmt.Sprintf("%s may have overwritten the first steps", text.Server(id)))
		case awaitsFsync(h.Steps[i]):
			gaps = append(gaps, fmt.Sprintf("%s had not finished its fsync when the steps were read", text.Server(id)))
		}
		steps[id] = h.Steps[i]
	}
	e.Steps, e.Text = waterfall(e.Member, r.Key, steps), strings.Join(gaps, "; ")
	return e
}

// awaitsFsync reports whether a voter has received a proposal, but has not made it durable.
func awaitsFsync(steps []step) bool {
	proposed := func(s step) bool { return s.Message == "Propose" || s.Message == "Proposals" }
	return slices.ContainsFunc(steps, proposed) && !slices.ContainsFunc(steps, func(s step) bool { return s.Message == "fsync" })
}
