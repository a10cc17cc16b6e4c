package clienttest_test

import (
	"crypto/tls"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

// startSteady starts members that tolerate 30 seconds of silence, so that a loaded machine causes no election.
func startSteady(t *testing.T, members int) *clienttest.Ensemble {
	t.Helper()
	if os.Getenv("TROUPE_TEST_SERVERS") != "" { // options would skip the test
		return clienttest.Start(t, members)
	}
	return clienttest.Start(t, members, clienttest.WithConfig("syncLimit", "600"), clienttest.WithConfig("initLimit", "600"))
}

func dialMember(t *testing.T, ensemble *clienttest.Ensemble, member int) *clienttest.Client {
	t.Helper()
	return ensemble.Dial(t, client.Options{Timeout: time.Minute, Servers: ensemble.Servers()[member : member+1]})
}

func TestMembersKeepTheirDataAcrossRestarts(t *testing.T) {
	t.Parallel()
	for _, members := range []int{1, 3} {
		ensemble := startSteady(t, members)
		c := ensemble.Dial(t, longSession)
		create(t, c, "/a", client.Ephemeral)
		for i := range members {
			ensemble.Stop(i)
		}
		for i := range members {
			ensemble.Restart(i)
		}
		ensemble.Restart(ensemble.Leader())
		if !exists(t, c, "/a") {
			t.Errorf("%d members lost a node", members)
		}
	}
}

func TestIsolatedLeaderIsReplacedAndRejoins(t *testing.T) {
	t.Parallel()
	ensemble := clienttest.Start(t, 3)
	old := ensemble.Leader()
	stranded := dialMember(t, ensemble, old)
	ensemble.Isolate(old)
	leader := ensemble.Leader()
	if leader == old {
		t.Fatal("the isolated member still counts as the leader")
	}
	create(t, dialMember(t, ensemble, leader), "/a", client.Persistent)
	ensemble.Rejoin(old)
	if !exists(t, stranded, "/a") {
		t.Error("the member has not caught up")
	}
}

func TestIsolatedFollowerServesStaleReads(t *testing.T) {
	t.Parallel()
	ensemble := startSteady(t, 3)
	leader := ensemble.Leader()
	follower := (leader + 1) % 3
	stranded := dialMember(t, ensemble, follower)
	ensemble.Isolate(follower)
	create(t, dialMember(t, ensemble, leader), "/a", client.Persistent)
	if names, _, err := stranded.Conn.Children(t.Context(), "/"); err != nil || slices.Contains(names, "a") {
		t.Errorf("the isolated member lists %v, %v", names, err)
	}
	ensemble.Rejoin(follower)
	if !exists(t, stranded, "/a") {
		t.Error("the member has not caught up")
	}
}

func TestCleanupStopsClientsAndServersDespiteFaults(t *testing.T) {
	t.Setenv("TROUPE_TEST_SERVERS", "")
	var c *clienttest.Client
	var servers []string
	message := runFake(func(t testing.TB) {
		ensemble := clienttest.Start(t, 3)
		servers, c = ensemble.Servers(), ensemble.Dial(t, longSession)
		c.DropNextReply()
		c.Partition()
		ensemble.Isolate(ensemble.Leader())
	})
	if message != "" || c.Conn.Context().Err() == nil {
		t.Errorf("the test ended with %q, or its connection is still open", message)
	}
	for _, address := range servers {
		listener, err := net.Listen("tcp", address)
		check(t, err)
		check(t, listener.Close())
	}
}

func TestExternalServersGiveEachTestItsOwnChroot(t *testing.T) {
	t.Setenv("TROUPE_TEST_SERVERS", "")
	host := clienttest.Start(t, 1)
	owner := host.Dial(t, longSession)
	create(t, owner, "/tests", client.Persistent)
	t.Setenv("TROUPE_TEST_SERVERS", host.ConnectString()+"/tests")
	t.Run("two users", func(t *testing.T) {
		for _, ensemble := range []*clienttest.Ensemble{clienttest.Start(t, 3), clienttest.External(t, host.ConnectString()+"/tests")} {
			c := ensemble.Dial(t, longSession)
			create(t, c, "/app", client.Persistent)
			create(t, c, "/app/worker", client.Ephemeral)
			if !exists(t, ensemble.Dial(t, client.Options{Timeout: time.Minute, Chroot: "/app"}), "/worker") {
				t.Error("Options.Chroot is not relative to the test's chroot")
			}
			c.Expire()
			_, chroot, err := client.ParseServers(ensemble.ConnectString())
			if err != nil || !exists(t, owner, chroot+"/app") || exists(t, owner, chroot+"/app/worker") {
				t.Errorf("the wrong nodes exist below %s: %v", chroot, err)
			}
		}
	})
	if names, _, err := owner.Conn.Children(t.Context(), "/tests"); err != nil || len(names) > 0 {
		t.Errorf("the tests have left %v, %v", names, err)
	}
	for _, body := range []func(testing.TB){
		func(t testing.TB) { clienttest.Start(t, 3).Stop(2) },
		func(t testing.TB) { clienttest.Start(t, 3).Leader() },
		func(t testing.TB) { clienttest.Start(t, 1, clienttest.WithConfig("tickTime", "10")) },
	} {
		if message := runFake(body); !strings.HasPrefix(string(message), "skip: ") {
			t.Errorf("got %q, want a skipped test", message)
		}
	}
}

func TestMisuseFailsTheTestWithAnExplanation(t *testing.T) {
	t.Setenv("TROUPE_TEST_SERVERS", "")
	for want, body := range map[string]func(testing.TB){
		"specify at least 1":   func(t testing.TB) { clienttest.Start(t, 0) },
		"tickTime":             func(t testing.TB) { clienttest.Start(t, 1, clienttest.WithConfig("tickTime", "soon")) },
		"numbered from 0 to 0": func(t testing.TB) { clienttest.Start(t, 1).Stop(1) },
		"no other members":     func(t testing.TB) { clienttest.Start(t, 1).Isolate(0) },
		"call Restart":         func(t testing.TB) { e := clienttest.Start(t, 1); e.Stop(0); e.Leader() },
		"no server in":         func(t testing.TB) { clienttest.External(t) },
		"does not use TLS": func(t testing.TB) {
			clienttest.Start(t, 1).Dial(t, client.Options{TLS: func(string) *tls.Config { return nil }})
		},
	} {
		if message := string(runFake(body)); !strings.HasPrefix(message, "fail: ") || !strings.Contains(message, want) {
			t.Errorf("got %q, want a failure with %q", message, want)
		}
	}
}
