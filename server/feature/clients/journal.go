package clients

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/tokenbucket"
)

const (
	maxUnlogged   = 100_000 // sessions that wait for their log line
	maxLoggedPath = 1 << 10 // bytes
	// An event names the users among the first maxIdentities of a client, except for very long ones.
	maxIdentities, maxIdentityBytes = 5, 512
	// minUnreadMs is how long a socket must stay full before its client counts as not reading. A large reply fills any socket briefly.
	minUnreadMs = 1000
	// lastFailureMs is how long before the end of its connection a failed write may have caused that end.
	lastFailureMs = 10_000
	// lastLogTimeout limits the wait for other members while this one stops.
	lastLogTimeout = 200 * time.Millisecond
)

// endLines limits the log lines about sessions that the server has ended.
var endLines = tokenbucket.NewLimit(1, 100)

// journal records the events of this member's clients, and logs them.
type journal struct {
	Journal
	log   zerolog.Logger
	lines tokenbucket.Bucket // only logEnds uses it

	mu       sync.Mutex
	unlogged []messages.SessionID
}

// Observe starts to record and log what happens to clients. It continues until the returned function is called.
func (s *Service) Observe() (stop func()) {
	rt := s.env.Runtime
	s.journal.log = rt.Log.With().Str("component", "sessions").Logger()
	rt.Metrics.ClientObserver.Store(new(s.record))
	task := feature.StartTask(rt, feature.TaskOptions{Name: "session-log", Interval: time.Second, Run: s.logEnds})
	return func() {
		task.Stop()
		ctx, cancel := context.WithTimeout(context.Background(), lastLogTimeout)
		defer cancel()
		s.logEnds(ctx)
	}
}

// record runs in the actor that has observed the event.
func (s *Service) record(o engine.ClientEvent) {
	rt := s.env.Runtime
	j := &s.journal
	e := Event{Kind: o.Kind, AtMs: rt.Clock.WallMs(), Member: s.env.Members.Self(), Text: o.Text, Paths: o.Paths, Held: o.Held}
	e.Address = o.Address
	if o.Claimed != "" {
		e.Claimed = auth.SchemeSASL + ":" + o.Claimed
	}
	stats := rt.Conns.Stats(o.Conn)
	if stats != nil && o.Kind != engine.SessionEnded && o.Kind != engine.ClientFailed {
		o.TimeoutMs = describeConnection(&e, stats)
	}
	switch o.Kind {
	case engine.ClientFailed: // failures are common, so only the last one of a connection is kept
		if stats != nil && strings.HasPrefix(o.Paths[0], "/") {
			e.Op = o.Op.String()
			e.Paths = []string{strings.Clone(o.Paths[0][:min(len(o.Paths[0]), maxLoggedPath)])}
			stats.LastFailure.Store(e)
		}
		return
	case engine.ClientDisconnected:
		if stats == nil {
			break
		}
		s.sampler.addClosed(o.Conn, stats, e.Users, rt.Clock.MonoUs())
		if failure, ok := stats.LastFailure.Load().(Event); ok && e.AtMs-failure.AtMs < lastFailureMs {
			j.Add(o.Session, 0, failure)
		}
	case engine.ServerPaused, engine.ServerLeaderless, engine.ServerStalled:
		e.SinceMs = e.AtMs - o.ForMs
		j.AddOutage(e)
		return
	case engine.ClientDenied:
		s.recordDenial(&o, e)
		return
	case engine.SessionEnded:
		if known, _ := j.Knows(o.Session); o.Reason == messages.EndClosed && o.Conn == 0 && !known {
			return // the client's own member remembers it
		}
	}
	e.Reason = o.Reason.String()
	if o.Session == 0 && o.Kind == engine.ClientRefused {
		o.Session = RefusalID(&e)
	}
	first := j.Add(o.Session, o.TimeoutMs, e)
	switch {
	case first && o.Kind == engine.SessionCondemned:
		rt.Metrics.SessionsEnded[o.Reason].Inc()
	case first && o.Kind == engine.SessionEnded && o.Reason != messages.EndClosed:
		j.mu.Lock()
		defer j.mu.Unlock()
		if len(j.unlogged) < maxUnlogged {
			j.unlogged = append(j.unlogged, o.Session)
		}
	}
}

// describeConnection adds the client and its last request to an event, and returns the session timeout.
func describeConnection(e *Event, stats *engine.ConnStats) int32 {
	e.Address, e.FromMs, e.SinceMs = withoutZeroPort(stats.Remote), stats.Established, stats.Established
	e.Unread = stats.Unread.Load() > 0 && e.AtMs-stats.FullSince.Load() >= minUnreadMs
	// A ping from before a network cut can wait in the socket, but a throttled connection finds it within this time.
	waitMs := max(minUnreadMs, min(int64(stats.Timeout.Load())/2, 5000))
	e.Pinging = e.Unread && stats.LastOp.Load() == int32(messages.OpPing) && stats.LastReply.Load()-stats.FullSince.Load() > waitMs
	if replied := stats.LastReply.Load(); replied != 0 {
		e.Op, e.SinceMs = messages.OpCode(stats.LastOp.Load()).String(), replied
	}
	if all := stats.Identities.Load(); all != nil { // a client chooses their number and length, and each denial pays for them
		first := slices.Clone((*all)[:min(len(*all), maxIdentities)])
		e.Users = usersOf(slices.DeleteFunc(first, func(id messages.Identity) bool { return len(id.ID) > maxIdentityBytes }))
	}
	return stats.Timeout.Load()
}

func (s *Service) recordDenial(o *engine.ClientEvent, e Event) {
	path := o.Paths[0][:min(len(o.Paths[0]), maxLoggedPath)]
	if !strings.HasPrefix(path, "/") { // the request has none, or a stage has rejected it before its validation
		e.Paths = nil
	}
	e.Op, e.SinceMs, e.Text = o.Op.String(), 0, "the stage "+o.Text+" rejected it"
	if o.Text == "" {
		e.Text = "it requires " + Requirement(o.Op)
	}
	// Repetitions have their own limit, so that a client in a loop does not hide the denials of others.
	limit := "repeated denial"
	if s.journal.Add(o.Session, o.TimeoutMs, e) {
		limit = "denial"
	}
	if o.Text != "" { // the stage's wrapper logs it
		return
	}
	if line := engine.Limited(s.env.Runtime).On(&s.journal.log, zerolog.InfoLevel, limit); line != nil {
		line.Stringer("session", o.Session).Strs("users", e.Users).Str("client", e.Address).Str("op", e.Op).
			Str("permission", Requirement(o.Op)).Str("path", path).Msg("an ACL denied a request (NoAuth)")
	}
}

// logEnds logs the sessions that the server has ended, if this member has served them or has decided their end. The one member knows the
// client and the other one the reason, so it queries all members. It keeps their answers, which then survive the restart of either one.
func (s *Service) logEnds(ctx context.Context) {
	j := &s.journal
	j.mu.Lock()
	ended := j.unlogged
	j.unlogged = nil
	j.mu.Unlock()
	ended = slices.DeleteFunc(ended, func(id messages.SessionID) bool {
		known, local := j.Knows(id)
		return known && !local
	})
	n := 0
	for n < len(ended) && j.lines.Take(endLines, 1, s.env.Runtime.Clock.MonoUs()) {
		n++
	}
	var stories map[messages.SessionID]*Story
	if n > 0 {
		stories, _ = s.stories(ctx, ended[:n])
	}
	for _, id := range ended[:n] {
		story := stories[id]
		if story == nil || story.Reason == messages.EndClosed.String() {
			continue
		}
		for _, e := range []*Event{story.Evidence.Find(engine.SessionCondemned), story.LastConnection()} {
			if e != nil && e.Member != s.env.Members.Self() && e.Kind != StillConnected {
				j.Add(id, story.TimeoutMs, *e)
			}
		}
		j.log.Info().Stringer("session", id).Str("reason", story.Reason).Int32("timeout_ms", story.TimeoutMs).Strs("users", story.Users).
			Str("client", story.Address).Msg("session " + story.Outcome + "; for details, run troupe who " + story.Session)
	}
	if n < len(ended) {
		j.log.Warn().Int("sessions", len(ended)-n).Stringer("example", ended[len(ended)-1]).
			Msg("further sessions expired or were ended by the server, too many to log; troupe who finds them")
	}
}
