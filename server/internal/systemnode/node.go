package systemnode

import (
	"context"
	"errors"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/loopback"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// applyInterval is how often Await checks the tree.
const applyInterval = 5 * time.Millisecond

// Table is the location of a table.
type Table struct {
	Name string // identifies the writer in logs and in lists of clients
	Path string // its parent must be a child of /zookeeper that serves no other purpose
}

// Edit returns the new contents of a table. current is nil and exists is false if the table has not been written yet.
type Edit func(current []byte, exists bool) ([]byte, error)

// Lookup returns the table's node, unless it is missing or a client has created it.
func (t Table) Lookup(nodes *tree.Tree) (tree.Node, bool) {
	n, ok := nodes.LookupString(t.Path)
	return n, ok && messages.IsUserStoreACL(n.ACL())
}

// Write replaces the table by the result of edit, which it calls again after a concurrent change. address is the IP address of the caller.
func (t Table) Write(ctx context.Context, env *feature.Env, address string, edit Edit) error {
	ctx = loopback.WithVia(ctx, t.Name)
	c, err := env.Connect(ctx, address, []messages.Identity{messages.UserStore()})
	if err != nil {
		return err
	}
	defer c.Close() //nolint:errcheck // the session owns no nodes
	for {
		err := t.writeOnce(ctx, env, c, edit)
		if !errors.Is(err, messages.ErrBadVersion) && !errors.Is(err, messages.ErrNodeExists) {
			return err
		}
	}
}

func (t Table) writeOnce(ctx context.Context, env *feature.Env, c *client.Client, edit Edit) error {
	if err := c.Sync(ctx, messages.SystemPath); err != nil {
		return err
	}
	acl, _, err := c.ACL(ctx, messages.ParentPath(t.Path))
	switch {
	case errors.Is(err, messages.ErrNoNode):
		return t.create(ctx, c, edit)
	case err != nil:
		return err
	case !messages.IsUserStoreACL(acl):
		if err := t.deleteForeign(ctx, env); err != nil {
			return err
		}
		return t.create(ctx, c, edit)
	}
	text, stat, err := c.Get(ctx, t.Path)
	if errors.Is(err, messages.ErrNoNode) { // a restore has removed it in the meantime
		return t.create(ctx, c, edit)
	}
	if err != nil {
		return err
	}
	if text, err = edit(text, true); err == nil {
		_, err = c.Set(ctx, t.Path, text, stat.Version)
	}
	return err
}

// create writes the first table. It fails with ErrNodeExists if another server has done so.
func (t Table) create(ctx context.Context, c *client.Client, edit Edit) error {
	text, err := edit(nil, false)
	if err != nil {
		return err
	}
	o, parent := client.CreateOptions{ACL: []messages.ACL{{Perms: messages.PermAll, ID: messages.UserStore()}}}, messages.ParentPath(t.Path)
	table := client.CreateOp(t.Path, text, o)
	if acl, _, err := c.ACL(ctx, parent); err == nil && messages.IsUserStoreACL(acl) {
		_, err = c.Multi(ctx, table)
		return err
	}
	_, err = c.Multi(ctx, client.CreateOp(parent, nil, o), table)
	return err
}

// deleteForeign deletes the nodes that a client has created at the reserved path.
func (t Table) deleteForeign(ctx context.Context, env *feature.Env) error {
	parent := messages.ParentPath(t.Path)
	env.Runtime.Log.Warn().Str("component", t.Name).Str("path", parent).
		Msg("deleting nodes that a client has created at the path reserved for stored " + t.Name)
	// This identity is a superuser, but unlike UserStore, it cannot delete a table that another server creates concurrently.
	super, err := env.Connect(ctx, "127.0.0.1", []messages.Identity{{Scheme: messages.SchemeSuper}})
	if err != nil {
		return err
	}
	defer super.Close() //nolint:errcheck // the session owns no nodes
	_, err = super.DeleteTree(ctx, parent, client.DeleteTreeOptions{})
	return err
}

// Await returns when this server has applied the transaction with the given zxid, or with an error when ctx ends.
func Await(ctx context.Context, env *feature.Env, zxid messages.Zxid) error {
	for env.View().LastZxid() < zxid {
		if err := sleep.For(ctx, applyInterval); err != nil {
			return err
		}
	}
	return nil
}
