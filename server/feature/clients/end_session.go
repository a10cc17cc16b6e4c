package clients

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/internal/access"
)

const (
	// endTimeout is how long the leader may take to close a session and delete all its ephemerals.
	endTimeout = 20 * time.Second
	// pollInterval is how often End checks whether the session is closed. resendInterval is how often it repeats the request, because the
	// leader may have changed.
	pollInterval, resendInterval = 5 * time.Millisecond, time.Second
)

// Ended reports a session that was ended and the number of ephemerals deleted with it.
type Ended struct {
	Session    ID  `json:"session"`
	Ephemerals int `json:"ephemerals"`
}

// Legacy describes the effects of ending a session.
type Legacy struct {
	Ephemerals int       `json:"ephemerals"`
	Paths      []string  `json:"paths"` // the paths of the first ephemerals
	Passes     []Pass    `json:"passes"`
	Missing    []Missing `json:"missing"`
	// Hidden counts the ephemerals that are omitted from Paths because of ACLs. Passes omits their locks.
	Hidden int `json:"hidden,omitempty"`
}

// Pass describes a lock, or a similar recipe, that other sessions would acquire if a session ended.
type Pass struct {
	Path   string  `json:"path"`
	Recipe string  `json:"recipe"`
	To     []Place `json:"to"` // empty if no session would acquire it
	// Waiters is true if other sessions wait, even if further holders keep them from acquiring it.
	Waiters bool `json:"waiters,omitempty"`
}

// maxPasses is the maximum number of lock queues examined for successors.
const maxPasses = 200

// Legacy returns the ephemerals that would be deleted with a session, and the sessions that would acquire its locks.
func (s *Service) Legacy(ctx context.Context, session messages.SessionID) (*Legacy, error) {
	v := s.env.View()
	if v == nil {
		return nil, ErrNotServing
	}
	l := &Legacy{Paths: []string{}, Passes: []Pass{}}
	open := false
	v.Tree.Read(func(t *tree.Tree) {
		_, open = t.Session(session)
		l.Ephemerals, _ = t.EphemeralUse(session)
		l.Paths = append(l.Paths, t.EphemeralPage(session, 0, maxPaths)...)
	})
	if !open {
		return nil, ErrNoSession
	}
	visible := s.visibleTo(ctx)
	l.Paths, l.Hidden = visible.Paths(l.Paths)
	holds := func(p Place) bool { return p.Session == ID(session) && p.Holds }
	waits := func(p Place) bool { return p.Session != ID(session) && !p.Holds }
	seen := map[string]bool{}
	for _, path := range l.Paths {
		at := messages.ParentPath(path)
		if _, _, ok := splitSequence(messages.BaseName(path)); !ok || seen[at] || len(seen) >= maxPasses {
			continue
		}
		seen[at] = true
		if line, err := s.lineOf(at, visible); err == nil && line.Recipe != RecipeSequence && slices.ContainsFunc(line.Places, holds) {
			to := append([]Place{}, successors(line.Places, ID(session))...)
			l.Passes = append(l.Passes, Pass{Path: at, Recipe: line.Recipe, To: to, Waiters: slices.ContainsFunc(line.Places, waits)})
		}
	}
	var next [][]Place
	for _, pass := range l.Passes {
		next = append(next, pass.To)
	}
	l.Missing = s.nameClients(ctx, next...)
	return l, nil
}

// End closes a session as if it had expired, regardless of which member its client is connected to. It returns once the session and its
// ephemerals are gone from this server's tree.
func (s *Service) End(ctx context.Context, session messages.SessionID) (*Ended, error) {
	v := s.env.View()
	if v == nil || v.Writes == nil {
		return nil, ErrNotServing
	}
	open, ephemerals := sessionState(v.Tree, session)
	if !open {
		return nil, s.notOpen(ctx, session)
	}
	caller := access.CallerOf(ctx)
	users := usersOf(caller.IDs)
	operator := cmp.Or(strings.Join(append(users[:min(len(users), 1)], caller.Address), " at "), "the program that embeds the server")
	decision := engine.ClientEvent{Kind: engine.SessionCondemned, Session: session, Reason: messages.EndOperator, Text: operator}
	s.env.Runtime.Metrics.Notify(decision)
	ctx, cancel := context.WithTimeout(ctx, endTimeout)
	defer cancel()
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for n := 0; ; n++ {
		if n%int(resendInterval/pollInterval) == 0 {
			s.requestClose(session)
		}
		if v := s.env.View(); v != nil {
			if open, left := sessionState(v.Tree, session); !open && left == 0 {
				return &Ended{Session: ID(session), Ephemerals: ephemerals}, nil
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil, fmt.Errorf("the leader did not end session %v within %v", session, endTimeout)
		}
	}
}

// requestClose sends the request that the leader's session tracker sends when a session expires. The request follows the normal write
// path from any member, so leaders of all releases understand it. The leader drops the request if the session has already ended.
func (s *Service) requestClose(session messages.SessionID) {
	if v := s.env.View(); v != nil && v.Writes != nil {
		end := messages.Request{Session: session, Op: messages.OpCloseSession}
		s.env.Runtime.System.Root.Send(v.Writes, &messages.Requests{Items: []messages.Request{end}})
	}
}

func sessionState(shared *tree.Shared, session messages.SessionID) (open bool, ephemerals int) {
	shared.Read(func(t *tree.Tree) {
		_, open = t.Session(session)
		ephemerals, _ = t.EphemeralUse(session)
	})
	return open, ephemerals
}

// notOpen returns the reason why a session that is not in the tree cannot be ended. A connection alone does not prove that it is a local
// session, because the connection of a session that has just ended closes a moment later.
func (s *Service) notOpen(ctx context.Context, session messages.SessionID) error {
	if !s.localSessions {
		return ErrNoSession
	}
	if _, err := s.Holder(ctx, session); err == nil {
		return errors.New("this is a local session (localSessionsEnabled): only the client's own server knows it, and it owns no nodes")
	}
	return ErrNoSession
}
