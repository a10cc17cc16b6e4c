package actors_test

import (
	"testing"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

// A program that uses this package's deprecated names for custom stages still works.
func TestReleasedNames(t *testing.T) {
	frozen := actors.CustomStage{
		ID: "frozen", Place: actors.BeforePrep, Policy: actors.Refuse, Roles: []actors.Role{actors.RoleStandalone, actors.RoleLeader},
		Class: actors.Rebuildable, Limit: actors.StageLimit,
		Keys: []actors.StageKey{{Name: "path", Kind: actors.KeyPath, Default: "/frozen", Help: "Where nobody writes."}},
		New: func(env *actors.CustomEnv) (actors.Stage, error) {
			path := env.Settings.Text("path")
			return actors.StageFunc(func(batch []actors.Item) []actors.Item {
				for i := range batch {
					for _, c := range batch[i].Changes() {
						if messages.HasPathPrefix(c.Path, path) {
							batch[i].Refuse(messages.ErrNoAuth)
						}
					}
				}
				return batch
			}), nil
		},
	}
	s := stagetest.New(t, stagetest.Options{}, frozen)
	c := s.Connect()
	if code := c.Create("/frozen", ""); code != messages.ErrNoAuth {
		t.Errorf("create /frozen: %v, want %v", code, messages.ErrNoAuth)
	}
	if code := c.Create("/free", ""); code != messages.ErrOK {
		t.Errorf("create /free: %v", code)
	}
}
