package request

import (
	"bytes"
	"crypto/rand"
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// TestPasswordsThatAZooKeeperKnows checks which servers give ZooKeeper-compatible passwords to new sessions, before and after a takeover.
func TestPasswordsThatAZooKeeperKnows(t *testing.T) {
	for _, c := range []struct {
		setting          stage.Passwords
		following, later bool
	}{
		{"", true, false}, {stage.PasswordsAuto, true, false}, {stage.PasswordsRandom, false, false}, {stage.PasswordsZooKeeper, true, true},
	} {
		env := &stage.Env{Options: &stage.Options{Passwords: c.setting}, ZooKeeper: &stage.ZooKeeper{}}
		env.Runtime = &engine.Runtime{World: engine.World{Random: rand.Reader}}
		password := passwords(env)
		following := bytes.Equal(password(1), txn.Password(1))
		env.Relink(stage.Relink{})
		if later := bytes.Equal(password(2), txn.Password(2)); following != c.following || later != c.later {
			t.Errorf("%+v: derived while following: %v, and later: %v", c, following, later)
		}
	}
}
