//go:build full

package takeover

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/takeover"
)

const all = "zk1:2181,zk2:2181,zk3:2181"

func TestLook(t *testing.T) {
	for name, c := range map[string]struct {
		script func(w *world)
		stage  Stage
		says   string
	}{
		"all is well":   {func(*world) {}, Ready, "compare tickTime"},
		"one is behind": {func(w *world) { w.behind[2] = true }, Ready, "server 2 is 5 transactions behind"},
		"most are behind": {
			func(w *world) { w.behind[1], w.behind[2] = true, true }, NotReady, "fewer than a majority of the Troupe servers are in sync",
		},
		"a follower is frozen":   {func(w *world) { w.now["zk2:2181"] = Silent }, NotReady, "sudo fuser -k -CONT 2181/tcp"},
		"a follower is away":     {func(w *world) { w.now["zk2:2181"] = Gone }, Ready, "zk2:2181 is not running"},
		"a wrong address":        {func(w *world) { w.now["zk2:2181"] = Unreachable }, NotReady, "zk2:2181 is unreachable"},
		"another ZooKeeper":      {func(w *world) { w.theirs = 0x700000001 }, NotReady, "this is a different ZooKeeper"},
		"our servers reach none": {func(w *world) { w.lost = true }, NotReady, "the Troupe servers cannot reach ZooKeeper's leader"},
		"one voter":              {func(w *world) { w.observe = true }, NotReady, "ZooKeeper has only one voter"},
		"above a quota":          {func(w *world) { w.aboveQuota = "/app has 3 nodes" }, NotReady, "enforceQuota=true"},
		"above a quota, and stopped by the operator": {func(w *world) {
			w.kill("zk1", "zk2", "zk3")
			w.operatorZxid = last
			w.aboveQuota = "/app has 3 nodes"
		}, NotReady, "enforceQuota=false"},
		"above a quota since an interrupted takeover": {func(w *world) {
			w.kill("zk1", "zk2", "zk3")
			w.ended = last
			w.aboveQuota = "/app has 3 nodes"
		}, Ended, last.String()},
		"a lower maximum timeout": {func(w *world) {
			w.conf = func(context.Context, string) map[string]int64 { return map[string]int64{"maxSessionTimeout": 90000} }
		}, NotReady, "maxSessionTimeout is 90000 ms in ZooKeeper and 40000 ms on server 1"},
		"a lower minimum timeout": {func(w *world) {
			w.conf = func(context.Context, string) map[string]int64 { return map[string]int64{"minSessionTimeout": 10000} }
		}, NotReady, "minSessionTimeout is 10000 ms in ZooKeeper and 4000 ms on server 3"},
		"higher timeouts": {func(w *world) {
			w.conf = func(context.Context, string) map[string]int64 { return map[string]int64{"maxSessionTimeout": 10000} }
		}, Ready, "maxSessionTimeout is 10000 ms in ZooKeeper and 40000 ms"},
		"a session at the maximum timeout":    {func(w *world) { w.longestSession = 40000 }, Ready, "compare tickTime"},
		"a session above the maximum timeout": {func(w *world) { w.longestSession = 90000 }, NotReady, "a session has a timeout of 90000 ms"},
		"it has ended without a witness":      {func(w *world) { w.kill("zk1", "zk2", "zk3") }, NotReady, "troupe import DIR --dry-run"},
		"it has ended, and a person has looked": {func(w *world) {
			w.kill("zk1", "zk2", "zk3")
			w.operatorZxid = last
		}, Ended, last.String()},
		"it has ended behind what ours have": {func(w *world) {
			w.kill("zk1", "zk2", "zk3")
			w.operatorZxid = last + 1
		}, NotReady, "start ZooKeeper again"},
		"killed between two kills": {func(w *world) {
			w.kill("zk1", "zk2")
			w.now["zk3:2181"], w.ended = Silent, last
		}, Ended, last.String()},
		"thawed after its leader was killed": {func(w *world) {
			w.kill("zk1")
			w.ended = last
		}, NotReady, "the Troupe servers cannot reach ZooKeeper's leader"},
		"killed between two orders": {func(w *world) {
			w.kill("zk1", "zk2", "zk3")
			w.taken[1] = true
		}, Ended, last.String()},
		"one has taken over before": {func(w *world) { w.taken[1] = true }, Ready, "server 1 has already taken over"},
		"all is done": {func(w *world) {
			w.kill("zk1", "zk2", "zk3")
			w.taken[1], w.taken[2], w.taken[3] = true, true, true
		}, TakenOver, "server 3 is the leader"},
		"it was started again": {func(w *world) { w.taken = map[messages.ServerID]bool{1: true, 2: true, 3: true} }, TakenOver, "2181   leader"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld()
				c.script(w)
				l, err := w.migration.check(t.Context(), all, w.operatorZxid)
				if err != nil {
					t.Fatal(err)
				}
				var text bytes.Buffer
				show(&text, l)
				if l.Stage != c.stage || !strings.Contains(text.String(), c.says) || l.Stage == Ready && len(l.Obstacles) > 0 {
					t.Errorf("%s:\n%s", l.Stage, &text)
				}
			})
		})
	}
}

// TestFindMembers derives ZooKeeper's members from the configuration that its leader sent.
func TestFindMembers(t *testing.T) {
	reported := func(text string) *takeover.Report {
		f := &takeover.Following{Phase: zookeeper.PhaseFollowing, Members: text}
		return &takeover.Report{Members: []takeover.Member{{ID: 1, State: &takeover.State{Following: f}}, {ID: 2}}}
	}
	for _, c := range []struct{ flag, members, want string }{
		{"", "server.1=zk1:2888:3888:participant;0.0.0.0:2181\nserver.2=zk2:2888:3888:observer;10.0.0.2:2182\nversion=0",
			"zk1:2181 true, 10.0.0.2:2182 false"},
		{"", "server.1=zk1:2888:3888:participant;2181\nserver.2=zk2:2888:3888:participant", "zk1:2181 true, zk2:2181 true"},
		{"", "server.1=zk1:2888:3888:participant;2181\nserver.2=zk1:2889:3889:participant", "--zookeeper HOST:PORT"}, // both on one host
		{"", "", "--zookeeper HOST:PORT"},
		{"zk1,zk2:2182", "", "zk1:2181 true, zk2:2182 true"},
		{"zk1", "server.1=zk1:2888:3888:participant;2181\nserver.2=zk2:2888:3888:participant", "list all of them"},
		{"zk1:2181/app", "", "expected host:port"},
		{"zk1:2888", "server.1=zk1:2888:3888:participant", "that is ZooKeeper's quorum port"},
	} {
		list, err := findMembers(c.flag, reported(c.members))
		var got []string
		for _, k := range list {
			got = append(got, fmt.Sprint(k.Client, " ", k.Votes))
		}
		if err != nil {
			got = []string{err.Error()}
		}
		if !strings.Contains(strings.Join(got, ", "), c.want) {
			t.Errorf("%q and %q give %q, want %q", c.flag, c.members, got, c.want)
		}
	}
}

// probeReply probes a port that sends the given reply.
func probeReply(t *testing.T, reply string) Sight {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		if conn, err := l.Accept(); err == nil {
			_, _ = conn.Read(make([]byte, 16))
			_, _ = io.WriteString(conn, reply)
			_ = conn.Close()
		}
	}()
	return probe(t.Context(), l.Addr().String())
}

func TestRemainingClientsAreCounted(t *testing.T) {
	for reply, want := range map[string]string{
		"Connections: 1\nMode: follower\n": "",
		"Connections: 4\nMode: follower\n": "still has 6 clients (3 on zk2:2181, 3 on zk3:2181)",
		"not serving\n":                    "zk2:2181 does not report how many clients",
	} {
		follower := probeReply(t, reply)
		synctest.Test(t, func(t *testing.T) {
			w := newWorld()
			w.probe = func(ctx context.Context, address string) Sight {
				if address == w.leader.Client {
					return w.probeOne(ctx, address)
				}
				s := follower
				s.Client = address
				return s
			}
			for _, w.force = range []bool{false, true} {
				l, err := w.migration.check(t.Context(), all, 0)
				if err != nil {
					t.Fatal(err)
				}
				notes := strings.Join(append(l.Notes, l.Obstacles...), "\n")
				ready := w.force || follower.clients == 0
				if (l.Stage == Ready) != ready || !strings.Contains(notes, want) || (want == "" && strings.Contains(notes, "client")) {
					t.Errorf("%q, force %t: %s with the notes %s", reply, w.force, l.Stage, notes)
				}
			}
		})
	}
}
