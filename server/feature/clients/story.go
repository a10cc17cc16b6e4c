package clients

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// SessionStory is what the members know about one session.
type SessionStory struct {
	Session   string   `json:"session"`
	Users     []string `json:"users"`
	Address   string   `json:"address"`    // of its last connection; empty if that is unknown
	TimeoutMs int32    `json:"timeout_ms"` // 0 if it is unknown
	EndedMs   int64    `json:"ended_ms"`   // 0 if no member has seen it end
	Reason    string   `json:"reason"`     // the name of a messages.EndReason; empty if EndedMs is 0
	Outcome   string   `json:"outcome"`    // the reason as a predicate, such as "expired"
	Events    []Event  `json:"events"`     // oldest first
	Dropped   int32    `json:"dropped_events"`
	// Conclusion has sentences about the cause of an expiry, and about evidence that is missing.
	Conclusion []string `json:"conclusion"`
	// Only Summarize sets the next fields.
	Refused bool  `json:"refused,omitempty"`  // the client was never served, and the only event states why
	Repeats int32 `json:"repeats,omitempty"`  // earlier sessions or attempts with the same story
	FirstMs int64 `json:"first_ms,omitempty"` // of the first of those

	// Evidence has the events as the members have recorded them.
	Evidence Record `json:"-"`
}

// Evidence is the result of a query to all members.
type Evidence struct {
	Reports []Report
	Absent  []messages.ServerID // members that did not respond, or that run a release without a Journal
}

// Stories returns the story of each session that a member remembers, in no particular order.
func (v *Evidence) Stories() map[messages.SessionID]*SessionStory {
	stories := map[messages.SessionID]*SessionStory{}
	for _, report := range v.Reports {
		for _, r := range report.Records {
			if stories[r.Session] == nil {
				stories[r.Session] = &SessionStory{Session: r.Session.String(), Users: []string{}, Events: []Event{}, Conclusion: []string{}}
			}
			s := stories[r.Session]
			s.TimeoutMs, s.Dropped = max(s.TimeoutMs, r.TimeoutMs), s.Dropped+r.Dropped
			s.Evidence.Events = append(s.Evidence.Events, r.Events...)
		}
	}
	for _, s := range stories {
		s.tell(v)
	}
	return stories
}

// LastConnection returns the connection that has had the last reply, or nil. An abandoned connection can close after a later one.
func (s *SessionStory) LastConnection() (last *Event) {
	for i := range s.Evidence.Events {
		if e := &s.Evidence.Events[i]; e.isConnection() && (last == nil || e.SinceMs >= last.SinceMs) {
			last = e
		}
	}
	return last
}

// Author returns the connection that was open at a time, or nil if that is uncertain. If the session has had only one client, the time
// does not matter, and neither do the differences between the members' clocks.
func (s *SessionStory) Author(atMs int64) (author *Event) {
	last := s.LastConnection()
	several := s.Dropped > 0
	for i := range s.Evidence.Events {
		e := &s.Evidence.Events[i]
		several = several || (e.isConnection() && !e.sameClient(last))
		// Merged and abandoned connections span those of other clients.
		if e.isConnection() && e.FromMs <= atMs && atMs <= e.AtMs && (author == nil || e.FromMs > author.FromMs) {
			author = e
		}
	}
	if !several {
		return last
	}
	return author
}

func (s *SessionStory) tell(v *Evidence) {
	all := s.Evidence.Events
	slices.SortStableFunc(all, func(a, b Event) int { return cmp.Or(cmp.Compare(a.AtMs, b.AtMs), cmp.Compare(a.Member, b.Member)) })
	all = slices.CompactFunc(all, func(a, b Event) bool { return a.AtMs == b.AtMs && a.repeats(&b) })
	s.Evidence.Events = all
	for i := range all {
		if e := &all[i]; len(e.Users) > 0 && (e.isConnection() || e.Kind == engine.ClientDenied) {
			s.Users, s.Address = e.Users, e.Address
		}
		switch e := all[i]; {
		case e.Kind == engine.SessionEnded && s.EndedMs == 0:
			s.EndedMs = e.AtMs
			s.resolve()
			e.Reason, e.Text = s.Reason, s.Outcome
			if len(e.Paths) > 0 {
				e.Text += ", and lost"
			}
			s.Events = append(s.Events, e)
		case e.Kind == engine.ClientDisconnected && e.Pinging && (e.has(messages.EndDisconnected) || e.has(messages.EndNetwork)):
			s.Events = append(s.Events, e.described("connection from %s to %s ended after the client had stopped reading its replies: %s",
				e.Address, text.Server(e.Member), e.Text))
		case e.Kind == engine.ClientDisconnected && !e.has(messages.EndClosed) && !e.has(messages.EndSessionEnded):
			s.Events = append(s.Events, e.described("connection from %s to %s ended (%s): %s",
				e.Address, text.Server(e.Member), e.Reason, e.Text))
		case e.Kind == engine.ClientRefused:
			s.Events = append(s.Events, e.described("could not resume from %s on %s (%s): %s",
				e.Address, text.Server(e.Member), e.Reason, e.Text))
		case e.Kind == engine.ClientFailed:
			s.Events = append(s.Events, e.described("the last write that failed was %s (%s):", e.Op, e.Text))
		case e.Kind == engine.ClientDenied:
			s.Events = append(s.Events, e.described("%s was denied, because %s:", e.Op, e.Text))
		}
	}
	last := s.LastConnection()
	if last != nil {
		s.Address = last.Address
	}
	if last != nil && last.Op != "" && s.EndedMs != 0 && s.Reason != messages.EndClosed.String() {
		e := Event{Kind: lastRequest, AtMs: last.SinceMs, Member: last.Member, Op: last.Op}
		s.Events = slices.Insert(s.Events, 0, e.described("last request (%s), on %s", e.Op, text.Server(e.Member)))
	}
	s.conclude(v, last)
	slices.SortStableFunc(s.Events, func(a, b Event) int { return cmp.Compare(a.AtMs, b.AtMs) })
}

// Restrict removes the paths that a reader may not see from the events, and names the parent in a denial whose path remains.
func (s *SessionStory) Restrict(visible func(path string) bool) {
	for i := range s.Events {
		e := &s.Events[i]
		shown := slices.DeleteFunc(slices.Clone(e.Paths), func(path string) bool { return !visible(path) })
		e.Hidden = int32(len(e.Paths) - len(shown))
		e.Paths = shown
		if before, after, ofParent := strings.Cut(strings.TrimSuffix(e.Text, ":"), onParent); ofParent && e.Kind == engine.ClientDenied {
			if len(shown) == 1 && len(shown[0]) <= maxTextBytes { // a longer path is truncated
				after = " " + messages.ParentPath(shown[0]) + after
			}
			e.Text = before + onParent + after + ", for"
		}
	}
}

func (e Event) described(format string, args ...any) Event {
	e.Text = fmt.Sprintf(format, args...)
	return e
}

// resolve determines why the session has ended. The transaction shows only whether the client has requested that.
func (s *SessionStory) resolve() {
	closed := func(e Event) bool { return e.Kind == engine.SessionEnded && e.has(messages.EndClosed) }
	decision := cmp.Or(s.Evidence.Find(engine.SessionCondemned), &Event{Reason: messages.EndUnknown.String()})
	s.Reason = decision.Reason
	switch {
	case slices.ContainsFunc(s.Evidence.Events, closed):
		s.Reason, s.Outcome = messages.EndClosed.String(), "was closed by its client"
	case decision.has(messages.EndExpired):
		s.Outcome = "expired"
	case decision.has(messages.EndOperator):
		s.Outcome = "was ended by an operator (" + decision.Text + ")"
	case decision.has(messages.EndStage):
		s.Outcome = "was ended by the stage " + decision.Text
	default:
		s.Outcome = "expired or was ended by an operator"
	}
}

func span(ms int64) string { return fmt.Sprintf("%.1f s", float64(ms)/1000) }
