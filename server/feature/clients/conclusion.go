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

const (
	maxShownOutages = 5   // of one member in a story
	noticeMs        = 500 // the time in which a server notices after an outage that a client has hung up
)

func (s *SessionStory) say(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	s.Conclusion = append(s.Conclusion, strings.ToUpper(text[:1])+text[1:])
}

// conclude explains an expiry. last is the session's last known connection, or nil.
func (s *SessionStory) conclude(v *Evidence, last *Event) {
	if s.Reason != messages.EndExpired.String() && s.Reason != messages.EndUnknown.String() {
		return
	}
	if last == nil {
		s.say("No member remembers the session's connection, so the cause is unknown.")
		s.reportGaps(v, s.EndedMs-4*int64(s.TimeoutMs)) // a new leader and outages postpone an expiry
		return
	}
	if s.Reason == messages.EndUnknown.String() {
		s.say("The member that ended the session does not report why.")
		s.reportGaps(v, last.SinceMs)
		return
	}
	open := last.Kind == StillConnected || last.has(messages.EndSessionEnded)
	byClient := last.has(messages.EndDisconnected) || last.has(messages.EndNetwork)
	outage := s.explainOutages(v, last, open)
	switch {
	case outage: // it has also determined when the server noticed the end of the connection
	case last.Pinging && (open || byClient):
		s.say("The client had stopped reading its replies, while %s was available. Check its log, or take a thread dump.",
			text.Server(last.Member))
	case last.Unread && (open || byClient):
		s.say("Replies were waiting on %s: the client had stopped reading them, or the network to it had failed.", text.Server(last.Member))
	case last.Held:
		s.say("%s was not reading the connection, because the client had too many requests waiting or a limit applied.",
			text.Server(last.Member))
	case open:
		s.say("The connection stayed open but silent, while %s was available.", text.Server(last.Member))
	case byClient:
		s.say("The connection was closed on the client's side, or broke.")
	case last.has(messages.EndMoved):
		s.say("The connection to %s ended because another one requested the session.", text.Server(last.Member))
	default:
		s.say("The connection to %s ended: %s.", text.Server(last.Member), last.Text)
	}
	refused := slices.IndexFunc(s.Evidence.Events, func(e Event) bool {
		return e.Kind == engine.ClientRefused && !e.has(messages.EndRefused) && e.Host() == last.Host() && // anyone can try a wrong password
			e.AtMs >= last.SinceMs && cmp.Or(e.FirstMs, e.AtMs) < s.EndedMs
	})
	if refused >= 0 {
		s.say("An attempt from %s to resume the session failed.", s.Evidence.Events[refused].Host())
	}
	// A client that has moved to a member without evidence may have been lost there, for any reason.
	gaps := s.reportGaps(v, last.SinceMs)
	switch {
	case (outage || last.has(messages.EndNotServing)) && last.Member != 0:
		s.say("The client did not resume the session in time. If other members were available, check that it lists and can reach them.")
	case outage, gaps, refused >= 0, last.Held, last.Pinging, last.Unread:
	case open:
		s.say("Look for a pause of the client's process, or for a fault of its machine or of the network near it.")
	case byClient:
		s.say("The client did not resume the session in time. Check whether its process exited or was killed, or could reach no member.")
	}
}

// explainOutages adds the outages after the last reply, and reports whether those of the connection's member explain the silence. That
// result depends on only one clock. A client sends a ping after a third of its timeout, and gives up on a server after two thirds.
func (s *SessionStory) explainOutages(v *Evidence, last *Event, open bool) bool {
	timeout, total, inTime := int64(s.TimeoutMs), map[engine.ClientEventKind]int64{}, false
	for _, report := range v.Reports {
		shown := 0
		for _, o := range report.Outages {
			length := o.AtMs - max(o.SinceMs, last.SinceMs)
			if !open && last.AtMs-o.AtMs < noticeMs && o.SinceMs < last.AtMs { // the server has read the last request only after the outage
				length = o.AtMs - o.SinceMs
			}
			// A slow disk delays requests and reconnects, but not pings.
			if length <= 0 || o.SinceMs > last.SinceMs+2*timeout || (o.Kind == engine.ServerStalled && open) {
				continue
			}
			if o.Member == last.Member {
				total[o.Kind] += length
				inTime = inTime || o.SinceMs <= min(last.AtMs, last.SinceMs+timeout*2/3)
			}
			if length >= timeout/10 && shown < maxShownOutages {
				e := Event{Kind: o.Kind, AtMs: o.SinceMs, Member: o.Member}
				s.Events = append(s.Events, e.described("%s %s for %s", text.Server(o.Member), outageText(o.Kind, o.Member), span(o.AtMs-o.SinceMs)))
				shown++
			}
		}
	}
	// Each kind can cause the later ones.
	for _, kind := range []engine.ClientEventKind{engine.ServerPaused, engine.ServerStalled, engine.ServerLeaderless} {
		if inTime && (total[kind] >= timeout/2 || (!open && total[kind] >= timeout/3)) {
			s.say("%s %s for %s, so it could not answer the client.", text.Server(last.Member), outageText(kind, last.Member), span(total[kind]))
			return true
		}
	}
	return false
}

func outageText(kind engine.ClientEventKind, member messages.ServerID) string {
	switch {
	case kind == engine.ServerPaused:
		return "was paused or had no CPU"
	case kind == engine.ServerStalled:
		return "was waiting for its disk"
	case member == 0:
		return "was not serving"
	}
	return "had no contact with a leader and a quorum"
}

// reportGaps names the members that have no evidence from a time on, and reports whether there are any.
func (s *SessionStory) reportGaps(v *Evidence, fromMs int64) bool {
	before := len(s.Conclusion)
	for _, id := range v.Absent {
		s.say("%s is down or unreachable, and the client may have been connected to it.", text.Server(id))
	}
	for _, r := range v.Reports {
		if r.StartedMs > fromMs {
			s.say("%s has restarted, and has forgotten whether the client was connected to it.", text.Server(r.Member))
		}
	}
	return len(s.Conclusion) > before
}
