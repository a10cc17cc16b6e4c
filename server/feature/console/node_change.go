package console

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature"
)

// Write is a page's request to set a node's value.
type Write struct {
	Target
	Data    []byte `json:"data"`    // null for no value
	Version *int32 `json:"version"` // the expected version, which protects concurrent changes
}

// setNode changes a value: POST /console/api/node/set.
func (s *Service) setNode(r *Request) (any, error) {
	var q Write
	if err := r.read(&q, 1); err != nil {
		return nil, err
	}
	if err := validPath(q.Path); err != nil {
		return nil, err
	}
	if q.Version == nil || *q.Version == -1 {
		return nil, badRequest("version is required: send the version that was read, so that concurrent changes are not overwritten")
	}
	if err := s.fits(q.Path, q.Data); err != nil {
		return nil, err
	}
	stat, err := r.writeIf(expectation{q.Target, *q.Version, -1}, messages.OpSetData, func(version int32) client.Record {
		return &jute.SetDataRequest{Path: q.Path, Data: q.Data, Version: version}
	})
	if err != nil {
		return nil, r.denied(err, "write", q.Path)
	}
	return statOf(stat), nil
}

// fits rejects a value so large that the server would close the connection.
func (s *Service) fits(path string, data []byte) error {
	if limit := s.maxValueSize(path); int64(len(data)) > limit {
		return feature.Failf(http.StatusRequestEntityTooLarge,
			"the value is %d bytes, but the limit for %s is %d: see jute.maxbuffer", len(data), path, limit)
	}
	return nil
}

func validPath(path string) error {
	if !messages.ValidPath(path) {
		return badRequest("invalid path %q: it must start with /, must not end with /, and must not have an empty, . or .. element", path)
	}
	return nil
}

// rejectedError is an error that a custom stage caused.
type rejectedError struct{ err error }

func (e *rejectedError) Error() string { return describeRejection(e.err) }
func (e *rejectedError) Unwrap() error { return e.err }

// denied adds the operation and the user's identities to a NoAuth error, or names the custom stage that caused err. It returns other
// errors unchanged.
func (r *Request) denied(err error, what, path string) error {
	if client.RejectionOf(err) != nil {
		return &rejectedError{err}
	}
	if !errors.Is(err, messages.ErrNoAuth) {
		return err
	}
	return feature.Failf(http.StatusForbidden, "you may not %s %s: its ACL does not grant that permission to %s (%w)",
		what, path, strings.Join(r.users(), ", "), err)
}

// Creation is a page's request to create a node.
type Creation struct {
	Path       string  `json:"path"`
	Data       []byte  `json:"data"`
	Kind       string  `json:"kind"`       // persistent, container or ttl
	Sequential bool    `json:"sequential"` // append a sequence number to the name; not for containers
	TTL        int64   `json:"ttl"`        // milliseconds; only for the kind ttl
	ACL        []Grant `json:"acl"`        // null for the open ACL (world:anyone:cdrwa)
}

// Created is the response to a Creation.
type Created struct {
	Path string `json:"path"` // includes the sequence number of a sequential node
}

// createNode creates a node: POST /console/api/node/create.
func (s *Service) createNode(r *Request) (any, error) {
	var q Creation
	if err := r.read(&q, 1); err != nil {
		return nil, err
	}
	if !q.Sequential || !strings.HasSuffix(q.Path, "/") { // a sequential node's name may consist of the sequence number alone
		if err := validPath(q.Path); err != nil {
			return nil, err
		}
	}
	if err := s.fits(q.Path, q.Data); err != nil {
		return nil, err
	}
	o := client.CreateOptions{}
	switch {
	case q.Kind == "persistent" && q.Sequential:
		o.Mode = client.PersistentSequential
	case q.Kind == "persistent":
		o.Mode = client.Persistent
	case q.Kind == "container" && !q.Sequential:
		o.Mode = client.Container
	case q.Kind == "ttl":
		if q.TTL < 1 || q.TTL > messages.MaxTTL {
			return nil, badRequest("invalid ttl %d: must be between 1 and %d milliseconds", q.TTL, messages.MaxTTL)
		}
		o.Mode, o.TTL = client.PersistentTTL, time.Duration(q.TTL)*time.Millisecond
		if q.Sequential {
			o.Mode = client.PersistentSequentialTTL
		}
	default:
		return nil, badRequest("invalid kind %q: use persistent or ttl (optionally sequential), or container", q.Kind)
	}
	if q.ACL != nil {
		acl, err := s.aclOf(q.ACL)
		if err != nil {
			return nil, err
		}
		o.ACL = acl
	}
	c, err := r.Client()
	if err != nil {
		return nil, err
	}
	created, err := c.CreateWith(r.Context(), q.Path, q.Data, o)
	switch {
	case errors.Is(err, messages.ErrNoNode):
		return nil, feature.Failf(http.StatusNotFound, "%s does not exist: create it first (%w)", messages.ParentPath(q.Path), err)
	case errors.Is(err, messages.ErrUnimplemented) && q.Kind == "ttl":
		return nil, feature.Failf(http.StatusBadRequest, "TTL nodes are disabled: set extendedTypesEnabled=true (%w)", err)
	case err != nil:
		return nil, r.denied(err, "create nodes below", messages.ParentPath(q.Path))
	}
	return &Created{created}, nil
}
