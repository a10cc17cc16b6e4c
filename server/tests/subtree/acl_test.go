//go:build full

package subtree_test

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// TestACLRewriteFollowsOtherClients changes nodes between the read and the write of their ACL.
func TestACLRewriteFollowsOtherClients(t *testing.T) {
	m := start(t)
	other := login(m, "")
	ctx := t.Context()
	const leaves = 600 // several groups
	for i := range leaves {
		create(t, other, fmt.Sprintf("/app/wide/%d", i), nil, client.CreateOptions{Parents: true})
	}
	for _, node := range []string{"/app/edited/child", "/app/deleted", "/app/grown"} {
		create(t, other, node, nil, client.CreateOptions{Parents: true})
	}
	edited := messages.WorldACL(messages.PermRead | messages.PermAdmin)
	added := messages.ACL{Perms: messages.PermRead, ID: messages.Identity{Scheme: messages.SchemeIP, ID: "10.0.0.1"}}
	done := map[string][]messages.ACL{}
	rewrite := subtree.ACLRewrite{Client: login(m, super), Timeout: servertest.Timeout}
	rewrite.ACL = func(node string, current, parent []messages.ACL, stat messages.Stat) []messages.ACL {
		if !slices.Equal(parent, done[path.Dir(node)]) {
			t.Errorf("%s: got the parent's ACL %v, want %v", node, parent, done[path.Dir(node)])
		}
		switch {
		case node == "/app/edited" && stat.Aversion == 0:
			_, err := other.SetACL(ctx, node, edited, 0)
			must(t, err)
		case node == "/app/deleted":
			must(t, other.Delete(ctx, node, -1))
		case node == "/app/grown":
			create(t, other, node+"/late", nil, client.CreateOptions{})
		}
		return append(slices.Clone(current), added)
	}
	rewrite.Done = func(node string, acl []messages.ACL, changed bool) {
		stored, _, err := other.ACL(ctx, node)
		if err != nil || !changed || done[node] != nil || !slices.Equal(stored, acl) || !slices.Contains(stored, added) {
			t.Errorf("%s: reported %v (changed: %v, before: %v), but has %v: %v", node, acl, changed, done[node], stored, err)
		}
		done[node] = acl
	}
	must(t, rewrite.Run(ctx, "/app"))
	if want := []messages.ACL{edited[0], added}; !slices.Equal(done["/app/edited"], want) {
		t.Errorf("the edited node has %v, want %v", done["/app/edited"], want)
	}
	if descendants, err := other.DescendantCount(ctx, "/app"); err != nil || len(done) != descendants+1 {
		t.Errorf("%d nodes were reported, but the root has %d descendants: %v", len(done), descendants, err)
	}
}

func TestACLRewriteGivesUpOnANodeThatKeepsChanging(t *testing.T) {
	m := start(t)
	other := login(m, "")
	create(t, other, "/app", nil, client.CreateOptions{})
	rewrite := subtree.ACLRewrite{Client: login(m, super), Timeout: servertest.Timeout}
	rewrite.ACL = func(node string, current, _ []messages.ACL, _ messages.Stat) []messages.ACL {
		_, err := other.SetACL(t.Context(), node, current, -1)
		must(t, err)
		return messages.WorldACL(messages.PermRead)
	}
	if err := rewrite.Run(t.Context(), "/app"); !errors.Is(err, messages.ErrBadVersion) {
		t.Errorf("got %v, want BadVersion", err)
	}
}
