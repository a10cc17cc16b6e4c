package trace

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine/timeline"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

const (
	roundInterval = 200 * time.Millisecond
	idleInterval  = time.Second

	// holdsCall returns a member's timeline.Holds.
	holdsCall    = "trace.holds"
	holdsTimeout = time.Second
)

// follow streams a trace until its duration is over, the reader leaves or the server stops.
var follow = adminport.Endpoint[followRequest, Event]{Pattern: "GET /trace", Strict: true}

// followRequest omits the parameters of the Filter, which each member parses for itself.
type followRequest struct {
	Actors bool          `param:"actors" empty:""`
	For    time.Duration `param:"for" empty:""`
}

// Start starts the feature.
func Start(env *feature.Env) feature.Parts {
	env.Members.Handle(traceCall, newRecorder(env.Runtime, env.Members.Self()).serve)
	env.Members.Handle(holdsCall, func(_ context.Context, _ *members.Request, response io.Writer) error {
		return json.NewEncoder(response).Encode(env.Runtime.Metrics.Timeline.Holds())
	})
	running, stop := context.WithCancel(context.Background())
	route := env.HandleStream(follow, feature.Rule{Need: access.Viewer, SameOrigin: true}, (&service{env, running}).serve)
	route.Parameters = append([]string{"path", "session", "user", "address", "errors", "slower"}, route.Parameters...)
	return feature.Parts{Stop: stop, Routes: []feature.Route{route}}
}

type service struct {
	env     *feature.Env
	running context.Context //nolint:containedctx // it ends the streams when the server stops
}

// Holds returns the holds of this member, and those of its leader if a stage there can delay writes.
func Holds(env *feature.Env) []timeline.Hold {
	own := env.Runtime.Metrics.Timeline.Holds()
	onLeader := func(s custom.Active) bool { return s.Place == custom.BeforePrep || s.Place == custom.BeforeProposal }
	status, member := env.Ensemble()
	if !member || status.Leader == 0 || !slices.ContainsFunc(env.Stages, onLeader) {
		return own
	}
	ctx, cancel := context.WithTimeout(context.Background(), holdsTimeout)
	defer cancel()
	leaders, _ := members.Ask[[]timeline.Hold](ctx, env.Members, status.Leader, holdsCall, nil) // the parts still have the time
	return append(own, leaders...)
}

func (s *service) serve(call *feature.Call, q followRequest, send func(...Event) error) error {
	env := s.env
	args := arguments{Query: call.URL.Query(), Actors: q.Actors, Reader: call.Caller.Address, Admin: call.Caller.Role == access.Admin}
	if _, err := ParseFilter(args.Query); err != nil {
		return feature.Fail(http.StatusBadRequest, err)
	}
	if q.For < 0 {
		return feature.Failf(http.StatusBadRequest, "invalid for %q: use a duration such as 30s", q.For)
	}
	ctx, cancel := context.WithCancel(call.Context())
	defer cancel()
	defer context.AfterFunc(s.running, cancel)()
	c := &collector{calls: env.Members, args: args, wallMs: env.Runtime.Clock.WallMs, sources: map[messages.ServerID]*source{}}
	events := c.round(ctx)
	if c.refusal != nil {
		return feature.Fail(http.StatusServiceUnavailable, c.refusal)
	}
	out := &stream{env: env, write: send, caller: call.Caller, path: args.Query.Get("path")}
	began, ticker := time.Now(), time.NewTicker(roundInterval)
	defer ticker.Stop()
	for over := false; !over; {
		if err := out.send(events); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		over = q.For > 0 && time.Since(began) >= q.For
		events = c.round(ctx)
		if ctx.Err() != nil { // an interrupted round reports healthy members as missing
			return nil
		}
	}
	if len(c.waiting) > 0 {
		events = append(events, c.round(ctx)...)
	}
	return out.send(append(events, Event{Type: End, Time: c.wallMs(), Member: env.Members.Self()}))
}

// stream writes the events that a caller may see.
type stream struct {
	env    *feature.Env
	write  func(...Event) error
	caller access.Caller
	path   string // of the filter
	idleAt time.Time
	blind  bool // the caller has been notified that it cannot see below the path
}

func (s *stream) send(events []Event) error {
	var lines []Event
	if time.Since(s.idleAt) >= idleInterval {
		s.idleAt = time.Now()
		lines = append(lines, Event{Type: Idle, Time: s.env.Runtime.Clock.WallMs(), Member: s.env.Members.Self()})
	}
	visible := access.NewFilter(s.env.View(), s.env.Auth, s.caller)
	for i := range events {
		e := &events[i]
		if hide(e, s.path, visible) {
			lines = append(lines, *e)
		}
	}
	blind := s.path != "" && !visible.PastPath(messages.JoinPath(s.path, "child"))
	if blind && !s.blind {
		lines = append(lines, Event{
			Type: Missing, Time: s.env.Runtime.Clock.WallMs(), Member: s.env.Members.Self(),
			Text: "requests below the path are omitted while you cannot list it: check that it exists, its ACLs, and that there is a leader",
		})
	}
	s.blind = blind
	return s.write(lines...)
}

// hide removes the parts of an event that the caller may not see, and reports whether it may see the rest. An event that a filter has
// selected by a hidden path would reveal that the path is in use. The name of a stage's child may be derived from a path.
func hide(e *Event, filter string, visible *access.Filter) (show bool) {
	if visible.All() {
		return true
	}
	if e.Path != "" && !visible.PastPath(e.Path) {
		e.Path, e.PathHidden = "", true
	}
	for i := range e.Steps {
		if stage, name, _ := strings.Cut(e.Steps[i].Actor, "/"); name != "" && name != "actor" {
			e.Steps[i].Actor = stage + "/child"
		}
	}
	switch e.Type {
	case Request, Waiting:
		return filter == "" || e.Path != ""
	case Dropped:
		return visible.PastPath(filter)
	}
	return true
}
