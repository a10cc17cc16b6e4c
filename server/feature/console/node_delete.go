package console

import (
	"errors"
	"net/http"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// below counts the nodes of a subtree: GET /console/api/node/below?path=/app. The response is a stream of Work lines, and its Result is a
// subtree.Counted.
func (s *Service) below(r *Request, progress func(int)) (any, error) {
	path, err := pathOf(r.Request)
	if err != nil {
		return nil, err
	}
	c, err := r.Client()
	if err != nil {
		return nil, err
	}
	return s.counter(subtree.Place{Client: c, Path: path, Progress: progress}).Count(r.Context())
}

func (s *Service) counter(p subtree.Place) subtree.Counter {
	return subtree.Counter{Place: p, Stat: s.storedStat, Guards: s.hasGuards()}
}

// Deletion is a page's request to delete a node.
type Deletion struct {
	Target
	Version int32  `json:"version"` // the expected version; if it is absent, any matches
	Below   bool   `json:"below"`   // delete the whole subtree
	Digest  string `json:"digest"`  // of the subtree that the user has confirmed; if it is absent, any matches
}

// Deleted is the result of a Deletion. It is also sent if the deletion stopped early.
type Deleted struct {
	Nodes int64 `json:"nodes"`
}

// partialError is the error of a deletion that has removed some nodes, in this attempt or an earlier one.
type partialError struct {
	error
	before messages.Zxid // the subtree was intact after this transaction
}

func (e *partialError) Unwrap() error { return e.error }

// deleteNode deletes a node: POST /console/api/node/delete. The response is a stream of Work lines.
func (s *Service) deleteNode(r *Request, progress func(int)) (any, error) {
	q := Deletion{Version: -1}
	if err := r.read(&q, 0); err != nil {
		return nil, err
	}
	if err := validPath(q.Path); err != nil {
		return nil, err
	}
	if messages.IsBuiltIn(q.Path) {
		return nil, badRequest("%s is built in and cannot be deleted", q.Path)
	}
	// An undelete restores everything that one session deleted in a row, so each deletion needs its own. An interrupted deletion keeps its
	// session for the next attempt.
	r.purpose = "delete " + q.Path
	var before messages.Zxid
	if v := s.env.View(); v != nil {
		before = v.Tree.LastZxid()
	}
	deleted, err := r.delete(&q, progress)
	if deleted == 0 {
		before = 0
	}
	before = s.sessions.firstDelete(r.Caller, r.purpose, before)
	if err == nil || before == 0 {
		s.sessions.release(r.Caller, r.purpose)
	} else {
		err = &partialError{err, before}
	}
	return &Deleted{deleted}, err
}

// delete returns the number of nodes that it has deleted, even on error.
func (r *Request) delete(q *Deletion, progress func(int)) (int64, error) {
	expected := expectation{q.Target, q.Version, -1}
	if !q.Below {
		_, err := r.writeIf(expected, messages.OpDelete, func(version int32) client.Record {
			return &jute.PathVersion{Path: q.Path, Version: version}
		})
		if errors.Is(err, messages.ErrNotEmpty) {
			err = feature.Failf(http.StatusConflict, "%s now has children: review them before deleting it (%w)", q.Path, err)
		}
		if err != nil {
			return 0, r.denied(err, "delete", q.Path)
		}
		return 1, nil
	}
	c, err := r.Client()
	if err != nil {
		return 0, err
	}
	if err := expected.check(r.Context(), c); err != nil { // only now, because a later conflict would leave the top without descendants
		return 0, err
	}
	counter := r.s.counter(subtree.Place{Client: c, Path: q.Path, Progress: func(int) { progress(0) }})
	done, err := counter.DeleteCounted(r.Context(), q.Digest, func(d subtree.Deletion) { progress(int(d.Deleted)) })
	if errors.Is(err, subtree.ErrSinceChanged) {
		err = feature.Failf(http.StatusConflict, "another client has changed %s since it was counted, so the deletion stopped after %s (%w)",
			q.Path, text.Plural(done.Deleted, "node"), messages.ErrBadVersion)
	}
	return done.Deleted, err
}
