package console

import (
	"errors"
	"net/http"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// below measures a subtree: GET /console/api/node/below?path=/app. The response is a stream of Work lines, and its Result is a
// subtree.Measured.
func (s *Service) below(r *Request, progress func(int)) (any, error) {
	path, err := pathOf(r.Request)
	if err != nil {
		return nil, err
	}
	c, err := r.Client()
	if err != nil {
		return nil, err
	}
	return subtree.Measure(r.Context(), subtree.Place{Client: c, Path: path, Progress: progress})
}

// Deletion is a page's request to delete a node.
type Deletion struct {
	Path  string `json:"path"`
	Below bool   `json:"below"` // delete the whole subtree
}

// Deleted is the result of a Deletion. It is also sent if the deletion stopped early.
type Deleted struct {
	Nodes int `json:"nodes"`
}

// deleteNode deletes a node: POST /console/api/node/delete. The response is a stream of Work lines.
func (s *Service) deleteNode(r *Request, progress func(int)) (any, error) {
	var q Deletion
	if err := r.read(&q, 0); err != nil {
		return nil, err
	}
	if err := validPath(q.Path); err != nil {
		return nil, err
	}
	if q.Path == messages.RootPath {
		return nil, badRequest("the root node cannot be deleted")
	}
	c, err := r.Client()
	if err != nil {
		return nil, err
	}
	if !q.Below {
		err = c.Delete(r.Context(), q.Path, -1)
		if errors.Is(err, messages.ErrNotEmpty) {
			err = feature.Failf(http.StatusConflict, "%s now has children: review them before deleting it (%w)", q.Path, err)
		}
		if err != nil {
			return nil, r.denied(err, "delete", q.Path)
		}
		return &Deleted{1}, nil
	}
	n, err := c.DeleteTree(r.Context(), q.Path, client.DeleteTreeOptions{Progress: progress})
	return &Deleted{n}, err
}
