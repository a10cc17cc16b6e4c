package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// maxParentAttempts limits how often a parent is created again because it was deleted before its child could be created.
const maxParentAttempts = 32

// CreateParents creates the missing ancestors of path, but not path itself. They get no data, and the mode, ACL and TTL of o. The mode must
// be Persistent, Container or PersistentTTL. A missing chroot is created too, always as a persistent node. CreateParents retries after a
// connection loss.
//
// The server may delete an empty container at any time. To create a node below containers, use CreateOptions.Parents, which handles that.
func (c *Client) CreateParents(ctx context.Context, path string, o CreateOptions) error {
	parent := messages.ParentPath(path)
	var err error
	switch {
	case o.Mode != Persistent && o.Mode != Container && o.Mode != PersistentTTL:
		err = fmt.Errorf("%w: parents must be Persistent, Container or PersistentTTL, but the mode is %d", ErrBadArguments, o.Mode)
	case path == "" || path[0] != '/' || !messages.ValidPath(parent):
		err = fmt.Errorf("%w: invalid path; expected an absolute path such as /app/node", ErrBadArguments)
	default:
		return c.ensure(ctx, c.serverPath(parent), o)
	}
	return &Error{Op: messages.OpCreate, Path: path, Err: err, outcome: OutcomeNotSent}
}

// ensure creates the node at the server path dir, and its ancestors, unless it exists. It starts at dir, so it needs no permissions on
// ancestors that exist.
func (c *Client) ensure(ctx context.Context, dir string, o CreateOptions) error {
	if dir == messages.RootPath {
		return nil
	}
	if c.opts.Chroot != "" && messages.HasPathPrefix(c.opts.Chroot, dir) {
		o.Mode, o.TTL = Persistent, 0
	}
	op := o.Mode.op(false)
	create := func() error {
		return c.do(ctx, &Call{Op: op}, c.clientPath(dir), CreateRecord(op, c.withDefaults(createRequest(dir, nil, o))), nil)
	}
	err := withParent(
		func() error { return c.Retry(ctx, create) },
		func() error { return c.ensure(ctx, messages.ParentPath(dir), o) })
	if errors.Is(err, ErrNoAuth) { // servers check the permission before they check whether the node exists
		exists := c.Retry(ctx, func() error {
			return c.do(ctx, &Call{Op: messages.OpExists}, c.clientPath(dir), &pathWatch{path: dir}, nil)
		})
		if exists == nil || errors.Is(exists, ErrNoAuth) {
			return nil
		}
	}
	if errors.Is(err, ErrNodeExists) {
		return nil
	}
	return err
}

// withParent calls create. As long as that fails because the parent is missing, it calls createParent and tries again.
func withParent(create, createParent func() error) error {
	err := create()
	for i := 0; i < maxParentAttempts && errors.Is(err, ErrNoNode); i++ {
		if err := createParent(); err != nil {
			return err
		}
		err = create()
	}
	return err
}
