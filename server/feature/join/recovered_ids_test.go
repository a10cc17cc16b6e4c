package join_test

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/join"
)

// Server 1 has survived a recovery with damaged files, and is about to return with its id. Servers 2 and 4 have lost their disks.
func TestIDsAfterARecovery(t *testing.T) {
	members, err := messages.ParseMembership("server.3=c:2888:3888")
	if err != nil {
		t.Fatal(err)
	}
	mark := &messages.RecoveryMark{
		Lost: []string{"server.1=a:2888:3888", "server.2=b:2888:3888", "server.4=d:2888:3888"}, Survivors: []int{1, 3},
	}
	for host, want := range map[string]messages.ServerID{"a": 1, "b": 2, "d": 4, "new": 2} {
		request := join.Request{Line: host + ":2888:3888", Standing: join.Empty}
		if _, id, err := join.Plan(request, join.Situation{Members: members, Recovery: mark}); id != want || err != nil {
			t.Errorf("host %s gets the id %d, %v, want %d", host, id, err, want)
		}
	}
}
