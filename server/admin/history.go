package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/stages"
)

const (
	historyCall         = "audited-sessions"    // looks up the owners of sessions on a member
	auditTimeout        = 20 * time.Second      // timeout for the members to search their audit logs
	cancelDelay         = 50 * time.Millisecond // lets the calls that are no longer needed finish connecting
	defaultHistoryLimit = 50                    // number of changes, unless the caller sets a limit
)

// acquireSlot waits for a free slot and returns the writer for the response. If the server stays busy, it sends an error and
// returns false.
func (a *Server) acquireSlot(s slots, w http.ResponseWriter, r *http.Request) (paced http.ResponseWriter, release func(), ok bool) {
	if err := s.acquire(r.Context()); err != nil {
		a.fail(w, http.StatusServiceUnavailable, err)
		return nil, nil, false
	}
	paced, finish := pacedResponseWithin(w, maxHistoryLag)
	return paced, func() { finish(); s.release() }, true
}

// withHistory calls respond with this server's history while it holds a slot. If the server is busy or not serving, it sends an error.
func (a *Server) withHistory(s slots, w http.ResponseWriter, r *http.Request, respond func(http.ResponseWriter, history.Source)) {
	w, release, ok := a.acquireSlot(s, w, r)
	if !ok {
		return
	}
	defer release()
	v := a.env.View()
	if v == nil {
		a.fail(w, http.StatusServiceUnavailable, errNotServing)
		return
	}
	respond(w, history.Source{
		FS: a.env.FS, Store: a.env.Store, Upto: v.Tree.LastZxid(), Archive: a.env.Config.Backup.Dir, Keys: a.env.BackupKeys, Tree: v.Tree,
	})
}

// fail sends an error as JSON.
func (a *Server) fail(w http.ResponseWriter, status int, err error) {
	errcode.Of(err).SetHeader(w)
	a.writeJSON(w, status, map[string]string{"error": err.Error()})
}

// historyRoute returns the changes to a node:
//
//	GET /history?path=/app                      the newest changes
//	GET /history?path=/app&all=true&limit=1000  including descendants
//	GET /history?path=/app&since=0x100000005    from a zxid on; since_ms takes a Unix time in milliseconds
func (a *Server) historyRoute(w http.ResponseWriter, r *http.Request) {
	q, err := historyQuery(r)
	if err != nil {
		a.fail(w, http.StatusBadRequest, err)
		return
	}
	a.withHistory(a.slots.history, w, r, func(w http.ResponseWriter, from history.Source) {
		found, err := history.Read(r.Context(), from, q)
		if err != nil {
			a.fail(w, http.StatusInternalServerError, err)
			return
		}
		a.nameUsers(r.Context(), found)
		a.writeJSON(w, http.StatusOK, found)
	})
}

func historyQuery(r *http.Request) (q history.Query, err error) {
	v := r.URL.Query()
	if q.Path = v.Get("path"); !messages.ValidPath(q.Path) {
		return q, fmt.Errorf("path: invalid path %q: it must start with / and must not end with /", q.Path)
	}
	if q.Below, err = flag(v, "all"); err != nil {
		return q, err
	}
	q.Limit = defaultHistoryLimit
	if text := v.Get("limit"); text != "" {
		if q.Limit, err = strconv.Atoi(text); err != nil || q.Limit < 1 || q.Limit > history.MostChanges {
			return q, fmt.Errorf("limit: %q is not a number from 1 to %d", text, history.MostChanges)
		}
	}
	if text := v.Get("since_ms"); text != "" {
		if q.SinceMs, err = notation.UnixMilli(text, time.Local); err != nil {
			return q, fmt.Errorf("invalid since_ms %q: %w", text, err)
		}
	}
	if text := v.Get("since"); text != "" {
		q.Since, err = parseZxid("since", text)
	}
	return q, err
}

func parseZxid(key, text string) (messages.Zxid, error) {
	n, err := strconv.ParseUint(strings.TrimPrefix(text, "0x"), 16, 64)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("%s: invalid zxid %q: use hexadecimal, for example 0x100000005", key, text)
	}
	return messages.Zxid(n), nil
}

// historyValueRoute returns the raw data that a node had immediately after a transaction:
//
//	GET /history/value?path=/app&zxid=0x100000005
func (a *Server) historyValueRoute(w http.ResponseWriter, r *http.Request) {
	q, err := historyQuery(r)
	if err == nil {
		q.Since, err = parseZxid("zxid", r.URL.Query().Get("zxid"))
	}
	if err != nil {
		a.fail(w, http.StatusBadRequest, err)
		return
	}
	a.withHistory(a.slots.history, w, r, func(w http.ResponseWriter, from history.Source) {
		data, err := history.Value(r.Context(), from, q.Path, q.Since)
		switch {
		case errors.Is(err, history.ErrNoValue):
			a.fail(w, http.StatusNotFound, err)
		case err != nil:
			a.fail(w, http.StatusInternalServerError, err)
		default:
			feature.SetContentType(w, "application/octet-stream")
			_, _ = w.Write(data)
		}
	})
}

// nameUsers adds the user and address of each change's session.
func (a *Server) nameUsers(ctx context.Context, found *history.Changes) {
	var sessions []messages.SessionID
	for i := range found.Changes {
		if id := found.Changes[i].Session; id != 0 && !slices.Contains(sessions, id) {
			sessions = append(sessions, id)
		}
	}
	name, notes := a.authors(ctx, sessions)
	complete := true
	for i := range found.Changes {
		c := &found.Changes[i]
		name(c)
		complete = complete && (c.Session == 0 || c.Address != "")
	}
	if complete {
		return
	}
	for _, note := range notes {
		found.Notes = append(found.Notes, "users and addresses: "+note)
	}
}

// authors returns a function that sets the user and address of a change, from the audit logs or else from the members' memory.
func (a *Server) authors(ctx context.Context, sessions []messages.SessionID) (name func(*history.Change), notes []string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var remembered func(messages.SessionID, int64) ([]string, string)
	var query sync.WaitGroup
	query.Go(func() { remembered = a.env.Clients.Authors(ctx, sessions) })
	audited, notes := a.audited(ctx, sessions)
	if len(audited) == len(sessions) {
		time.AfterFunc(cancelDelay, cancel)
	}
	query.Wait()
	return func(c *history.Change) {
		if s, ok := audited[c.Session.String()]; ok {
			c.User, c.Address = s.User, s.Address
			return
		}
		users, address := remembered(c.Session, c.TimeMs)
		// The audit log also names an anonymous client by its address.
		c.User, c.Address, c.Remembered = cmp.Or(strings.Join(users, ","), address), address, address != ""
	}, notes
}

// audited looks up the user and address of each session in the audit logs. A change is recorded only in the audit log of the server
// that its client was connected to, so all members are queried. If some sessions are not found, notes lists possible reasons.
func (a *Server) audited(ctx context.Context, sessions []messages.SessionID) (users map[string]stages.AuditedSession, notes []string) {
	users = map[string]stages.AuditedSession{}
	if len(sessions) == 0 {
		return users, nil
	}
	ctx, cancel := context.WithTimeout(ctx, auditTimeout)
	defer cancel()
	ids, arrived := a.env.Members.IDs(), make(chan int)
	answers := make([]members.Answer[[]stages.AuditedSession], len(ids))
	for i, id := range ids {
		go func() {
			answers[i].ID = id
			answers[i].Value, answers[i].Err = members.Ask[[]stages.AuditedSession](ctx, a.env.Members, id, historyCall, sessions)
			arrived <- i
		}()
	}
	for range ids {
		for _, s := range answers[<-arrived].Value {
			users[s.Session] = s
		}
		if len(users) == len(sessions) { // the others would search their whole logs
			time.AfterFunc(cancelDelay, cancel)
		}
	}
	if len(users) == len(sessions) {
		return users, nil
	}
	return users, problems(answers)
}

// problems returns one note for each distinct error that the members returned. A note starts with the ids of the members that returned
// the error, unless all of them did.
func problems[T any](answers []members.Answer[T]) (notes []string) {
	idsByError := map[string][]string{}
	for _, answer := range answers {
		if answer.Err != nil {
			text := strings.TrimPrefix(answer.Err.Error(), fmt.Sprintf("server %d: ", answer.ID)) // the prefix of errors from other members
			idsByError[text] = append(idsByError[text], strconv.Itoa(int(answer.ID)))
		}
	}
	for _, text := range slices.Sorted(maps.Keys(idsByError)) {
		if ids := idsByError[text]; len(ids) < len(answers) {
			text = fmt.Sprintf("server %s: %s", strings.Join(ids, ", "), text)
		}
		notes = append(notes, text)
	}
	return notes
}
