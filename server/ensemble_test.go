package server

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config"
)

// TestTimesBetweenMembers checks that configured timeouts are applied. Unset ones are left to package cluster, whose defaults are
// shorter than ZooKeeper's.
func TestTimesBetweenMembers(t *testing.T) {
	for _, c := range []struct {
		keys map[string]string
		want cluster.Options
	}{
		{nil, cluster.Options{}},
		{
			map[string]string{"cnxTimeout": "700", "quorumCnxnTimeoutMs": "3000", "connectToLearnerMasterLimit": "4"},
			cluster.Options{ElectionDial: 700 * time.Millisecond, ElectionSilence: 3 * time.Second, LeaderDial: 4 * time.Second},
		},
	} {
		keys := map[string]string{"tickTime": "1000", "syncLimit": "5", "initLimit": "10"}
		for key, value := range c.keys {
			keys[key] = value
		}
		conf, _, err := config.Load("", nil, keys)
		if err != nil {
			t.Fatal(err)
		}
		var got cluster.Options
		(&Server{config: conf}).peerTimes(&got)
		if got.ElectionDial != c.want.ElectionDial || got.ElectionSilence != c.want.ElectionSilence || got.LeaderDial != c.want.LeaderDial {
			t.Errorf("%v gives %v, %v, %v", c.keys, got.ElectionDial, got.ElectionSilence, got.LeaderDial)
		}
	}
}

// TestKeepAliveBetweenMembers checks that TCP keep-alive is on unless it is explicitly disabled.
func TestKeepAliveBetweenMembers(t *testing.T) {
	for value, off := range map[string]bool{"": false, "true": false, "false": true} {
		keys := map[string]string{}
		if value != "" {
			keys["tcpKeepAlive"] = value
		}
		conf, _, err := config.Load("", nil, keys)
		if err != nil {
			t.Fatal(err)
		}
		if got := (&Server{config: conf}).links().NoKeepAlive; got != off {
			t.Errorf("tcpKeepAlive=%s: off is %v", value, got)
		}
	}
}

// A leader whose term ends during a transfer never answers, so only the status can end the call.
func TestLeaderMoveEndsWithoutAnAnswer(t *testing.T) {
	move := leaderMove{to: 2, epoch: 5, overdue: true}
	for _, c := range []struct {
		state        messages.ServerState
		leader       messages.ServerID
		epoch        uint32
		done, failed bool
	}{
		{messages.Leading, 1, 5, false, false},
		{messages.Looking, 0, 5, false, false},
		{messages.Following, 2, 6, true, false},
		{messages.Following, 3, 6, true, true},
		{messages.Leading, 1, 6, true, true},
	} {
		st := cluster.Status{PeerStatus: cluster.PeerStatus{ID: 1, State: c.state, Leader: c.leader, Epoch: c.epoch}, Phase: zab.PhaseBroadcast}
		if done, err := move.outcome(st, false); done != c.done || (err != nil) != c.failed {
			t.Errorf("%+v: got %v, %v", c, done, err)
		}
	}
}
