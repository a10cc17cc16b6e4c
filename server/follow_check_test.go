package server

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
)

func TestFollowingEndsOnlyAfterTheTakeover(t *testing.T) {
	c := &config.Config{}
	c.Data.Dir = t.TempDir()
	store, err := persistence.OpenStore(persistence.StoreOptions{FS: disk.OSFS{}, DataDir: c.Data.Dir, NewDatabaseID: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	for state, want := range map[persistence.FollowingState]bool{persistence.FollowingCopy: true, persistence.FollowingOver: false} {
		if err := store.SetFollowing(persistence.Following{State: state}); err != nil {
			t.Fatal(err)
		}
		err := checkTakenOver(disk.OSFS{}, c)
		if refused := err != nil && strings.Contains(err.Error(), "no takeover"); refused != want {
			t.Errorf("in the state %s: %v", state, err)
		}
	}
}
