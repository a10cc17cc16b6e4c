package roster

import (
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// Servers 1 and 2 have copies of the directory of server 3. Their former directories are a quorum if they still run somewhere.
func TestRollCallWaitsIfAWildcardMayHideAMove(t *testing.T) {
	for name, c := range map[string]struct {
		hosts [3]string
		waits bool
	}{
		"no server has moved":               {[3]string{"old", "old", "old"}, false},
		"a wildcard, and no known move":     {[3]string{"0.0.0.0", "old", "old"}, false},
		"one has moved":                     {[3]string{"old", "new", "old"}, false},
		"both have moved":                   {[3]string{"new", "new", "old"}, true},
		"one has moved, one has a wildcard": {[3]string{"0.0.0.0", "new", "old"}, true},
		"the third has a wildcard":          {[3]string{"new", "new", "0.0.0.0"}, true},
		"all have moved":                    {[3]string{"new", "new", "new"}, false},
	} {
		roll := Roll{Roster: ensemble(7, 100, "old", 11, 12, 13), Present: map[messages.ServerID]*messages.Credentials{}}
		for i, host := range c.hosts {
			id, at := messages.ServerID(i+1), messages.MemberAddress{Host: "old", QuorumPort: 2888, ElectionPort: 3888}
			roll.Roster.Entries[i].Address = at.String()
			at.Host = host
			roll.Members.Members = append(roll.Members.Members, messages.Member{ID: id, Addresses: []messages.MemberAddress{at}})
			roll.Present[id] = &messages.Credentials{Server: id, Directory: 13, Member: true}
		}
		roll.Rules = []quorum.Rule{quorum.NewMajority(roll.Members.Voters())}
		if obstacle := roll.Obstacle(); (obstacle != "") != c.waits {
			t.Errorf("%s: the obstacle is %q, want one: %v", name, obstacle, c.waits)
		}
	}
}
