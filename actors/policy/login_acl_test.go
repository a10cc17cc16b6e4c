package policy_test

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
)

func TestDigestOfTheOwnersLoginSurvivesARotation(t *testing.T) {
	type list = []messages.ACL
	digest := func(id string) messages.ACL {
		return messages.ACL{Perms: messages.PermAll, ID: messages.Identity{Scheme: messages.SchemeDigest, ID: id}}
	}
	owner, password, fence := policy.Private("app")[0], digest("app:password"), digest("fence:secret")
	reader := messages.ACL{Perms: messages.PermRead, ID: owner.ID}
	for name, c := range map[string]struct {
		subtree   users.Subtree
		acl, want list
	}{
		"the password":       {users.Subtree{User: "app"}, list{password}, list{password, owner}},
		"a sealed subtree":   {users.Subtree{User: "app", Sealed: true}, list{password}, list{owner}},
		"no subtree":         {users.Subtree{}, list{password}, list{password}},
		"a fence":            {users.Subtree{User: "app"}, list{fence}, list{fence}},
		"another secret":     {users.Subtree{User: "app"}, list{digest("app:other")}, list{digest("app:other")}},
		"a restricted login": {users.Subtree{User: "app"}, list{reader, password}, list{reader, password}},
	} {
		client := policy.Client{IDs: []messages.Identity{owner.ID, password.ID, fence.ID}, Auth: actortest.Auth(t)}
		if c.subtree.User != "" {
			client.Subtrees = users.Subtrees{"/app": c.subtree}
		}
		create := policy.Create{Path: "/app/node", Sent: c.acl, Expanded: c.acl, Parent: list{owner}, Root: list{owner}}
		if got := client.CreateACL(&create); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
