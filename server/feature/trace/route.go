package trace

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine/timeline"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	roundInterval = 200 * time.Millisecond
	idleInterval  = time.Second
	// writeTimeout disconnects a reader that takes nothing for so long.
	writeTimeout = 20 * time.Second

	// holdsCall returns a member's timeline.Holds.
	holdsCall    = "trace.holds"
	holdsTimeout = time.Second
)

// Start adds the route /trace, and lets the command slow_writes see the leader's custom stages.
func Start(env *words.Environment) (feature.Parts, error) {
	if env.Members == nil {
		return feature.Parts{}, nil
	}
	env.Members.Handle(traceCall, newRecorder(env.Runtime, env.Members.Self()).serve)
	env.Members.Handle(holdsCall, func(_ context.Context, _ *members.Request, response io.Writer) error {
		return json.NewEncoder(response).Encode(env.Runtime.Metrics.Timeline.Holds())
	})
	env.StageHolds = func() []timeline.Hold { return holds(env) }
	running, stop := context.WithCancel(context.Background())
	route := feature.Route{
		Pattern: "GET /trace", Need: access.Viewer, SameOrigin: true,
		Parameters: []string{"path", "session", "user", "address", "errors", "slower", "actors", "for"},
		Handler:    func(w http.ResponseWriter, r *http.Request) { serve(running, env, w, r) },
	}
	return feature.Parts{Stop: stop, Routes: []feature.Route{route}}, nil
}

// holds returns the holds of this member, and those of its leader if a stage there can delay writes.
func holds(env *words.Environment) []timeline.Hold {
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

func parse(query url.Values) (a arguments, duration time.Duration, err error) {
	a.Query = query
	if _, err = ParseFilter(query); err != nil {
		return a, 0, err
	}
	if a.Actors, err = strconv.ParseBool(cmp.Or(query.Get("actors"), "false")); err != nil {
		return a, 0, fmt.Errorf("invalid actors %q: use true or false", query.Get("actors"))
	}
	if duration, err = notation.Duration(cmp.Or(query.Get("for"), "0")); err != nil || duration < 0 {
		return a, 0, fmt.Errorf("invalid for %q: use a duration such as 30s", query.Get("for"))
	}
	return a, duration, nil
}

// serve streams a trace as JSON lines, until its duration is over, the reader leaves or running is canceled.
func serve(running context.Context, env *words.Environment, w http.ResponseWriter, r *http.Request) {
	args, duration, err := parse(r.URL.Query())
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(running, cancel)()
	caller := access.CallerOf(ctx)
	args.Reader, args.Admin = caller.Address, caller.Role == access.Admin
	c := &collector{calls: env.Members, args: args, wallMs: env.Runtime.Clock.WallMs, sources: map[messages.ServerID]*source{}}
	events := c.round(ctx)
	if c.refusal != nil {
		http.Error(w, c.refusal.Error(), http.StatusServiceUnavailable)
		return
	}
	feature.SetContentType(w, "application/x-ndjson")
	out := &stream{env: env, w: w, caller: caller, path: args.Query.Get("path")}
	began, ticker := time.Now(), time.NewTicker(roundInterval)
	defer ticker.Stop()
	for over := false; !over; {
		if out.send(events) != nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		over = duration > 0 && time.Since(began) >= duration
		events = c.round(ctx)
	}
	if len(c.waiting) > 0 {
		events = append(events, c.round(ctx)...)
	}
	_ = out.send(append(events, Event{Type: End, Time: c.wallMs(), Member: env.Members.Self()})) // the reader notices a failure
}

// stream writes the events that a caller may see.
type stream struct {
	env    *words.Environment
	w      http.ResponseWriter
	caller access.Caller
	path   string // of the filter
	idleAt time.Time
	blind  bool // the caller has been notified that it cannot see below the path
}

func (s *stream) send(events []Event) error {
	control := http.NewResponseController(s.w)
	_ = control.SetWriteDeadline(time.Now().Add(writeTimeout)) // without deadlines, a disconnect is still detected
	buffer := bufio.NewWriterSize(s.w, 32<<10)
	lines := json.NewEncoder(buffer) // Flush reports its errors
	if time.Since(s.idleAt) >= idleInterval {
		s.idleAt = time.Now()
		_ = lines.Encode(Event{Type: Idle, Time: s.env.Runtime.Clock.WallMs(), Member: s.env.Members.Self()})
	}
	visible := access.NewFilter(s.env.View(), s.env.Auth, s.caller)
	for i := range events {
		e := &events[i]
		if hide(e, s.path, visible) {
			_ = lines.Encode(e)
		}
	}
	blind := s.path != "" && !visible.PastPath(messages.JoinPath(s.path, "child"))
	if blind && !s.blind {
		_ = lines.Encode(Event{
			Type: Missing, Time: s.env.Runtime.Clock.WallMs(), Member: s.env.Members.Self(),
			Text: "requests below the path are omitted while you cannot list it: check that it exists, its ACLs, and that there is a leader",
		})
	}
	s.blind = blind
	if err := buffer.Flush(); err != nil {
		return err
	}
	return control.Flush()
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
