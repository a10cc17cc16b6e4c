package client

import (
	"context"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Get returns a node's data and Stat. The data is nil if the node has none.
func (c *Client) Get(ctx context.Context, path string) ([]byte, Stat, error) {
	return c.get(ctx, path, noWatch)
}

// GetW is like Get, and reports the node's next change to Options.OnEvent.
//
// This is a low-level call. Most programs use [Conn.Watch], and call Get in its loop.
func (c *Client) GetW(ctx context.Context, path string) ([]byte, Stat, error) {
	return c.get(ctx, path, dataWatch)
}

func (c *Client) get(ctx context.Context, path string, watch watchKind) ([]byte, Stat, error) {
	var data []byte
	var stat Stat
	err := c.lookUp(ctx, messages.OpGetData, path, watch, func(d *jute.Decoder) {
		data, _ = d.View() // each reply has its own buffer, so the data needs no copy
		stat = jute.DecodeStat(d)
	})
	return data, stat, err
}

// Exists returns a node's Stat, or ErrNoNode.
func (c *Client) Exists(ctx context.Context, path string) (Stat, error) {
	return c.exists(ctx, path, noWatch)
}

// ExistsW is like Exists, and reports the node's creation or next change to Options.OnEvent.
//
// This is a low-level call. Most programs use [Conn.Watch], and call Exists in its loop.
func (c *Client) ExistsW(ctx context.Context, path string) (Stat, error) {
	return c.exists(ctx, path, existWatch)
}

func (c *Client) exists(ctx context.Context, path string, watch watchKind) (Stat, error) {
	var s Stat
	err := c.lookUp(ctx, messages.OpExists, path, watch, func(d *jute.Decoder) { s = jute.DecodeStat(d) })
	return s, err
}

// Children returns the unsorted names of a node's children, and the node's Stat.
func (c *Client) Children(ctx context.Context, path string) ([]string, Stat, error) {
	return c.children(ctx, messages.OpGetChildren2, path, noWatch)
}

// ChildrenW is like Children, and reports the next change of the list to Options.OnEvent.
//
// This is a low-level call. Most programs use [Conn.Watch], and call Children in its loop.
func (c *Client) ChildrenW(ctx context.Context, path string) ([]string, Stat, error) {
	return c.children(ctx, messages.OpGetChildren2, path, childWatch)
}

// ChildNames returns the unsorted names of a node's children.
//
// This is a low-level call. Most programs use [Conn.Children].
func (c *Client) ChildNames(ctx context.Context, path string) ([]string, error) {
	names, _, err := c.children(ctx, messages.OpGetChildren, path, noWatch)
	return names, err
}

func (c *Client) children(ctx context.Context, op messages.OpCode, path string, watch watchKind) ([]string, Stat, error) {
	var r jute.ChildrenReply
	err := c.lookUp(ctx, op, path, watch, func(d *jute.Decoder) { r = jute.DecodeChildrenReply(d, op) })
	return r.Children, r.Stat, err
}

// lookUp sends a read that can set a watch.
func (c *Client) lookUp(ctx context.Context, op messages.OpCode, path string, watch watchKind, decode func(*jute.Decoder)) error {
	if watch != noWatch {
		return c.readAndWatch(ctx, &Call{Op: op, watch: watch, path: c.serverPath(path)}, path, decode)
	}
	call, _ := c.callPool.Get().(*Call)
	call.Op, call.lookup = op, pathWatch{path: c.serverPath(path)}
	err := c.do(ctx, call, path, &call.lookup, decode)
	c.recycle(call)
	return err
}

// ACL returns a node's access control list and Stat.
func (c *Client) ACL(ctx context.Context, path string) ([]ACL, Stat, error) {
	var r jute.ACLReply
	err := c.do(ctx, &Call{Op: messages.OpGetACL}, path, jute.Path(c.serverPath(path)),
		func(d *jute.Decoder) { r = jute.DecodeACLReply(d) })
	return r.ACL, r.Stat, err
}

// DescendantCount returns the number of a node's descendants.
func (c *Client) DescendantCount(ctx context.Context, path string) (int, error) {
	var n int32
	err := c.do(ctx, &Call{Op: messages.OpGetAllChildrenNumber}, path, jute.Path(c.serverPath(path)),
		func(d *jute.Decoder) { n = d.Int() })
	return int(n), err
}

// Ephemerals returns the unsorted paths of this session's ephemeral nodes that start with prefix.
func (c *Client) Ephemerals(ctx context.Context, prefix string) ([]string, error) {
	var list []string
	err := c.do(ctx, &Call{Op: messages.OpGetEphemerals}, prefix, jute.Path(c.serverPath(prefix)),
		func(d *jute.Decoder) { list = d.Strings() })
	for i := range list {
		list[i] = c.clientPath(list[i])
	}
	return list, err
}

// Sync returns when the client's server has applied all writes that were committed before the call.
func (c *Client) Sync(ctx context.Context, path string) error {
	return c.do(ctx, &Call{Op: messages.OpSync}, path, jute.Path(c.serverPath(path)), nil)
}

// WhoAmI returns the identities with which the connection is authenticated.
func (c *Client) WhoAmI(ctx context.Context) ([]Identity, error) {
	var list []Identity
	err := c.do(ctx, &Call{Op: messages.OpWhoAmI}, "", nil, func(d *jute.Decoder) { list = jute.DecodeWhoAmIReply(d) })
	return list, err
}

// Config is an operator call that returns the ensemble's configuration, regardless of the chroot. With watch, Options.OnEvent receives its
// next change.
func (c *Client) Config(ctx context.Context, watch bool) ([]byte, Stat, error) {
	call := &Call{Op: messages.OpGetData, path: messages.ConfigPath}
	var r jute.DataReply
	var err error
	if decode := func(d *jute.Decoder) { r = jute.DecodeDataReply(d) }; watch {
		call.watch = dataWatch
		err = c.readAndWatch(ctx, call, call.path, decode)
	} else {
		err = c.do(ctx, call, call.path, &pathWatch{path: call.path}, decode)
	}
	return r.Data, r.Stat, err
}
