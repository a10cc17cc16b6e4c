package recipes

import (
	"testing"

	"github.com/troupekeeper/troupe/server/client"
)

func TestRegistrationDoesNotOwnALaterNodeOfItsSession(t *testing.T) {
	n := registeredNode{created: 5, owner: 1}
	for stat, want := range map[client.Stat]bool{
		{Czxid: 5, EphemeralOwner: 1}: true,
		{Czxid: 6, EphemeralOwner: 1}: false,
		{Czxid: 4, EphemeralOwner: 2}: false,
	} {
		if got := n.owns(nil, stat); got != want {
			t.Errorf("owns(%+v) = %v", stat, got)
		}
	}
}
