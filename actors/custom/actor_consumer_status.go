package custom

import (
	"time"

	"github.com/rs/zerolog"
)

// errorLogInterval is how often a consumer that keeps failing logs its error.
const errorLogInterval = time.Minute

// updateConsumer changes the consumer's part of the status.
func (s *Stats) updateConsumer(change func(*ConsumerStatus)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.consumer == nil {
		s.consumer = &ConsumerStatus{}
	}
	change(s.consumer)
}

// check publishes the position, both for the purging of the log and in the status, together with the lag.
func (p *consumerPlace) check() {
	p.a.env.Store.RetainLog(p.a.stage.ID, p.position(), p.a.stage.Settings.Whole(retainKey)<<20)
	var waiting int64
	oldest := p.history.oldest
	switch r := p.run; {
	case r != nil:
		if waiting = int64(len(r.queue.commits)) + p.history.since(r.queue.end); len(r.queue.commits) > 0 {
			oldest = r.queue.commits[0]
		}
	case oldest.Zxid != 0:
		waiting = max(p.history.since(p.position())-p.history.since(p.history.newest.Zxid), 1)
	}
	var age int64
	if waiting > 0 && oldest.TimeMs != 0 {
		age = max(p.a.env.Clock.WallMs()-oldest.TimeMs, 0)
	}
	p.a.stats.updateConsumer(func(s *ConsumerStatus) { s.Position, s.LagTransactions, s.LagMs = p.position(), waiting, age })
}

// report records why the consumer makes no progress.
func (p *consumerPlace) report(err error) {
	now := p.a.env.Clock
	p.a.stats.updateConsumer(func(s *ConsumerStatus) { s.Errors, s.LastError, s.LastErrorMs = s.Errors+1, err.Error(), now.WallMs() })
	if p.loggedUs == 0 || now.MonoUs()-p.loggedUs >= errorLogInterval.Microseconds() {
		p.loggedUs = now.MonoUs()
		p.a.env.Log.Warn().Err(err).Stringer("position", p.position()).Msg("the consumer is not making progress; it will keep retrying")
	}
}

// recovered clears the last error.
func (p *consumerPlace) recovered() {
	p.a.stats.updateConsumer(func(s *ConsumerStatus) { s.LastError, s.LastErrorMs = "", 0 })
}

func (p *consumerPlace) reportGap(gap Gap, cause GapCause) {
	p.a.stats.updateConsumer(func(s *ConsumerStatus) {
		s.Gaps, s.LastGap, s.LastGapCause, s.LastGapMs = s.Gaps+1, gap, cause, p.a.env.Clock.WallMs()
	})
	level, event := zerolog.ErrorLevel, "transactions that the consumer has not processed are not in this server's log"
	switch cause {
	case GapRewound:
		event = "a restore or a recovery may have undone commits that the consumer has processed"
	case GapSkipped:
		level, event = zerolog.WarnLevel, "an admin has skipped commits that the consumer failed to process"
	case GapMissing:
	}
	p.a.env.Log.WithLevel(level).Stringer("after", gap.After).Stringer("to", gap.To).Msg(event + "; it receives the notice of a gap instead")
}
