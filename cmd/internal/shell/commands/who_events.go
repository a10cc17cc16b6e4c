package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/clients"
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

// readStories requests the events of sessions. state is "ended" or "denied". It may be empty if filter is a session id, or if group
// is "incidents" instead of "events".
func (env *Env) readStories(ctx context.Context, server admin, group, state, filter string) (s storiesJSON, err error) {
	limit := storiesForScripts
	if env.Output.ForPeople() {
		limit = storiesForPeople
	}
	query := url.Values{"group": {group}, "state": {state}, "filter": {filter}, "limit": {strconv.Itoa(limit)}}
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
	s, err := env.readStories(ctx, server, "events", state, filter)
	if err != nil {
		return fmt.Errorf("cannot search for %s sessions: %w", state, err)
	}
	env.warnOfStories(&s.Stories)
	err = env.Show(s, func() {
		if len(s.Stories.Stories) == 0 {
			env.printf("no member remembers a matching session that was %s; members remember only the time since their start\n", state)
		}
		if len(s.Stories.Stories) == 0 && strings.HasPrefix(filter, "/") {
			env.printf("the search omits hidden paths and the end of very long lists; troupe history PATH shows who deleted a node\n")
		}
		env.printStories(s.Stories.Stories)
	})
	return cmp.Or(err, requireAll(s.Missing))
}

// pastJSON is the field that who adds to the JSON of a lock, a session or a list of clients.
type pastJSON struct {
	Stories []*clients.Story `json:"stories,omitempty"`
}

// whoAll prints the present and the past of a session, a path, a user or an address, or of all clients if the subject is empty. It fails
// if it finds neither, or if the present is incomplete.
func (env *Env) whoAll(ctx context.Context, server admin, subject string) error {
	if _, _, err := net.ParseCIDR(subject); err == nil {
		return fmt.Errorf("%s is a block of addresses: name one address, or list all of them with top --group address", subject)
	}
	filter := subject
	if strings.HasPrefix(subject, "/") {
		if err := checkPath(subject); err != nil {
			return err
		}
		filter = env.serverPath(subject)
	}
	past, err := env.readStories(ctx, server, "incidents", "", filter)
	if errors.Is(err, errAdminRejects) {
		return err
	} else if err != nil {
		env.warn("cannot list denials and refusals: " + text.Printable(err.Error()))
	}
	env.warnOfStories(&past.Stories)
	env.past = append([]*clients.Story{}, past.Stories.Stories...)
	var incomplete error
	switch isID := strings.HasPrefix(subject, "0x"); {
	case isID && len(env.past) > 0 && env.past[0].EndedMs != 0: // its connection may still be open
		return env.Show(past, func() { env.printStories(env.past) })
	case isID:
		return env.whoSession(ctx, server, subject)
	case strings.HasPrefix(subject, "/"):
		err = env.whoLine(ctx, server, subject, false)
		if errors.As(err, new(notFound)) {
			err = fmt.Errorf("%w; for its changes, run: %s %s", err, env.command(ctx, "history"), text.ShellWord(filter))
		}
		if len(past.Missing) > 0 {
			incomplete = server.requireClients(ctx, past.Missing)
		}
	default:
		query := url.Values{"by": {"waiting"}, "filter": {subject}}
		if net.ParseIP(subject) != nil {
			query.Set("address", subject)
		} else if subject != "" {
			query.Set("limit", strconv.Itoa(storiesForScripts))
		}
		var l clients.List
		l, err = env.showClients(ctx, server, query)
		incomplete = checkList(&l)
	}
	if len(env.past) == 0 || (err == nil && !env.Output.ForPeople()) {
		return cmp.Or(err, incomplete)
	}
	if err != nil && !errors.As(err, new(notFound)) {
		incomplete = err
		err = nil
	}
	return cmp.Or(env.showPast(ctx, past, err), incomplete)
}

// showPast prints the incidents that follow the present state. gone is the error for a node that no longer exists, or nil.
func (env *Env) showPast(ctx context.Context, past storiesJSON, gone error) error {
	return env.Show(past, func() {
		if gone != nil {
			env.printf("%s\n", text.Printable(gone.Error()))
		}
		env.printf("\nearlier, newest first:\n")
		env.printStories(env.past)
		if slices.ContainsFunc(env.past, func(s *clients.Story) bool { return len(s.Events) > 0 && s.Events[len(s.Events)-1].Kind == "denied" }) {
			env.printf("to see the ACL behind a denial: %s getAcl PATH\n", env.command(ctx, "cli"))
		}
	})
}

// command returns a command to suggest, with the caller's connection flags.
func (env *Env) command(ctx context.Context, name string) string {
	return "troupe " + name + operate.LoginOf(ctx, env.Contexts.Own.Name)
}

// hasName reports whether a client has an address or a user. The port and the scheme are optional.
func hasName(c *clients.Client, name string) bool {
	host, _, _ := net.SplitHostPort(c.Address)
	isUser := func(user string) bool { return name == user || name == user[strings.IndexByte(user, ':')+1:] }
	return name == c.Address || name == host || slices.ContainsFunc(c.Users, isUser)
}

func (env *Env) warnMissing(missing []clients.Missing) {
	for _, m := range missing {
		env.warn(fmt.Sprintf("cannot list the clients of server %d: %s", m.Member, text.Printable(m.Problem)))
	}
}

// warnHidden reports the entries that the server omitted because the user may not list them.
func (env *Env) warnHidden(entries string, count int) {
	if count > 0 {
		env.warn(fmt.Sprintf("%s hidden by ACLs: %d. To see them, log in as an admin or as a user that may list them", entries, count))
	}
}

func (env *Env) warnOfStories(s *clients.Stories) {
	for _, m := range s.Missing {
		env.warn(fmt.Sprintf("cannot list the past events of server %d: %s", m.Member, text.Printable(m.Problem)))
	}
	if s.Forgotten > 0 {
		env.warn(fmt.Sprintf("older sessions were dropped to limit memory: %d", s.Forgotten))
	}
	if s.More {
		env.warn("further past sessions match: narrow the search, or use -o json")
	}
}

func (env *Env) printStories(stories []*clients.Story) {
	for i, story := range stories {
		if i > 0 && (!story.Refused || !stories[i-1].Refused) {
			env.printf("\n")
		}
		env.printStory(story)
	}
}

// storyOf returns the story of a session for a text output. It returns nil if there is none.
func (env *Env) storyOf(ctx context.Context, server admin, id string) *clients.Story {
	if !env.Output.ForPeople() {
		return nil
	}
	if s, err := env.readStories(ctx, server, "events", "", id); err == nil && len(s.Stories.Stories) > 0 {
		return s.Stories.Stories[0]
	}
	return nil
}

func (env *Env) printStory(s *clients.Story) {
	if s.Refused {
		e := s.Events[0]
		env.printf("%s  %s %s%s\n", clockTime(e.AtMs), storyClient(s), text.Printable(e.Text), repeatsText(s.Repeats, s.FirstMs))
		return
	}
	env.printf("session %s of %s", s.Session, storyClient(s))
	if s.EndedMs != 0 {
		env.printf(" %s at %s", text.Printable(s.Outcome), clockTime(s.EndedMs))
	}
	if s.TimeoutMs != 0 {
		env.printf(", with a timeout of %s", spanMs(int64(s.TimeoutMs)))
	}
	if s.Repeats > 0 {
		env.printf(" (and %s like it since %s)", text.Plural(s.Repeats, "other session"), clockTime(s.FirstMs))
	}
	env.printf("\n")
	env.printEvents(s, "  ")
	for _, sentence := range s.Conclusion {
		env.printf("%s\n", text.Printable(sentence))
	}
}

func (env *Env) printEvents(s *clients.Story, indent string) {
	if s.Dropped > 0 {
		env.printf("%s(%s dropped)\n", indent, text.Plural(s.Dropped, "earlier event"))
	}
	for _, e := range s.Events {
		parts := e.Paths
		if e.Omitted > 0 {
			parts = append(parts, text.Plural(e.Omitted, "more node"))
		}
		if e.Hidden > 0 {
			parts = append(parts, text.Plural(e.Hidden, "path")+" that only an admin may see")
		}
		str := strings.TrimSpace(e.Text + " " + strings.Join(parts, ", "))
		env.printf("%s%s  %s%s\n", indent, clockTime(e.AtMs), text.Printable(str), repeatsText(e.Repeats, e.FirstMs))
	}
}

func repeatsText(repeats int32, firstMs int64) string {
	if repeats == 0 {
		return ""
	}
	return fmt.Sprintf(" (%d times since %s)", repeats+1, clockTime(firstMs))
}

func storyClient(s *clients.Story) string {
	if s.Address == "" {
		return "an unknown client"
	}
	return text.Printable(cmp.Or(strings.Join(s.Users, ", "), "an anonymous client") + " at " + s.Address)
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
