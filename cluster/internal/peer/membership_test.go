package peer

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestIsQuorum(t *testing.T) {
	for _, c := range []struct {
		members       string
		servers       []messages.ServerID
		want, invalid bool
	}{
		{members: "1,2,3", servers: []messages.ServerID{1, 3}, want: true},
		{members: "1,2,3o", servers: []messages.ServerID{1, 3}},
		{members: "1,2!", servers: []messages.ServerID{1, 2}, invalid: true},
	} {
		if got, err := isQuorum(membershipOf(c.members), c.servers); got != c.want || (err != nil) != c.invalid {
			t.Errorf("servers %v of %s: %v, %v", c.servers, c.members, got, err)
		}
	}
}
