package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/internal/loopback"
)

const (
	sessionIdle    = time.Minute      // a user's session is closed after this long without requests
	sessionTimeout = 10 * time.Second // how long to wait for the server to serve again, as after a leader change
	maxSessions    = 256              // maximum number of concurrent user sessions
)

// errNotServing reports that the server cannot handle client requests.
var errNotServing = errors.New("this server is not serving clients: check the overview, or use another member")

// missingSchemes returns the authentication schemes of which the caller must use one before it may read nodes, or nil if it need not log
// in. The console requires what the client port requires, so that an admin port without access control cannot be used to bypass that.
func (s *Service) missingSchemes(caller access.Caller) []string {
	required := s.env.Config.Access.RequiredSchemes()
	proved := func(id messages.Identity) bool { return slices.Contains(required, id.Scheme) }
	if s.env.Config.AdminAccess.Required || slices.ContainsFunc(caller.IDs, proved) {
		return nil
	}
	return required
}

// connect opens a session for caller.
func (s *Service) connect(ctx context.Context, caller access.Caller, onEvent func(client.Event)) (*client.Client, error) {
	if required := s.missingSchemes(caller); required != nil {
		return nil, feature.Failf(http.StatusForbidden, "this ensemble shows nodes only to users authenticated with the scheme %s: log "+
			"in at the top of the page. For sasl, use a name and password from the server's JAAS file or sasl.users. With admin.auth=true, a "+
			"role on the admin port is sufficient", strings.Join(required, " or "))
	}
	if err := s.awaitLeader(ctx); err != nil {
		return nil, err
	}
	c, err := s.dial(loopback.WithVia(ctx, "console"), caller.Address, slices.Clone(caller.IDs), onEvent)
	if err != nil {
		return nil, feature.Failf(http.StatusServiceUnavailable, "%w (%w)", errNotServing, err)
	}
	return c, nil
}

// sessions holds the sessions of the active console users.
type sessions struct {
	connect func(ctx context.Context, caller access.Caller, onEvent func(client.Event)) (*client.Client, error)
	// awaitLeader returns an error if the server has no quorum.
	awaitLeader func(ctx context.Context) error

	mu     sync.Mutex
	all    map[string]*session
	closed bool
}

type session struct {
	opening sync.Mutex // held while the session is being opened
	client  *client.Client
	idle    *time.Timer
	before  messages.Zxid // see firstDelete; sessions.mu protects it
}

// of returns the session for the caller's address and identities. Each purpose has a separate one.
func (s *sessions) of(ctx context.Context, caller access.Caller, purpose string) (*client.Client, error) {
	if err := s.awaitLeader(ctx); err != nil { // an open session would wait for the server, too
		return nil, err
	}
	u, err := s.find(keyOf(caller, purpose))
	if err != nil {
		return nil, err
	}
	u.opening.Lock()
	defer u.opening.Unlock()
	if u.client != nil && u.client.Err() == nil {
		return u.client, nil
	}
	ctx, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()
	c, err := s.connect(ctx, caller, nil)
	if err != nil {
		return nil, err
	}
	u.client = c
	return c, nil
}

func (s *sessions) find(key string) (*session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	u := s.all[key]
	switch {
	case s.closed:
		return nil, feature.Fail(503, errNotServing)
	case u != nil:
		u.idle.Reset(sessionIdle)
		return u, nil
	case len(s.all) >= maxSessions:
		return nil, feature.Failf(503, "the console has reached its limit of %d concurrent users", maxSessions)
	case s.all == nil:
		s.all = map[string]*session{}
	}
	u = &session{}
	u.idle = time.AfterFunc(sessionIdle, func() { s.end(key, u) })
	s.all[key] = u
	return u, nil
}

// firstDelete returns a zxid from before the first delete of a session, or 0 if it has deleted nothing. The argument before is that zxid
// for the current request.
func (s *sessions) firstDelete(caller access.Caller, purpose string, before messages.Zxid) messages.Zxid {
	s.mu.Lock()
	defer s.mu.Unlock()
	u := s.all[keyOf(caller, purpose)]
	if u == nil {
		return before
	}
	u.before = cmp.Or(u.before, before)
	return u.before
}

// release closes a session before it is idle.
func (s *sessions) release(caller access.Caller, purpose string) {
	key := keyOf(caller, purpose)
	s.mu.Lock()
	u := s.all[key]
	s.mu.Unlock()
	if u != nil && u.idle.Stop() {
		s.end(key, u)
	}
}

func (s *sessions) end(key string, u *session) {
	s.mu.Lock()
	if s.all[key] == u {
		delete(s.all, key)
	}
	s.mu.Unlock()
	u.opening.Lock()
	defer u.opening.Unlock()
	if u.client != nil {
		_ = u.client.Close() // on failure, the session expires after its timeout
	}
}

func (s *sessions) close() {
	s.mu.Lock()
	s.closed = true
	all := s.all
	s.all = nil
	s.mu.Unlock()
	for _, u := range all {
		u.idle.Stop()
		u.opening.Lock()
		if u.client != nil {
			u.client.Abandon()
		}
		u.opening.Unlock()
	}
}

func keyOf(caller access.Caller, purpose string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%q %q", purpose, caller.Address)
	for _, id := range caller.IDs {
		fmt.Fprintf(&b, " %q:%q", id.Scheme, id.ID)
	}
	return b.String()
}
