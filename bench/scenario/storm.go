//go:build unix

package scenario

import (
	"context"
	"errors"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Storm has every session but the first watch one key, which the first sets:
// how long it takes until the last one knows. Watchers read again and renew
// their watch at once, as those of any recipe do, and when all have, the next
// set follows.
func Storm() load.Scenario {
	return load.Scenario{
		Name: "storm", Title: "one set that all other sessions watch", Exclusive: true, Round: wire.OpLastEvent,
		Prepare: func(ctx context.Context, cfg load.Config) error {
			cfg.Keys.Count = 1 // the others stay untouched
			return Prepare(ctx, cfg)
		},
		Check: func(c load.Config) error {
			switch {
			case c.Sessions < 2:
				return errors.New("at least 2 sessions are required: a writer and a watcher")
			case c.Threads != 1:
				return errors.New("exactly 1 thread is required, so that one clock times the set and its events")
			case c.Duration == 0:
				return errors.New("a duration is required, because the scenario repeats indefinitely")
			}
			return nil
		},
		Load: func(load.Part) load.Load { return &storm{} },
	}
}

// storm counts what came of the last set.
type storm struct {
	load.Quiet
	watchers, armed, told int
	writer                *load.Session
	sent                  time.Duration
	flying                bool // the set has not reached everybody yet
	answered              bool
}

// Start makes the first session the writer and lets the others watch.
func (st *storm) Start(s *load.Session) {
	if s.Index() == 0 {
		st.writer, st.answered = s, true
		return
	}
	st.watchers++
	s.Watch(0)
}

// Answered counts the watches that stand.
func (st *storm) Answered(_ *load.Session, op wire.Op, _ uint32, code int32) {
	switch {
	case op == wire.OpSet:
		st.answered = true
	case op == wire.OpWatch && code == wire.CodeOK:
		st.armed++
	}
}

// Event times the event and renews the watch.
func (st *storm) Event(s *load.Session, key uint32) {
	took := s.Now() - st.sent
	s.Record(wire.OpEvent, took)
	if st.told++; st.told == st.watchers {
		s.Record(wire.OpLastEvent, took)
		st.flying = false
	}
	s.Watch(key)
}

// Tick sends the next set when everybody watches, and gives up on sessions that
// were not told of the last one.
func (st *storm) Tick(now time.Duration, sessions []*load.Session) {
	if st.flying {
		if now-st.sent > st.writer.ReplyTimeout() {
			for _, s := range sessions {
				if s.Watches() > 0 {
					s.GiveUp()
				}
			}
		}
		return
	}
	if st.writer != nil && st.answered && st.armed == st.watchers {
		st.armed, st.told, st.sent, st.flying, st.answered = 0, 0, now, true, false
		st.writer.Set(0)
	}
}
