package console

import (
	"context"
	"errors"
	"net/http"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// Target is the node that a write is meant for.
type Target struct {
	Path string `json:"path"`
	// Czxid distinguishes the node that the user saw from a later one with the same path and versions. If it is empty, any node matches.
	Czxid string `json:"czxid"`
}

// expectation is the state that a node must have for a write. A version of -1 matches any.
type expectation struct {
	Target
	version, aversion int32
}

// guard validates the expectation and converts it.
func (e expectation) guard() (jute.Guard, error) {
	czxid, err := strconv.ParseUint(e.Czxid, 0, 63)
	if err != nil && e.Czxid != "" {
		return jute.Guard{}, badRequest("invalid czxid %q: send the one that was read, such as 0x100000005", e.Czxid)
	}
	return jute.Guard{Czxid: messages.Zxid(czxid), Version: e.version, Aversion: e.aversion, Creates: -1}, nil
}

// check returns an error if the node does not match. It is not atomic with a later write.
func (e expectation) check(ctx context.Context, c *client.Client) error {
	g, err := e.guard()
	if err != nil {
		return err
	}
	stat, err := c.Exists(ctx, e.Path)
	if err != nil {
		return err
	}
	recreated := e.Czxid != "" && stat.Czxid != g.Czxid
	if recreated || (e.version != -1 && stat.Version != e.version) || (e.aversion != -1 && stat.Aversion != e.aversion) {
		return conflict(e.Path)
	}
	return nil
}

func conflict(path string) error {
	return feature.Failf(http.StatusConflict, "another client has changed or recreated %s: review it and try again (%w)",
		path, messages.ErrBadVersion)
}

// hasGuards reports whether the leader supports jute.Guard. Every supported release does, but ZooKeeper leads during a migration.
func (s *Service) hasGuards() bool {
	status, _ := s.env.Ensemble()
	return !status.FollowsZooKeeper()
}

// writeIf sends a setData, setACL or delete that the leader executes only if the node matches. ZooKeeper can compare only the version, so
// under its leadership the czxid is compared just before. record returns the request for the value of its version field. The Stat is zero
// for a delete.
func (r *Request) writeIf(e expectation, op messages.OpCode, record func(version int32) client.Record) (stat messages.Stat, err error) {
	g, err := e.guard()
	if err != nil {
		return stat, err
	}
	c, err := r.Client()
	if err != nil {
		return stat, err
	}
	request := record(e.version)
	if op == messages.OpSetACL {
		request = record(e.aversion)
	}
	if e.Czxid != "" && r.s.hasGuards() {
		request = subtree.Guarded(record(jute.GuardedVersion), g)
	} else if e.Czxid != "" {
		if err := e.check(r.Context(), c); err != nil {
			return stat, err
		}
	}
	call := c.Send(op, request)
	switch err := call.Wait(r.Context()); {
	case errors.Is(err, messages.ErrBadVersion) && call.Rejection == nil:
		return stat, conflict(e.Path)
	case errors.As(err, new(messages.ErrCode)):
		return stat, &client.Error{Op: op, Path: e.Path, Err: err, Rejection: call.Rejection}
	case err != nil || op == messages.OpDelete:
		return stat, err
	}
	d := call.Decoder()
	return jute.DecodeStat(&d), d.Err()
}
