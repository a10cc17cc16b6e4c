package clients

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"unicode"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// RefusalID returns the id under which a Journal counts the equal refusals of a client that has no session. Real ids are higher.
func RefusalID(e *Event) messages.SessionID {
	return messages.SessionID(crc32.ChecksumIEEE([]byte(e.Host() + " " + withoutNumbers(shorten(e.Text)) + e.Claimed)))
}

// shortenRefusal reduces the story to one event if the client has got no session, or if its only connection has failed to log in.
func (s *SessionStory) shortenRefusal() {
	e := cmp.Or(s.LastConnection(), s.Evidence.Find(engine.ClientRefused), &Event{})
	beforeService := []string{"", "createSession", "auth", "sasl", "ping", "closeSession"}
	served := func(other Event) bool {
		return len(other.Paths) > 0 || (other.isConnection() && (other.Reason != e.Reason || !slices.Contains(beforeService, other.Op)))
	}
	if s.Session == RefusalID(e).String() {
		s.Session = messages.SessionID(0).String()
	} else if !strings.HasPrefix(e.Reason, "login_") || slices.ContainsFunc(s.Evidence.Events, served) {
		return
	}
	for _, other := range s.Evidence.Events {
		if other.Reason == e.Reason {
			s.FirstMs = cmp.Or(s.FirstMs, other.FirstMs, other.AtMs)
			s.Repeats += other.Repeats + 1
		}
	}
	s.Repeats--
	s.Refused = true
	s.Address = e.Address
	s.Conclusion = []string{}
	s.Events = []Event{e.described("was refused by %s (%s): %s", text.Server(e.Member), e.Reason, e.Text)}
}

// Summarize sorts stories, the newest first, and merges those in which one client repeats the same attempt. It drops those without events.
func Summarize(stories []*SessionStory) []*SessionStory {
	stories = slices.DeleteFunc(stories, func(s *SessionStory) bool { return len(s.Events) == 0 })
	for _, s := range stories {
		s.shortenRefusal()
	}
	slices.SortFunc(stories, func(a, b *SessionStory) int {
		return cmp.Compare(b.Events[len(b.Events)-1].AtMs, a.Events[len(a.Events)-1].AtMs)
	})
	newest := map[string]*SessionStory{}
	return slices.DeleteFunc(stories, func(s *SessionStory) bool {
		key := s.pattern()
		later := newest[key]
		if later == nil {
			newest[key] = s
			return false
		}
		later.Repeats += s.Repeats + 1
		later.FirstMs = cmp.Or(s.FirstMs, s.Events[0].AtMs)
		return true
	})
}

// pattern returns a text that is equal for stories that differ only in times, ports and members.
func (s *SessionStory) pattern() string {
	text := fmt.Sprintf("%q %q %q", (&Event{Address: s.Address}).Host(), s.Users, withoutNumbers(strings.Join(s.Conclusion, " ")))
	for _, e := range s.Events {
		text += fmt.Sprintf("%q %q %q %q %d", e.Host(), e.Claimed, withoutNumbers(e.Text), e.Paths, e.Hidden)
	}
	return text
}

func withoutNumbers(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsDigit), "")
}
