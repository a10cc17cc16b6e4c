package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// ErrNoPut tells of a server, or of a leader behind it, that doesn't know Put: it is ZooKeeper, or of an earlier release. Nothing was done.
var ErrNoPut = errors.New("the leader can't set counters and times, as it runs an earlier release or isn't Troupe: " +
	"let a member of this release lead (troupe cli move-leader)")

// Put makes or changes a node with the counters and times that it had at another time or elsewhere, and returns its Stat. It is for
// those who may do everything. Where a connection is lost meanwhile, the same put with PutChange completes what may have begun.
func (c *Client) Put(ctx context.Context, r jute.PutRequest) (messages.Stat, error) {
	var s messages.Stat
	path := r.Path
	r.Path = c.serverPath(path)
	err := c.do(ctx, &Call{Op: messages.OpPut}, path, &r, func(d *jute.Decoder) { s = jute.DecodeStat(d) })
	if errors.Is(err, messages.ErrUnimplemented) {
		err = fmt.Errorf("%w (%w)", ErrNoPut, err)
	}
	return s, err
}

// SupportsGuards reports whether the present leader knows jute.Guard and jute.PutCreates, and keeps the counters of a put from going back.
// ZooKeeper closes the connection over the request.
func (c *Client) SupportsGuards(ctx context.Context) (bool, error) {
	err := c.Send(messages.OpPut, &jute.PutRequest{Path: messages.RootPath, Mode: jute.PutCreates}).Wait(ctx)
	if errors.As(err, new(messages.ErrCode)) {
		return errors.Is(err, messages.ErrNodeExists), nil
	}
	return false, err
}

// ServerPath is what the server calls a path of this client: the chroot stands in front. Send needs such paths.
func (c *Client) ServerPath(path string) string { return c.serverPath(path) }
