package words

import (
	"bytes"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature"
)

// dumpCommand tells when which sessions expire, and which ephemeral nodes they hold.
var dumpCommand = command{run: runDump, Info: Info{
	word: "dump", Names: []string{"dump"},
	Help: "Sessions by expiry time, and the ephemeral nodes of each session.",
}}

// dumpResult: the keys of Expiry are milliseconds since 1970.
type dumpResult struct {
	Expiry     map[int64][]messages.SessionID  `json:"expiry_time_to_session_ids"`
	Ephemerals map[messages.SessionID][]string `json:"session_id_to_ephemeral_paths"`
	conns      map[int64][]dumpConn            // by the time at which they are closed if nothing is heard of them
	zone       *time.Location
	learner    bool
	sessions   []messages.SessionInfo // of a learner, which doesn't know when they expire
	global     map[int64][]messages.SessionID
	local      map[int64][]messages.SessionID // nil where there are no local sessions
}

type dumpConn struct {
	remote  string
	session messages.SessionID
}

func runDump(env *Environment, _ url.Values) (commandResult, error) {
	r := dumpResult{
		Expiry: map[int64][]messages.SessionID{}, Ephemerals: env.ephemerals(), conns: map[int64][]dumpConn{},
		zone: env.Zone,
	}
	var err error
	if s, ok := env.Ensemble(); ok && s.State != messages.Leading {
		r.learner, r.sessions = true, env.sessions()
	} else if v := env.View(); v == nil {
		return nil, feature.ErrNotServing
	} else if r.global, err = r.add(env, v.Sessions); err != nil {
		return nil, err
	}
	if v := env.View(); v != nil && v.LocalSessions != nil {
		if r.local, err = r.add(env, v.LocalSessions); err != nil {
			return nil, err
		}
	}
	expires := r.expires()
	for _, e := range env.Runtime.Conns.All() {
		at, session := env.closing(e.Stats, expires)
		r.conns[at] = append(r.conns[at], dumpConn{remote: e.Stats.Remote, session: session})
	}
	return r, nil
}

// add queries a session tracker, adds its sessions to r.Expiry, and returns them grouped by expiry time.
func (r *dumpResult) add(env *Environment, tracker *actor.PID) (map[int64][]messages.SessionID, error) {
	report, err := env.Ask[messages.SessionReport](tracker, &messages.SessionQuery{})
	if err != nil {
		return nil, err
	}
	sets := map[int64][]messages.SessionID{}
	for _, b := range report.Buckets {
		at := env.wallOf(b.Deadline).UnixMilli()
		sets[at] = append(sets[at], b.Sessions...)
		r.Expiry[at] = append(r.Expiry[at], b.Sessions...)
	}
	return sets, nil
}

// expires tells when each session does.
func (r *dumpResult) expires() map[messages.SessionID]int64 {
	expires := map[messages.SessionID]int64{}
	for at, sessions := range r.Expiry {
		for _, s := range sessions {
			expires[s] = at
		}
	}
	return expires
}

// sessions lists those of the tree, by id.
func (env *Environment) sessions() (list []messages.SessionInfo) {
	if v := env.View(); v != nil {
		v.Tree.Read(func(t *tree.Tree) { list = t.Sessions() })
	}
	return list
}

// closing is when a silent connection ends: with its session, or when it had time enough to open one. A learner doesn't
// know when a session ends and goes by the last answer to its client.
func (env *Environment) closing(s *engine.ConnStats, expires map[messages.SessionID]int64) (int64, messages.SessionID) {
	session := messages.SessionID(s.Session.Load())
	if at, ok := expires[session]; ok {
		return at, session
	}
	if session != 0 && env.Board != nil {
		return max(s.LastReply.Load(), s.Established) + int64(s.Timeout.Load()), session
	}
	return s.Established + env.Config.Client.SessionlessTimeout.Milliseconds(), session
}

func (env *Environment) ephemerals() map[messages.SessionID][]string {
	m := map[messages.SessionID][]string{}
	if v := env.View(); v != nil {
		v.Tree.Read(func(t *tree.Tree) {
			for _, id := range t.EphemeralOwners() {
				m[id] = t.Ephemerals(id)
			}
		})
	}
	return m
}

func (r dumpResult) text(w *bytes.Buffer) {
	w.WriteString("SessionTracker dump:\n")
	id, title := func(id messages.SessionID) string { return id.String() }, "Session"
	if r.local != nil {
		dumpSets(w, r.zone, "Local Session", r.local, id)
		title = "Global Session"
	}
	if r.learner {
		fmt.Fprintf(w, "Global Sessions(%d):\n", len(r.sessions))
		for _, s := range r.sessions {
			fmt.Fprintf(w, "%v\t%dms\n", s.Session, s.Timeout)
		}
	} else {
		dumpSets(w, r.zone, title, r.global, id)
	}
	fmt.Fprintf(w, "ephemeral nodes dump:\nSessions with Ephemerals (%d):\n", len(r.Ephemerals))
	var conns bytes.Buffer
	conns.WriteString("Connections dump:\n")
	dumpSets(&conns, r.zone, "Connections", r.conns, func(c dumpConn) string {
		return fmt.Sprintf("ip: /%s sessionId: %v", c.remote, c.session)
	})
	w.Grow(pathsBytes(r.Ephemerals) + conns.Len())
	writePaths(w, r.Ephemerals, ":")
	w.Write(conns.Bytes())
}

// dumpSets prints what is grouped by a time, earliest first.
func dumpSets[T any](w *bytes.Buffer, zone *time.Location, title string, sets map[int64][]T, show func(T) string) {
	total := 0
	for _, members := range sets {
		total += len(members)
	}
	fmt.Fprintf(w, "%s Sets (%d)/(%d):\n", title, len(sets), total)
	for _, at := range slices.Sorted(maps.Keys(sets)) {
		fmt.Fprintf(w, "%d expire at %s:\n", len(sets[at]), javaDate(time.UnixMilli(at).In(zone)))
		for _, m := range sets[at] {
			fmt.Fprintf(w, "\t%s\n", show(m))
		}
	}
}
