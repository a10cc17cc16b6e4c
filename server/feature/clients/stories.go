package clients

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// These values of the parameter group select Stories. With byIncidents, they include refused clients, and repetitions are merged.
const byEvents, byIncidents = "events", "incidents"

// Story is what the members remember about a session: its client, disconnections and denials, and why it has ended.
type Story = SessionStory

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
func (s *Service) ownEvents(_ context.Context, ids []messages.SessionID) (Report, error) {
	rt := s.env.Runtime
	wanted := map[messages.SessionID]bool{}
	for _, id := range ids {
		wanted[id] = true
	}
	conns := rt.Conns.All() // precedes the journal, which a connection enters before it leaves the table
	report := s.journal.Report(ids)
	report.Member = s.env.Members.Self()
	report.StartedMs = rt.StartedMs
	for _, c := range conns {
		if id := messages.SessionID(c.Stats.Session.Load()); wanted[id] {
			e := Event{Kind: StillConnected, AtMs: rt.Clock.WallMs(), Member: report.Member}
			timeout := describeConnection(&e, c.Stats)
			report.Records = append(report.Records, Record{Session: id, TimeoutMs: timeout, Events: []Event{e}})
		}
	}
	return report, nil
}

// stories queries all members about sessions, regardless of ACLs. The second result has no stories.
func (s *Service) stories(ctx context.Context, ids []messages.SessionID) (map[messages.SessionID]*Story, *Stories) {
	result := &Stories{Stories: []*Story{}}
	var evidence Evidence
	answers, missing := askAll[Report](ctx, s, callEvents, ids)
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
// id, and with a session id or group=incidents, state is optional.
func (s *Service) answerStories(ctx context.Context, v ListRequest) (*Stories, error) {
	kind := engine.ClientEventKind(v.State)
	filter := v.Filter
	limit := min(cmp.Or(int(v.Limit), defaultRows), maxRows)
	var one ID
	byID := strings.HasPrefix(filter, "0x") && one.UnmarshalText([]byte(filter)) == nil && one != 0
	summary := v.Group == byIncidents && !byID
	if kind != engine.SessionEnded && kind != engine.ClientDenied && (kind != "" || (!byID && !summary)) {
		return nil, misuse("invalid state %q for group=%s: use %s or %s", kind, v.Group, engine.SessionEnded, engine.ClientDenied)
	}
	kinds := []engine.ClientEventKind{kind}
	if summary && kind != engine.ClientDenied {
		kinds = []engine.ClientEventKind{engine.SessionEnded, engine.ClientDenied, engine.ClientDisconnected, engine.ClientRefused}
	}
	ids := []messages.SessionID{messages.SessionID(one)}
	switch {
	case byID:
		filter = ""
	case summary: // many sessions may become one story
		ids = s.search(ctx, kinds, filter, maxRows+1)
	default:
		ids = s.search(ctx, kinds, filter, limit+1)
	}
	stories, result := s.stories(ctx, ids)
	visible := s.visibleTo(ctx)
	byPath := strings.HasPrefix(filter, "/")
	for _, story := range stories {
		story.Restrict(visible.PastPath)
		// A path must match after the ACLs have been applied, or the result would confirm a guessed name.
		found := !byPath || slices.ContainsFunc(kinds, func(k engine.ClientEventKind) bool { return Matches(story.Events, k, filter) })
		refused := len(kinds) > 1 && story.Evidence.Find(engine.ClientRefused) != nil
		if found && (kind == "" || refused || story.Evidence.Find(kind) != nil) {
			result.Stories = append(result.Stories, story)
		}
	}
	result.More = len(result.Stories) > maxRows // a member may have omitted some, so the counts of a summary may be too low
	if summary {
		result.Stories = Summarize(result.Stories)
	}
	if !summary || !byPath { // the last owner of a path matters, however its session has ended
		slices.SortFunc(result.Stories, func(a, b *Story) int {
			return cmp.Or(cmp.Compare(rank(b, kind), rank(a, kind)), cmp.Compare(a.Session, b.Session))
		})
	}
	result.More = result.More || len(result.Stories) > limit
	result.Stories = result.Stories[:min(len(result.Stories), limit)]
	return result, nil
}

// search returns the newest sessions that match. The limit applies to each member, kind and class.
func (s *Service) search(ctx context.Context, kinds []engine.ClientEventKind, filter string, limit int) []messages.SessionID {
	found := make([][]messages.SessionID, len(kinds))
	var all sync.WaitGroup
	for i, kind := range kinds {
		all.Go(func() { // the query for the events reports the missing members
			answers, _ := askAll[[]messages.SessionID](ctx, s, callSearch, searchRequest{Kind: kind, Filter: filter, Limit: limit})
			for _, a := range answers {
				found[i] = append(found[i], a.Value...)
			}
		})
	}
	all.Wait()
	ids := slices.Concat(found...)
	slices.Sort(ids)
	return slices.Compact(ids)
}

// rank returns a number that is higher for the stories that a search lists first.
func rank(story *Story, kind engine.ClientEventKind) int64 {
	e := cmp.Or(story.Evidence.Find(kind), &story.Evidence.Events[len(story.Evidence.Events)-1])
	if story.Reason == messages.EndClosed.String() && !story.Refused && (kind == engine.SessionEnded || len(story.Events) == 1) {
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
