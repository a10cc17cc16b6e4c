package clients

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/internal/incidents"
)

// byEvents is the value of the parameter group that selects Stories.
const byEvents = "events"

// Story is what the members remember about a session: its client, disconnections and denials, and why it has ended.
type Story = incidents.Story

// Stories is the result of a search for sessions.
type Stories struct {
	Stories []*Story `json:"stories"` // the newest first, but sessions that their clients have closed last
	More    bool     `json:"more"`    // further sessions match
	// Forgotten is the highest number of sessions that a member has dropped for lack of space, apart from those that were closed.
	Forgotten int       `json:"forgotten"`
	Missing   []Missing `json:"missing"`
}

type searchRequest struct {
	Kind   engine.ClientEventKind `json:"kind"`
	Filter string                 `json:"filter"`
	Limit  int                    `json:"limit"`
}

func (s *Service) ownSearch(_ context.Context, q searchRequest) ([]messages.SessionID, error) {
	return s.journal.Search(q.Kind, q.Filter, min(q.Limit, maxRows+1)), nil
}

// ownEvents returns this member's evidence about sessions, including their open connections.
func (s *Service) ownEvents(_ context.Context, ids []messages.SessionID) (incidents.Report, error) {
	rt, wanted := s.o.Runtime, map[messages.SessionID]bool{}
	for _, id := range ids {
		wanted[id] = true
	}
	conns := rt.Conns.All() // precedes the journal, which a connection enters before it leaves the table
	report := s.journal.Report(ids)
	report.Member, report.StartedMs = s.o.Members.Self(), rt.StartedMs
	for _, c := range conns {
		if id := messages.SessionID(c.Stats.Session.Load()); wanted[id] {
			e := incidents.Event{Kind: incidents.Connected, AtMs: rt.Clock.WallMs(), Member: report.Member}
			timeout := describeConnection(&e, c.Stats)
			report.Records = append(report.Records, incidents.Record{Session: id, TimeoutMs: timeout, Events: []incidents.Event{e}})
		}
	}
	return report, nil
}

// stories queries all members about sessions, regardless of ACLs. The second result has no stories.
func (s *Service) stories(ctx context.Context, ids []messages.SessionID) (map[messages.SessionID]*Story, *Stories) {
	result := &Stories{Stories: []*Story{}}
	var evidence incidents.Evidence
	answers, missing := askAll[incidents.Report](ctx, s, callEvents, ids)
	for _, a := range answers {
		evidence.Reports, result.Forgotten = append(evidence.Reports, a.Value), max(result.Forgotten, a.Value.Forgotten)
	}
	for _, m := range missing {
		evidence.Absent = append(evidence.Absent, m.Member)
	}
	result.Missing = missing
	return evidence.Stories(), result
}

// answerStories finds sessions. The parameter state is ended or denied. The parameter filter is a user, an address, a path or a session
// id, and with a session id, state is optional.
func (s *Service) answerStories(ctx context.Context, v url.Values) (*Stories, error) {
	kind, filter := engine.ClientEventKind(v.Get("state")), v.Get("filter")
	limit, err := number(v, "limit")
	if err != nil {
		return nil, err
	}
	limit = min(cmp.Or(limit, defaultRows), maxRows)
	var one ID
	byID := strings.HasPrefix(filter, "0x") && one.UnmarshalText([]byte(filter)) == nil && one != 0
	if kind != engine.SessionEnded && kind != engine.ClientDenied && (kind != "" || !byID) {
		return nil, misuse("invalid state %q for group=%s: use %s or %s", kind, byEvents, engine.SessionEnded, engine.ClientDenied)
	}
	ids := []messages.SessionID{messages.SessionID(one)}
	if byID {
		filter = ""
	} else {
		ids = s.search(ctx, searchRequest{Kind: kind, Filter: filter, Limit: limit + 1})
	}
	stories, result := s.stories(ctx, ids)
	visible := s.visibleTo(ctx)
	for _, story := range stories {
		for i := range story.Events {
			e := &story.Events[i]
			shown := slices.DeleteFunc(slices.Clone(e.Paths), func(path string) bool { return !visible.PastPath(path) })
			e.Paths, e.Hidden = shown, int32(len(e.Paths)-len(shown))
		}
		// A path must match after the ACLs have been applied, or the result would confirm a guessed name.
		matches := !strings.HasPrefix(filter, "/") || incidents.Matches(story.Events, kind, filter)
		if matches && (kind == "" || story.Evidence.Find(kind) != nil) {
			result.Stories = append(result.Stories, story)
		}
	}
	slices.SortFunc(result.Stories, func(a, b *Story) int {
		return cmp.Or(cmp.Compare(rank(b, kind), rank(a, kind)), cmp.Compare(a.Session, b.Session))
	})
	result.Stories, result.More = result.Stories[:min(len(result.Stories), limit)], len(result.Stories) > limit
	return result, nil
}

func (s *Service) search(ctx context.Context, q searchRequest) []messages.SessionID {
	ids := []messages.SessionID{}
	answers, _ := askAll[[]messages.SessionID](ctx, s, callSearch, q) // the query for the events reports the missing members
	for _, a := range answers {
		ids = append(ids, a.Value...)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// rank returns a number that is higher for the stories that a search lists first.
func rank(story *Story, kind engine.ClientEventKind) int64 {
	e := cmp.Or(story.Evidence.Find(kind), &incidents.Event{})
	if kind == engine.SessionEnded && story.Reason == messages.EndClosed.String() {
		return -1<<62 + e.AtMs
	}
	return e.AtMs
}

// Authors queries all members about sessions. The returned function finds the users and the IP address that one of them had at a time in
// Unix milliseconds. The address is empty if no member remembers the session.
func (s *Service) Authors(ctx context.Context, ids []messages.SessionID) func(messages.SessionID, int64) (users []string, address string) {
	stories, _ := s.stories(ctx, ids)
	return func(id messages.SessionID, atMs int64) ([]string, string) {
		if e := cmp.Or(stories[id], &Story{}).Author(atMs); e != nil {
			return e.Users, e.Host()
		}
		return nil, ""
	}
}
