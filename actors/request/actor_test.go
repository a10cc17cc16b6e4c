package request

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// TestPasswordsThatAZooKeeperKnows checks which servers give ZooKeeper-compatible passwords to new sessions.
func TestPasswordsThatAZooKeeperKnows(t *testing.T) {
	store, err := persistence.OpenStore(persistence.StoreOptions{FS: disk.NewMemFS(), DataDir: "/data", NewDatabaseID: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	env := &stage.Env{Store: store, Options: &stage.Options{}}
	computes := func(p stage.Passwords) bool {
		env.Options.Passwords = p
		return computesPasswords(env)
	}
	if computes("") || computes(stage.PasswordsAuto) || !computes(stage.PasswordsZooKeeper) {
		t.Error("a server with data of its own has the wrong passwords")
	}
	if err := store.SetFollowing(persistence.Following{State: persistence.FollowingOver}); err != nil {
		t.Fatal(err)
	}
	if !computes("") || !computes(stage.PasswordsAuto) || computes(stage.PasswordsRandom) {
		t.Error("a server whose data come from a ZooKeeper has the wrong passwords")
	}
}
