//go:build full

package client_test

import (
	"context"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
)

// createWithACL creates a node that only its creator may change.
func createWithACL(ctx context.Context, conn *client.Conn) error {
	acl := []client.ACL{
		{Perms: client.PermAll, ID: client.Identity{Scheme: "auth"}}, // the users that this client has authenticated as
		{Perms: client.PermRead, ID: client.Identity{Scheme: "world", ID: "anyone"}},
	}
	_, err := conn.CreateWith(ctx, "/app/config/limit", []byte("10"), client.CreateOptions{ACL: acl, Parents: true})
	return err // after ErrNodeExists, the node keeps its data and its ACL
}

func TestConnCoversDailyUseAcrossSessions(t *testing.T) {
	t.Parallel()
	const path = "/app/config/limit"
	c, first := dialKitSession(t, clienttest.Start(t, 1), client.Options{Auth: []client.Auth{{Scheme: "digest", Auth: []byte("amy:secret")}}})
	ctx, conn := t.Context(), c.Conn
	mustSucceed(t, createWithACL(ctx, conn))
	mustSucceed(t, first.Close())
	mustSucceed(t, conn.Sync(ctx, path))
	acl, stat, err := conn.ACL(ctx, path)
	if err != nil || len(acl) != 2 {
		t.Fatalf("ACL: %v, %v", acl, err)
	}
	_, err = conn.CompareAndSet(ctx, path, []byte("20"), stat, client.SetOptions{})
	mustSucceed(t, err)
	_, err = conn.SetACL(ctx, path, acl[1:], stat.Aversion)
	mustSucceed(t, err)
	_, err = conn.Set(ctx, path, nil, client.AnyVersion)
	mustFailWith(t, err, client.ErrNoAuth)
	mustSucceed(t, conn.CreateParents(ctx, "/app/jobs/1", client.CreateOptions{}))
	results, err := conn.MultiRead(ctx, client.GetOp(path), client.GetOp("/app/jobs/1"))
	if err != nil || string(results[0].Data) != "20" || results[1].Err != client.ErrNoNode {
		t.Fatalf("MultiRead: %v, %v", results, err)
	}
	if page, err := conn.ChildrenPage(ctx, "/app", client.PageOptions{}); err != nil || len(page.Children) != 2 {
		t.Fatalf("ChildrenPage: %v, %v", page, err)
	}
	walked := 0
	mustSucceed(t, conn.Walk(ctx, "/app", client.WalkOptions{}, func(*client.Walked) error { walked++; return nil }))
	if deleted, err := conn.DeleteTree(ctx, "/app", client.DeleteTreeOptions{}); err != nil || deleted != 4 || walked != 4 {
		t.Fatalf("walked %d nodes and deleted %d, want 4: %v", walked, deleted, err)
	}
}
