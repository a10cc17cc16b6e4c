package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// ErrNoPut means that the server or its leader does not support Put, because it is ZooKeeper. Nothing was changed.
var ErrNoPut = errors.New("the leader cannot set versions and timestamps because it is not Troupe")

// Put creates or updates a node with explicit version counters and timestamps, such as those from a backup or another ensemble, and
// returns its Stat. It requires full administrative rights. After a connection loss, repeating the put with PutChange completes any
// partial work.
//
// Put is an operator call. Applications use [Conn.Create] and [Conn.Set].
func (c *Client) Put(ctx context.Context, r jute.PutRequest) (Stat, error) {
	var s Stat
	path := r.Path
	r.Path = c.serverPath(path)
	err := c.do(ctx, &Call{Op: messages.OpPut}, path, &r, func(d *jute.Decoder) { s = jute.DecodeStat(d) })
	if errors.Is(err, messages.ErrUnimplemented) {
		err = fmt.Errorf("%w (%w)", ErrNoPut, err)
	}
	return s, err
}

// SupportsGuards reports whether the current leader supports jute.Guard and jute.PutCreates, and whether it prevents a put from
// decreasing counters. ZooKeeper closes the connection when it receives this request.
//
// SupportsGuards is an operator call, for tools that use Put.
func (c *Client) SupportsGuards(ctx context.Context) (bool, error) {
	err := c.send(ctx, messages.OpPut, &jute.PutRequest{Path: messages.RootPath, Mode: jute.PutCreates}).Wait(ctx)
	if errors.As(err, new(messages.ErrCode)) {
		return errors.Is(err, messages.ErrNodeExists), nil
	}
	return false, err
}

// ServerPath is a low-level call that returns path with the chroot prepended, which is the form that Send requires.
func (c *Client) ServerPath(path string) string { return c.serverPath(path) }
