package restore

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
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/stages"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

const (
	historyCall         = "audited-sessions"    // looks up the owners of sessions on a member
	auditTimeout        = 20 * time.Second      // timeout for the members to search their audit logs
	cancelDelay         = 50 * time.Millisecond // lets the calls that are no longer needed finish connecting
	defaultHistoryLimit = 50                    // number of changes, unless the caller sets a limit
	deletedPageSize     = 1000                  // nodes in one response of getDeleted
)

// GetHistory returns the newest changes to a node.
var GetHistory = adminport.Endpoint[HistoryRequest, *history.Changes]{Pattern: "GET /history", JSONErrors: true}

// HistoryRequest is the request of GetHistory.
type HistoryRequest struct {
	Path      string        `param:"path"`
	All       bool          `param:"all" empty:"true"`     // include the descendants
	Deleted   bool          `param:"deleted" empty:"true"` // list only the deleted children
	Limit     *int          `param:"limit" empty:""`
	SinceTime time.Time     `param:"since_ms" empty:""`
	Since     messages.Zxid `param:"since" empty:""`
}

// getValue returns the value that a node had immediately after a transaction, as clients read it.
var getValue = adminport.Endpoint[valueRequest, adminport.None]{Pattern: "GET /history/value", JSONErrors: true}

type valueRequest struct {
	HistoryRequest
	Zxid messages.Zxid `param:"zxid"`
}

// getDeleted lists the nodes that an undelete would restore.
var getDeleted = adminport.Endpoint[deletedRequest, *history.Listing]{Pattern: "GET /history/deleted", JSONErrors: true}

type deletedRequest struct {
	Path string        `param:"path"`
	Skip int           `param:"skip"`
	Zxid messages.Zxid `param:"zxid" empty:""`
}

func checkPath(name, path string) error {
	if messages.ValidPath(path) {
		return nil
	}
	return feature.Failf(http.StatusBadRequest, "%s: invalid path %q: it must start with / and must not end with /", name, path)
}

func (q HistoryRequest) query() (history.Query, error) {
	query := history.Query{Path: q.Path, Below: q.All, Deleted: q.Deleted, Limit: *cmp.Or(q.Limit, new(defaultHistoryLimit)), Since: q.Since}
	if !q.SinceTime.IsZero() {
		query.SinceMs = q.SinceTime.UnixMilli()
	}
	if query.Limit < 1 || query.Limit > history.MostChanges {
		return query, feature.Failf(http.StatusBadRequest, "invalid limit %d: must be a number from 1 to %d", query.Limit, history.MostChanges)
	}
	return query, checkPath("path", q.Path)
}

var errNotServing = errcode.NoLeader.Mark(errors.New("this server is not currently serving"))

// openHistory takes a slot for a call, and returns this server's history.
func (s *Service) openHistory(c *feature.Call, slots feature.Slots) (history.Source, error) {
	if err := c.Acquire(slots, feature.MaxQueryLag); err != nil {
		return history.Source{}, err
	}
	v := s.env.View()
	if v == nil {
		return history.Source{}, feature.Fail(http.StatusServiceUnavailable, errNotServing)
	}
	return history.Source{
		FS: s.env.FS, Store: s.env.Store, Upto: v.Tree.LastZxid(), Archive: s.env.Config.Backup.Dir, Keys: s.backups.Keys, Tree: v.Tree,
	}, nil
}

func (s *Service) history(c *feature.Call, q HistoryRequest) (*history.Changes, error) {
	query, err := q.query()
	if err != nil {
		return nil, err
	}
	from, err := s.openHistory(c, s.backups.HistorySlots)
	if err != nil {
		return nil, err
	}
	query.Decode = s.shownValues()
	found, err := history.Read(c.Context(), from, query)
	if err == nil {
		s.nameUsers(c.Context(), found)
	}
	return found, err
}

func (s *Service) value(c *feature.Call, q valueRequest) error {
	if _, err := q.query(); err != nil {
		return err
	}
	if q.Zxid == 0 {
		return feature.Failf(http.StatusBadRequest, "the parameter zxid is required, for example zxid=0x100000005")
	}
	from, err := s.openHistory(c, s.backups.HistorySlots)
	if err != nil {
		return err
	}
	data, err := history.Value(c.Context(), from, q.Path, q.Zxid)
	if errors.Is(err, history.ErrNoValue) {
		return feature.Fail(http.StatusNotFound, err)
	}
	if err != nil {
		return err
	}
	data, err = s.plain(s.codecs(), q.Path, data)
	if err != nil { // the caller may write the value back, which would encode the stored form again
		return feature.Fail(http.StatusConflict, err)
	}
	feature.SetContentType(c.Writer, "application/octet-stream")
	_, _ = c.Writer.Write(data)
	return nil
}

func (s *Service) deleted(c *feature.Call, q deletedRequest) (*history.Listing, error) {
	if err := checkPath("path", q.Path); err != nil {
		return nil, err
	}
	from, err := s.openHistory(c, s.backups.HistorySlots)
	if err != nil {
		return nil, err
	}
	found, err := findSubtree(c.Context(), from, q.Path, 0, q.Zxid)
	if err != nil {
		return nil, err
	}
	return found.List(q.Skip, deletedPageSize, s.shownValues()), nil
}

// findSubtree is like history.Find. Unless shown is 0, it is the zxid of the deletion that the user has seen, and a later one is an error.
// An earlier one is not, because Find ignores the sweep of a container that an interrupted undelete has left.
func findSubtree(ctx context.Context, from history.Source, path string, at, shown messages.Zxid) (*history.Subtree, error) {
	found, err := history.Find(ctx, from, path, at)
	if err != nil {
		return nil, BuildError(http.StatusNotFound, err)
	}
	if shown != 0 && (found.At > shown || shown > from.Upto) {
		return nil, feature.Failf(http.StatusConflict, "the latest deletion of %s on this server is at %v, not at %v: find it again in the "+
			"history of its parent", path, found.At, shown)
	}
	return found, nil
}

// nameUsers adds the user and address of each change's session.
func (s *Service) nameUsers(ctx context.Context, found *history.Changes) {
	var sessions []messages.SessionID
	for i := range found.Changes {
		if id := found.Changes[i].Session; id != 0 && !slices.Contains(sessions, id) {
			sessions = append(sessions, id)
		}
	}
	name, notes := s.authors(ctx, sessions)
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
func (s *Service) authors(ctx context.Context, sessions []messages.SessionID) (name func(*history.Change), notes []string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var remembered func(messages.SessionID, int64) ([]string, string)
	var query sync.WaitGroup
	query.Go(func() { remembered = s.clients.Authors(ctx, sessions) })
	audited, notes := s.audited(ctx, sessions)
	if len(audited) == len(sessions) {
		time.AfterFunc(cancelDelay, cancel)
	}
	query.Wait()
	return func(c *history.Change) {
		if known, ok := audited[c.Session.String()]; ok {
			c.User = known.User
			c.Address = known.Address
			return
		}
		users, address := remembered(c.Session, c.TimeMs)
		// The audit log also names an anonymous client by its address.
		c.User, c.Address, c.Remembered = cmp.Or(strings.Join(users, ","), address), address, address != ""
	}, notes
}

// audited looks up the user and address of each session in the audit logs. A change is recorded only in the audit log of the server
// that its client was connected to, so all members are queried. If some sessions are not found, notes lists possible reasons.
func (s *Service) audited(ctx context.Context, sessions []messages.SessionID) (users map[string]stages.AuditedSession, notes []string) {
	users = map[string]stages.AuditedSession{}
	if len(sessions) == 0 {
		return users, nil
	}
	ctx, cancel := context.WithTimeout(ctx, auditTimeout)
	defer cancel()
	ids := s.env.Members.IDs()
	arrived := make(chan int)
	answers := make([]members.Answer[[]stages.AuditedSession], len(ids))
	for i, id := range ids {
		go func() {
			answers[i].ID = id
			answers[i].Value, answers[i].Err = members.Ask[[]stages.AuditedSession](ctx, s.env.Members, id, historyCall, sessions)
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
