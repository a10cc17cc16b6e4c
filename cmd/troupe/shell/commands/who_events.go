package commands

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/clients"
)

// storiesForPeople is the number of sessions that a search prints as text. Other formats get as many as the server allows.
const storiesForPeople, storiesForScripts = 10, 1000

// storiesJSON is the result of a search, with one table row per session.
type storiesJSON struct{ clients.Stories }

type storyRow struct {
	Client  string `json:"client"`
	Session string `json:"session"`
	Ended   string `json:"ended"`
	Reason  string `json:"reason"`
}

// Rows implements Tabular.
func (s storiesJSON) Rows() any {
	rows := []storyRow{}
	for _, story := range s.Stories.Stories {
		rows = append(rows, storyRow{storyClient(story), story.Session, clockTime(story.EndedMs), cmp.Or(story.Reason, "-")})
	}
	return rows
}

// readStories requests the events of sessions. state is "ended" or "denied", or empty if filter is a session id.
func (env *Env) readStories(ctx context.Context, server admin, state, filter string) (s storiesJSON, err error) {
	limit := storiesForScripts
	if env.Output.ForPeople() {
		limit = storiesForPeople
	}
	query := url.Values{"group": {"events"}, "state": {state}, "filter": {filter}, "limit": {strconv.Itoa(limit)}}
	err = server.callPath(ctx, http.MethodGet, "/sessions", query, &s.Stories)
	return s, err
}

// whoSearch prints the sessions that have ended or were denied a request. filter is a user, an address, a path, a session id or empty.
func (env *Env) whoSearch(ctx context.Context, server admin, state, filter string) error {
	if strings.HasPrefix(filter, "/") {
		if err := checkPath(filter); err != nil {
			return err
		}
		filter = env.serverPath(filter)
	}
	s, err := env.readStories(ctx, server, state, filter)
	if err != nil {
		return fmt.Errorf("cannot search for %s sessions (servers before 0.6 do not support that): %w", state, err)
	}
	env.warnMissing(s.Missing)
	if s.Forgotten > 0 {
		env.warn(fmt.Sprintf("older sessions were dropped to limit memory: %d", s.Forgotten))
	}
	if s.More {
		env.warn("further sessions match: name a user, an address or a path, or use -o json")
	}
	return env.Show(s, func() {
		if len(s.Stories.Stories) == 0 {
			env.printf("no member remembers a matching session that was %s; members remember only the time since their start\n", state)
		}
		if len(s.Stories.Stories) == 0 && strings.HasPrefix(filter, "/") {
			env.printf("the search omits hidden paths and the end of very long lists; troupe history PATH shows who deleted a node\n")
		}
		for i, story := range s.Stories.Stories {
			if i > 0 {
				env.printf("\n")
			}
			env.printStory(story)
		}
	})
}

// storyOf returns the story of a session for a text output. It returns nil if there is none, as with a server of an earlier release.
func (env *Env) storyOf(ctx context.Context, server admin, id string) *clients.Story {
	if !env.Output.ForPeople() {
		return nil
	}
	if s, err := env.readStories(ctx, server, "", id); err == nil && len(s.Stories.Stories) > 0 {
		return s.Stories.Stories[0]
	}
	return nil
}

func (env *Env) printStory(s *clients.Story) {
	env.printf("session %s of %s", s.Session, storyClient(s))
	if s.EndedMs != 0 {
		env.printf(" %s at %s", messages.Printable(s.Outcome), clockTime(s.EndedMs))
	}
	if s.TimeoutMs != 0 {
		env.printf(", with a timeout of %s", spanMs(int64(s.TimeoutMs)))
	}
	env.printf("\n")
	env.printEvents(s, "  ")
	for _, sentence := range s.Conclusion {
		env.printf("%s\n", messages.Printable(sentence))
	}
}

func (env *Env) printEvents(s *clients.Story, indent string) {
	if s.Dropped > 0 {
		env.printf("%s(%s dropped)\n", indent, messages.Plural(s.Dropped, "earlier event"))
	}
	for _, e := range s.Events {
		parts := e.Paths
		if e.Omitted > 0 {
			parts = append(parts, messages.Plural(e.Omitted, "more node"))
		}
		if e.Hidden > 0 {
			parts = append(parts, messages.Plural(e.Hidden, "path")+" that only an admin may see")
		}
		text := strings.TrimSpace(e.Text + " " + strings.Join(parts, ", "))
		if e.Repeats > 0 {
			text += fmt.Sprintf(" (%d times since %s)", e.Repeats+1, clockTime(e.FirstMs))
		}
		env.printf("%s%s  %s\n", indent, clockTime(e.AtMs), messages.Printable(text))
	}
}

func storyClient(s *clients.Story) string {
	if s.Address == "" {
		return "an unknown client"
	}
	return messages.Printable(cmp.Or(strings.Join(s.Users, ", "), "an anonymous client") + " at " + s.Address)
}

// clockTime formats Unix milliseconds in the local zone, with the date unless that is today.
func clockTime(ms int64) string {
	switch t := time.UnixMilli(ms); {
	case ms == 0:
		return "-"
	case t.Format(time.DateOnly) == time.Now().Format(time.DateOnly):
		return t.Format(time.TimeOnly)
	default:
		return t.Format(time.DateTime)
	}
}
