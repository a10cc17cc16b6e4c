//go:build unix

package scenario

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Barrier has all sessions enter and leave a double barrier, over and over, as
// ZooKeeper's paper of 2010 measures it: who makes the barrier full creates the
// node that all wait for; who leaves deletes its own node and waits until those
// of all others are gone. Timed is each round, from the first to enter to the
// last to leave.
func Barrier() load.Scenario {
	s := recipe("barrier", "double barriers that all sessions enter and leave", func(p load.Part, parent string) load.Load {
		return &barrier{parent: parent, clients: make(map[*load.Session]*barrierClient), rounds: make(map[int]*barrierRound)}
	})
	s.Round = wire.OpBarrier
	return s
}

// Steps of a session, as tags of its requests.
const (
	barrierWatch  = iota // for the node that says the barrier is full
	barrierEnter         // the session's own node
	barrierCount         // who is there
	barrierReady         // the node that says so
	barrierLeave         // the session's own node
	barrierRemain        // who has not left
	barrierOther         // one of those, watched
	barrierTidy          // the node of a round that is over
)

type barrier struct {
	load.Quiet
	parent  string
	clients map[*load.Session]*barrierClient
	rounds  map[int]*barrierRound
	moved   time.Duration
}

type barrierClient struct {
	round   int
	inside  bool
	waitFor string // path of the node whose event it waits for
}

// barrierRound counts who did what, as the generator knows it.
type barrierRound struct {
	began                 time.Duration
	entering, leaving, at int
}

func (b *barrier) ready(round int) string { return fmt.Sprintf("%s/ready-%d", b.parent, round) }

func (b *barrier) own(s *load.Session, round int) string {
	return fmt.Sprintf("%s/p-%d-%d", b.parent, round, s.Index())
}

// Start joins the session to the first round. All are there before it begins.
func (b *barrier) Start(s *load.Session) {
	c := &barrierClient{}
	b.clients[s] = c
	b.begin(s, c)
}

// begin enters a round: watch first, so that nothing is missed.
func (b *barrier) begin(s *load.Session, c *barrierClient) {
	c.inside, c.waitFor = false, b.ready(c.round)
	if b.rounds[c.round] == nil {
		b.rounds[c.round] = &barrierRound{began: s.Now()}
	}
	s.ReadPath(wire.OpExists, barrierWatch, c.waitFor, true)
}

// Expected applies if another load wraps this one, which hides ExpectedAt.
func (*barrier) Expected(_ wire.Op, code int32) bool {
	return code == wire.CodeNoNode || code == wire.CodeNodeExists
}

// ExpectedAt accepts what two sessions at the same step run into.
func (*barrier) ExpectedAt(step uint32, code int32) bool {
	return code == wire.CodeNoNode && (step == barrierWatch || step == barrierOther) || code == wire.CodeNodeExists && step == barrierReady
}

// Answered goes on to the next step.
func (b *barrier) Answered(s *load.Session, op wire.Op, step uint32, code int32) {
	if op != wire.OpRecipe {
		return
	}
	c := b.clients[s]
	round := b.rounds[c.round]
	b.moved = s.Now()
	switch step {
	case barrierWatch:
		round.entering++
		s.CreatePath(barrierEnter, b.own(s, c.round), wire.Ephemeral)
	case barrierEnter:
		if code != wire.CodeOK {
			s.Fail(fmt.Errorf("a session cannot enter the barrier: %s", wire.CodeName(code)))
		}
		s.ReadPath(wire.OpChildren, barrierCount, b.parent, false)
	case barrierCount:
		if !c.inside && len(b.here(s, c.round)) >= len(b.clients) {
			s.CreatePath(barrierReady, b.ready(c.round), wire.Persistent)
		}
	case barrierLeave:
		s.ReadPath(wire.OpChildren, barrierRemain, b.parent, false)
	case barrierRemain:
		b.remaining(s, c)
	case barrierOther:
		if code == wire.CodeNoNode {
			c.waitFor = ""
			s.ReadPath(wire.OpChildren, barrierRemain, b.parent, false)
		}
	}
}

// here lists the session nodes of a round.
func (b *barrier) here(s *load.Session, round int) []string {
	names, err := s.Names()
	if err != nil {
		s.Fail(err)
	}
	prefix := fmt.Sprintf("p-%d-", round)
	var all []string
	for _, name := range names {
		if strings.HasPrefix(name, prefix) {
			all = append(all, name)
		}
	}
	return all
}

var (
	errEarly = errors.New("a session passed the barrier before all sessions had arrived")
	errLeft  = errors.New("a session left the barrier while others were still inside")
)

// entered goes straight on to leave: there is nothing to compute.
func (b *barrier) entered(s *load.Session, c *barrierClient) {
	round := b.rounds[c.round]
	if round.entering < len(b.clients) {
		s.Fail(errEarly)
	}
	c.inside, c.waitFor = true, ""
	round.leaving++
	s.DeletePath(barrierLeave, b.own(s, c.round))
}

// remaining leaves if all others have, and else waits for one of them.
func (b *barrier) remaining(s *load.Session, c *barrierClient) {
	left := b.here(s, c.round)
	if len(left) > 0 {
		// Each starts at another, so that not all watch the same one.
		c.waitFor = b.parent + "/" + left[s.Index()%len(left)]
		s.ReadPath(wire.OpExists, barrierOther, c.waitFor, true)
		return
	}
	round := b.rounds[c.round]
	if round.leaving < len(b.clients) {
		s.Fail(errLeft)
	}
	if round.at++; round.at == len(b.clients) {
		s.Record(wire.OpBarrier, s.Now()-round.began)
		delete(b.rounds, c.round)
	}
	if s.Index() == 0 {
		s.DeletePath(barrierTidy, b.ready(c.round))
	}
	c.round++
	b.begin(s, c)
}

// PathEvent goes on when what the session waits for has happened.
func (b *barrier) PathEvent(s *load.Session, kind int32, path string) error {
	c := b.clients[s]
	if c == nil || path != c.waitFor {
		return load.ErrUnaskedEvent
	}
	b.moved = s.Now()
	switch {
	case !c.inside && kind == wire.EventCreated:
		b.entered(s, c)
	case c.inside && kind == wire.EventDeleted:
		c.waitFor = ""
		s.ReadPath(wire.OpChildren, barrierRemain, b.parent, false)
	default:
		return load.ErrUnaskedEvent
	}
	return nil
}

// Tick notices an event that does not come.
func (b *barrier) Tick(now time.Duration, sessions []*load.Session) { stalled(now, b.moved, sessions) }
