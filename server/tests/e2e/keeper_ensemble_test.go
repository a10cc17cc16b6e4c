package e2e_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// awaitKeeperFlags waits until all running members serve and have the feature flags on or off.
func awaitKeeperFlags(t *testing.T, e *servertest.Ensemble, on bool) {
	t.Helper()
	want := map[bool]string{false: "multi_read\t0\n", true: "multi_read\t1\n"}[on]
	for _, m := range e.Running() {
		if on || configOf(t, m).Client.KeeperCompatible {
			servertest.Eventually(t, fmt.Sprintf("%v reports %q", m, want), func() bool { return strings.Contains(m.Word("ftfl"), want) })
		}
	}
}

// firstAPIVersion returns the first reply to apiv that a member gives once it serves.
func firstAPIVersion(t *testing.T, m *servertest.Member) (version string) {
	t.Helper()
	servertest.Eventually(t, m.String()+" serves", func() bool {
		version = m.Word("apiv")
		return len(version) == 1
	})
	return version
}

func TestKeeperFlagsNeedEveryMember(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	const observer = 3
	e := servertest.New(t, servertest.Options{Voters: 3, Observers: 1, Keys: servertest.Keys("keeper.compatible=true")})
	expect := func(when, want string, members ...int) {
		t.Helper()
		for _, i := range members {
			if got := firstAPIVersion(t, e.Members[i]); got != want {
				t.Fatalf("%s: server %d reports API version %s, want %s", when, i+1, got, want)
			}
		}
	}
	for i := range observer {
		e.Members[i].Start()
	}
	expect("before the observer's first start", "0", 0, 1, 2)
	e.Members[observer].Start()
	expect("with all members", "2", observer)
	awaitKeeperFlags(t, e, true)

	e.StopAll()
	e.Members[0].Start()
	e.Members[1].Start()
	expect("after a restart without two members", "2", 0, 1)

	e.Members[observer].Set("keeper.compatible=false")
	e.Members[observer].Start()
	e.AwaitServing()
	awaitKeeperFlags(t, e, false)
	e.Members[observer].Stop()
	e.Members[2].Start() // its stored list is outdated
	expect("after the observer has lost the setting", "0", 2, 0, 1)
}

func TestKeeperFlagsFollowTheMembership(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.New(t, servertest.Options{
		Voters: 3, Keys: servertest.Keys(append([]string{"keeper.compatible=true"}, changeable...)...),
	})
	e.Members[2].Set("keeper.compatible=false")
	awaitKeeperFlags(t, e.StartAll(), false)
	reconfigure(t, e.Members[0].Connect(), client.Reconfig{Leaving: "3"})
	e.Members[2].Stop()
	awaitKeeperFlags(t, e, true)
}

func TestKeeperFlagsStayOnWhileMembersAreAdded(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{
		Voters: 3, Spares: 2, Keys: servertest.Keys(append([]string{"keeper.compatible=true"}, changeable...)...),
	})
	awaitKeeperFlags(t, e, true)
	voter, observer := e.Members[3], e.Members[4]
	observer.Observer = true
	absent := e.Follower()
	absent.Stop()
	reconfigure(t, e.Leader().Connect(), client.Reconfig{Joining: observer.ServerLine()})
	absent.Restart()
	voter.Configure(e.Members[:4]...)
	voter.Restart()
	reconfigure(t, e.Leader().Connect(), client.Reconfig{Joining: voter.ServerLine()})
	e.Leader().Restart()
	for _, m := range e.Running() {
		_, sinceOn, _ := strings.Cut(m.Log(), "feature flags are on")
		if version := firstAPIVersion(t, m); version != "2" || strings.Contains(sinceOn, "feature flags are off") {
			t.Errorf("%v has turned the flags off, and now reports API version %s", m, version)
		}
	}
	observer.Configure(e.Members...)
	observer.Set("keeper.compatible=false")
	observer.Restart()
	awaitKeeperFlags(t, e, false)
}

func TestKeeperWordsMoveTheLeader(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("keeper.compatible=true")})
	// A transfer is refused while the previous one is settling.
	transfer := func(m *servertest.Member, word, want string) {
		servertest.Eventually(t, word+" succeeds", func() bool { return m.Word(word) == want })
	}
	next := e.Follower()
	// On an overloaded machine, a transfer can time out and leave another server as the leader.
	servertest.Eventually(t, "the requesting server leads and yields", func() bool {
		transfer(next, "rqld", "Sent leadership request to leader.")
		return e.Leader() == next && next.Word("ydld") == "Sent yield leadership request to leader."
	})
	servertest.Eventually(t, "another server leads", func() bool { return e.Leader() != next })
	servertest.Eventually(t, "a follower reports the leader's zxid", func() bool {
		return strings.Contains(next.Word("lgif"), "\nleader_committed_log_idx\t")
	})
}

func TestKeeperWords(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	const keeper = "keeper.compatible=true"
	s := servertest.Standalone(t, keeper)
	c, ctx := s.Connect(), servertest.Context(t)
	if _, err := c.Create(ctx, "/node", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	stat, err := c.Exists(ctx, "/node")
	if err != nil {
		t.Fatal(err)
	}
	zxid := strconv.FormatUint(uint64(stat.Czxid), 10)
	if got := s.Word("csnp"); got != zxid {
		t.Errorf("csnp returned %q, want %s", got, zxid)
	}
	servertest.Eventually(t, "lgif reports the snapshot", func() bool {
		return strings.HasSuffix(s.Word("lgif"), "last_snapshot_idx\t"+zxid+"\n")
	})
	for word, want := range map[string]string{
		"apiv": "2", "ftfl": "filtered_list\t1\n", "lgif": "\nlast_committed_log_idx\t" + zxid + "\n", "rclc": "ok", "clrs": "ok",
		"pfev": "KeeperPacketsSent\t", "mntr": "\nzk_latest_snapshot_size\t", "rcvr": "use troupe recover", "jmst": "jemalloc",
		"rqld": "Sent leadership request", "ydld": "Failed to send yield leadership request to leader.\nthis server is standalone",
	} {
		if got := s.Word(word); !strings.Contains(got, want) {
			t.Errorf("%s returned %q, want %q in it", word, got, want)
		}
	}
	for want, settings := range map[string][]string{
		"not in the whitelist":       {keeper, "4lw.commands.whitelist=ftfl"},
		"requires the role operator": {keeper, "admin.auth=true", "admin.operators=ip:192.0.2.1"},
	} {
		if got := servertest.Standalone(t, settings...).Word("csnp"); !strings.Contains(got, want) {
			t.Errorf("csnp returned %q, want %q in it", got, want)
		}
	}
	plain := servertest.Standalone(t)
	if word, mntr := plain.Word("ftfl"), plain.Word("mntr"); word != "" || strings.Contains(mntr, "zk_latest_snapshot_size") {
		t.Errorf("without the setting, ftfl returned %q and mntr %q", word, mntr)
	}
}
