package tests_test

import (
	"context"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

// Both consumers overwrite the data and the ACL, so their order does not matter.
func TestAConsumerOverwritesOnlyItsOwnCopy(t *testing.T) {
	var seen []string
	spec := func(id string) custom.Spec {
		return custom.Consumer{ID: id, Path: "/app", Snapshot: true, Process: func(_ context.Context, commits []custom.Commit) error {
			for _, commit := range commits {
				for _, c := range commit.Changes {
					seen = append(seen, string(c.Data))
					if c.Op == messages.OpCreate && !slices.Equal(c.ACL, messages.WorldACL(messages.PermAll)) {
						t.Errorf("%s received the ACL %v", id, c.ACL)
					}
					clear(c.Data)
					clear(c.ACL)
				}
			}
			return nil
		}}.Spec()
	}
	s := stagetest.New(t, stagetest.Options{}, spec("sink"), spec("other"))
	c := superuser(s)
	check := func(source string, want ...string) {
		t.Helper()
		s.Await(source, func() bool { return len(seen) >= len(want) })
		if stored, _ := c.Get("/app"); stored != want[0] || !slices.Equal(seen, want) {
			t.Errorf("%s: the tree has %q and the consumers received %q, want %q", source, stored, seen, want)
		}
		seen = nil
	}
	c.Create("/app", "old")
	check("create", "old", "old")
	c.Set("/app", "new")
	check("set", "new", "new")
	c.Set(positionNode, "snapshot")
	check("snapshot", "new")
	c.Set(positionNode, "snapshot")
	check("second snapshot", "new")
}
