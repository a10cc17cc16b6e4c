package client

import (
	"context"

	"github.com/troupekeeper/troupe/messages"
)

// sessionFor returns the session for one request. Its error means that the request was not sent.
func (c *Conn) sessionFor(ctx context.Context, op messages.OpCode, path string) (*Client, error) {
	s, err := c.Session(ctx)
	if err != nil {
		return nil, &Error{Op: op, Path: path, Err: err, outcome: OutcomeNotSent}
	}
	return s, nil
}

// Get returns a node's data and Stat.
func (c *Conn) Get(ctx context.Context, path string) ([]byte, Stat, error) {
	s, err := c.sessionFor(ctx, messages.OpGetData, path)
	if err != nil {
		return nil, Stat{}, err
	}
	return s.Get(ctx, path)
}

// Exists returns a node's Stat, or ErrNoNode.
func (c *Conn) Exists(ctx context.Context, path string) (Stat, error) {
	s, err := c.sessionFor(ctx, messages.OpExists, path)
	if err != nil {
		return Stat{}, err
	}
	return s.Exists(ctx, path)
}

// Children returns the unsorted names of a node's children, and the node's Stat.
func (c *Conn) Children(ctx context.Context, path string) ([]string, Stat, error) {
	s, err := c.sessionFor(ctx, messages.OpGetChildren2, path)
	if err != nil {
		return nil, Stat{}, err
	}
	return s.Children(ctx, path)
}

// Create creates a node that all clients may access, and returns its path. An ephemeral node belongs to the current session.
func (c *Conn) Create(ctx context.Context, path string, data []byte, mode Mode) (string, error) {
	s, err := c.sessionFor(ctx, mode.op(false), path)
	if err != nil {
		return "", err
	}
	return s.Create(ctx, path, data, mode)
}

// Set replaces a node's data if the node has the given version, which may be AnyVersion.
func (c *Conn) Set(ctx context.Context, path string, data []byte, version int32) (Stat, error) {
	s, err := c.sessionFor(ctx, messages.OpSetData, path)
	if err != nil {
		return Stat{}, err
	}
	return s.Set(ctx, path, data, version)
}

// Delete deletes a node without children if it has the given version, which may be AnyVersion.
func (c *Conn) Delete(ctx context.Context, path string, version int32) error {
	s, err := c.sessionFor(ctx, messages.OpDelete, path)
	if err != nil {
		return err
	}
	return s.Delete(ctx, path, version)
}

// Multi applies all the operations or none. See [Client.Multi].
func (c *Conn) Multi(ctx context.Context, ops ...Op) ([]OpResult, error) {
	s, err := c.sessionFor(ctx, messages.OpMulti, "")
	if err != nil {
		return nil, err
	}
	return s.Multi(ctx, ops...)
}

// CreateWith is like Create, with options for an ACL, a TTL and the creation of missing parents.
func (c *Conn) CreateWith(ctx context.Context, path string, data []byte, o CreateOptions) (string, error) {
	s, err := c.sessionFor(ctx, o.Mode.op(false), path)
	if err != nil {
		return "", err
	}
	return s.CreateWith(ctx, path, data, o)
}

// CreateParents creates the missing ancestors of path, but not path itself, for example before a Multi. See [Client.CreateParents].
func (c *Conn) CreateParents(ctx context.Context, path string, o CreateOptions) error {
	s, err := c.sessionFor(ctx, messages.OpCreate, path)
	if err != nil {
		return err
	}
	return s.CreateParents(ctx, path, o)
}

// CompareAndSet is like Set with read.Version, but after a lost reply it reads the node to determine whether the write was applied. See
// [Client.CompareAndSet].
func (c *Conn) CompareAndSet(ctx context.Context, path string, data []byte, read Stat, o SetOptions) (Stat, error) {
	s, err := c.sessionFor(ctx, messages.OpSetData, path)
	if err != nil {
		return Stat{}, err
	}
	return s.CompareAndSet(ctx, path, data, read, o)
}

// DeleteTree deletes a node and its descendants. It is not atomic, and returns the number of deleted nodes even on error. See
// [Client.DeleteTree].
func (c *Conn) DeleteTree(ctx context.Context, path string, o DeleteTreeOptions) (int, error) {
	s, err := c.sessionFor(ctx, messages.OpDelete, path)
	if err != nil {
		return 0, err
	}
	return s.DeleteTree(ctx, path, o)
}

// ACL returns a node's access control list and Stat.
func (c *Conn) ACL(ctx context.Context, path string) ([]ACL, Stat, error) {
	s, err := c.sessionFor(ctx, messages.OpGetACL, path)
	if err != nil {
		return nil, Stat{}, err
	}
	return s.ACL(ctx, path)
}

// SetACL replaces a node's access control list if Stat.Aversion equals version, which may be AnyVersion.
func (c *Conn) SetACL(ctx context.Context, path string, acl []ACL, version int32) (Stat, error) {
	s, err := c.sessionFor(ctx, messages.OpSetACL, path)
	if err != nil {
		return Stat{}, err
	}
	return s.SetACL(ctx, path, acl, version)
}

// Sync returns when the client's server has applied all writes that were committed before the call, so that the next read sees them.
func (c *Conn) Sync(ctx context.Context, path string) error {
	s, err := c.sessionFor(ctx, messages.OpSync, path)
	if err != nil {
		return err
	}
	return s.Sync(ctx, path)
}

// MultiRead runs GetOp and ChildrenOp operations at one point in time. Each can fail separately: its result then has a nonzero Err.
func (c *Conn) MultiRead(ctx context.Context, ops ...Op) ([]OpResult, error) {
	s, err := c.sessionFor(ctx, messages.OpMultiRead, "")
	if err != nil {
		return nil, err
	}
	return s.MultiRead(ctx, ops...)
}

// ChildrenPage returns a page of a node's children in name order, for lists that are too long for Children.
func (c *Conn) ChildrenPage(ctx context.Context, path string, o PageOptions) (*Page, error) {
	s, err := c.sessionFor(ctx, messages.OpChildrenPage, path)
	if err != nil {
		return nil, err
	}
	return s.ChildrenPage(ctx, path, o)
}

// Walk calls f for a node and each readable descendant, parents first, and stops at the first error. See [Client.Walk].
//
// A server other than Troupe closes the connection at a session's first Walk, ChildrenPage or DeleteTree, so writes in flight fail with
// ErrConnectionLoss. The session then uses standard requests.
func (c *Conn) Walk(ctx context.Context, path string, o WalkOptions, f func(*Walked) error) error {
	s, err := c.sessionFor(ctx, messages.OpWalk, path)
	if err != nil {
		return err
	}
	return s.Walk(ctx, path, o, f)
}
