package e2e_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// A walk under a read rule skips the forbidden nodes, and still reports what only a walk can: a node's type and its count of creates.
func TestWalkUnderAReadRule(t *testing.T) {
	t.Parallel()
	for place, wantDenied := range map[custom.Place][]string{custom.BeforeRequest: {"/app/hidden"}, custom.BeforeReply: nil} {
		rule := stageOf("rule", place, custom.Refuse, 0, func(b []custom.Item) []custom.Item {
			for i := range b {
				if place == custom.BeforeRequest && !b[i].Op().IsWrite() && b[i].Path() == "/app/hidden" {
					b[i].Reject(messages.ErrNoAuth, "hidden")
				}
			}
			return b
		})
		ctx, c := servertest.Context(t), startWithStage(t, rule).Connect()
		o := client.CreateOptions{Parents: true, ParentMode: client.Container}
		for _, path := range []string{"/app/hidden", "/app/large"} {
			if _, err := c.CreateWith(ctx, path, make([]byte, 40<<10), o); err != nil {
				t.Fatal(err)
			}
		}
		page, err := c.ChildrenPage(ctx, "/app", client.PageOptions{})
		if err != nil || len(page.Children) != 2 || page.Children[0].Denied != (wantDenied != nil) || page.Children[1].Denied {
			t.Errorf("%v: page %+v, %v", place, page, err)
		}
		var denied, found []string
		walk := client.WalkOptions{Data: true, Denied: func(path string) { denied = append(denied, path) }}
		err = c.Walk(ctx, "/app", walk, func(n *client.Walked) error {
			found = append(found, fmt.Sprint(n.Path, " ", n.Owner.IsContainer(), n.Creates, len(n.Data)))
			return nil
		})
		if err != nil || !slices.Equal(denied, wantDenied) || len(found) != 3-len(denied) || found[0] != "/app true 2 0" {
			t.Errorf("%v: found %q, denied %q, %v", place, found, denied, err)
		}
	}
}

func TestWalkUsesPlainReadsIfAStageRejectsEveryWalk(t *testing.T) {
	t.Parallel()
	rule := stageOf("rule", custom.BeforeRequest, custom.Refuse, 0, func(b []custom.Item) []custom.Item {
		for i := range b {
			if b[i].Op() == messages.OpWalk {
				b[i].Reject(messages.ErrUnimplemented, "use plain reads")
			}
		}
		return b
	})
	ctx, c := servertest.Context(t), startWithStage(t, rule).Connect()
	if _, err := c.CreateWith(ctx, "/app/a/b", nil, client.CreateOptions{Parents: true}); err != nil {
		t.Fatal(err)
	}
	found := 0
	err := c.Walk(ctx, "/app", client.WalkOptions{Data: true}, func(*client.Walked) error { found++; return nil })
	if err != nil || found != 3 {
		t.Errorf("found %d nodes, want 3: %v", found, err)
	}
}
