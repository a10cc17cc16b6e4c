package server

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cluster"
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
