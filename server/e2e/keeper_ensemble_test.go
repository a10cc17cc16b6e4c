package e2e_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
)

// awaitKeeperFlags waits until all running members serve and have the feature flags on or off.
func (e *troupe) awaitKeeperFlags(on bool) {
	e.t.Helper()
	want := map[bool]string{false: "multi_read\t0\n", true: "multi_read\t1\n"}[on]
	for i, s := range e.servers {
		if s != nil {
			eventually(e.t, fmt.Sprintf("server %d reports %q", i+1, want), func() bool {
				return strings.Contains(say(e.t, e.address(i), "ftfl"), want) || !on && !e.configs[i].Client.KeeperCompatible
			})
		}
	}
}

// firstAPIVersion returns the first reply to apiv that a member gives once it serves.
func (e *troupe) firstAPIVersion(i int) (version string) {
	e.t.Helper()
	eventually(e.t, fmt.Sprintf("server %d serves", i+1), func() bool {
		version = say(e.t, e.address(i), "apiv")
		return len(version) == 1
	})
	return version
}

func TestKeeperFlagsNeedEveryMember(t *testing.T) {
	const observer = 3
	e := newTroupe(t, 3, 1, "keeper.compatible=true")
	expect := func(when, want string, members ...int) {
		t.Helper()
		for _, i := range members {
			if got := e.firstAPIVersion(i); got != want {
				t.Fatalf("%s: server %d reports API version %s, want %s", when, i+1, got, want)
			}
		}
	}
	for i := range observer {
		e.start(i)
	}
	expect("before the observer's first start", "0", 0, 1, 2)
	e.start(observer)
	expect("with all members", "2", observer)
	e.awaitKeeperFlags(true)

	for i := range e.servers {
		e.stop(i)
	}
	e.start(0)
	e.start(1)
	expect("after a restart without two members", "2", 0, 1)

	e.configs[observer].Client.KeeperCompatible = false
	e.start(observer)
	e.awaitServing()
	e.awaitKeeperFlags(false)
	e.stop(observer)
	e.start(2) // its stored list is outdated
	expect("after the observer has lost the setting", "0", 2, 0, 1)
}

func TestKeeperFlagsFollowTheMembership(t *testing.T) {
	e := newTroupe(t, 3, 0, append([]string{"keeper.compatible=true"}, changeable...)...)
	e.configs[2].Client.KeeperCompatible = false
	e.startAll().awaitKeeperFlags(false)
	ctx := serveContext(t)
	e.change(ctx, e.connect(ctx, 0), client.Reconfig{Leaving: "3"})
	e.stop(2)
	e.awaitKeeperFlags(true)
}

func TestKeeperWordsMoveTheLeader(t *testing.T) {
	e := newTroupe(t, 3, 0, "keeper.compatible=true").startAll()
	// A transfer is refused while the previous one is settling.
	transfer := func(i int, word, want string) {
		eventually(t, word+" succeeds", func() bool { return say(t, e.address(i), word) == want })
	}
	next := (max(e.leader(), 0) + 1) % 3
	transfer(next, "rqld", "Sent leadership request to leader.")
	eventually(t, "the requesting server leads", func() bool { return e.leader() == next })
	transfer(next, "ydld", "Sent yield leadership request to leader.")
	eventually(t, "another server leads", func() bool { return e.leader() >= 0 && e.leader() != next })
	eventually(t, "a follower reports the leader's zxid", func() bool {
		return strings.Contains(say(t, e.address(next), "lgif"), "\nleader_committed_log_idx\t")
	})
}

func TestKeeperWords(t *testing.T) {
	all, keeper := with("4lw.commands.whitelist", "*"), with("keeper.compatible", "true")
	address := startServer(t, all, keeper).ClientAddress()
	c, ctx := dialClient(t, address), serveContext(t)
	if _, err := c.Create(ctx, "/node", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	stat, err := c.Exists(ctx, "/node")
	if err != nil {
		t.Fatal(err)
	}
	zxid := strconv.FormatUint(uint64(stat.Czxid), 10)
	if got := say(t, address, "csnp"); got != zxid {
		t.Errorf("csnp returned %q, want %s", got, zxid)
	}
	eventually(t, "lgif reports the snapshot", func() bool {
		return strings.HasSuffix(say(t, address, "lgif"), "last_snapshot_idx\t"+zxid+"\n")
	})
	for word, want := range map[string]string{
		"apiv": "2", "ftfl": "filtered_list\t1\n", "lgif": "\nlast_committed_log_idx\t" + zxid + "\n", "rclc": "ok", "clrs": "ok",
		"pfev": "KeeperPacketsSent\t", "mntr": "\nzk_latest_snapshot_size\t", "rcvr": "use troupe recover", "jmst": "jemalloc",
		"rqld": "Sent leadership request", "ydld": "Failed to send yield leadership request to leader.\nthis server is standalone",
	} {
		if got := say(t, address, word); !strings.Contains(got, want) {
			t.Errorf("%s returned %q, want %q in it", word, got, want)
		}
	}
	for want, settings := range map[string][]override{
		"not in the whitelist":       {keeper, with("4lw.commands.whitelist", "ftfl")},
		"requires the role operator": {keeper, all, with("admin.auth", "true"), with("admin.operators", "ip:192.0.2.1")},
	} {
		if got := say(t, startServer(t, settings...).ClientAddress(), "csnp"); !strings.Contains(got, want) {
			t.Errorf("csnp returned %q, want %q in it", got, want)
		}
	}
	plain := startServer(t, all).ClientAddress()
	if word, mntr := say(t, plain, "ftfl"), say(t, plain, "mntr"); word != "" || strings.Contains(mntr, "zk_latest_snapshot_size") {
		t.Errorf("without the setting, ftfl returned %q and mntr %q", word, mntr)
	}
}
