package server_test

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/servertest"
)

// joinedWithSpares bootstraps an ensemble of n members that holds the node /kept, and returns as many spare machines.
func joinedWithSpares(t *testing.T, n int, keys ...string) (old, spare []*joiner) {
	all := newJoiners(t, 2*n, append(keys, fmt.Sprint("bootstrapExpect=", n), "join.token=0123456789abcdef")...)
	old, spare = all[:n], all[n:]
	mustStartAll(t, old, joinAddresses(old)...)
	old[0].mustWrite("/kept")
	for _, j := range old {
		j.mustHave("/kept")
	}
	return old, spare
}

func joinAddresses(list []*joiner) (all []string) {
	for _, j := range list {
		all = append(all, j.joinAddress())
	}
	return all
}

// copyTo gives another machine a copy of this server's disk.
func (j *joiner) copyTo(other *joiner, hosts []*joiner) {
	other.FS = j.FS.(*disk.MemFS).CrashClone(rand.New(rand.NewPCG(1, 1)))
	other.Set("dataDir="+j.DataDir(), "join="+strings.Join(joinAddresses(hosts), ","), "join.address="+other.ownAddress())
}

// startMoved starts servers concurrently, and waits until the membership of each lists all members at their addresses.
func startMoved(t *testing.T, moved, members []*joiner) {
	t.Helper()
	var all sync.WaitGroup
	for _, j := range moved {
		all.Go(func() {
			if err := j.TryStart(); err != nil {
				t.Error(err)
			}
		})
	}
	if all.Wait(); t.Failed() {
		t.FailNow()
	}
	for _, j := range moved {
		servertest.Await(t, "the new addresses are stored", func() error {
			text := j.env().Board.Status().Members.String()
			for _, m := range members {
				if !strings.Contains(text, m.ownAddress()+":participant;"+m.Address()+"\n") {
					return fmt.Errorf("%v has the membership %s", j, text)
				}
			}
			return nil
		})
		j.mustHave("/kept")
	}
}

func TestAllMembersMoveAtOnce(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	old, moved := joinedWithSpares(t, 3)
	for i, j := range old {
		j.Stop()
		j.copyTo(moved[i], moved[:1])
	}
	startMoved(t, moved, moved)
	moved[0].mustWrite("/moved")
	moved[1].Restart()
	moved[1].mustHave("/moved")
}

// The second member stops twice after it has recorded its move, and before it takes part in an election. The members use TLS.
func TestInterruptedMoveResumes(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	authority := certtest.New(t, "servers")
	old, moved := joinedWithSpares(t, 2, "sslQuorum=true", "ssl.quorum.trustStore.location="+authority.Trust(),
		"ssl.quorum.keyStore.location="+authority.Store(certtest.Named("server", "127.0.0.1")))
	for i, j := range old {
		j.Stop()
		j.copyTo(moved[i], moved)
	}
	started := make(chan error, 1)
	go func() { started <- moved[0].TryStart() }()
	for range 2 {
		if _, err := server.Join(servertest.Context(t), moved[1].fastOptions(moved)); err != nil {
			t.Fatal(err)
		}
	}
	startMoved(t, moved[1:], moved)
	if err := servertest.Receive(t, "the first member starts", started); err != nil {
		t.Fatal(err)
	}
	moved[0].mustHave("/kept")
}

func (j *joiner) fastOptions(hosts []*joiner) server.Options {
	o := j.options(joinAddresses(hosts)...)
	o.Clock = fastClock{engine.RealClock()}
	return o
}

// An observer moves together with the only voter, or stays behind and learns the voter's new address.
func TestMoveWithAnObserver(t *testing.T) {
	t.Parallel()
	for name, movers := range map[string]int{"moves": 2, "stays": 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := newJoiners(t, 4)
			members, spare := all[:2], all[2:]
			members[0].mustFound()
			members[1].Set("peerType=observer")
			members[1].mustStart(members[0].joinAddress())
			members[0].mustWrite("/kept")
			var started sync.WaitGroup
			for i := range movers {
				members[i].Stop()
				members[i].copyTo(spare[i], spare[:1])
				members[i] = spare[i]
			}
			for _, j := range members[:movers] {
				started.Go(func() {
					if err := j.TryStart(); err != nil {
						t.Error(err)
					}
				})
			}
			if started.Wait(); t.Failed() {
				t.FailNow()
			}
			members[0].mustWrite("/moved")
			servertest.Eventually(t, "the new addresses are stored", func() bool {
				text := members[0].env().Board.Status().Members.String()
				return strings.Contains(text, members[0].ownAddress()+":participant") && strings.Contains(text, members[1].ownAddress()+":observer")
			})
			members[1].mustHave("/moved")
		})
	}
}

// TestMembersMoveOneAtATime covers a move through a leader (three voters) and a move that needs the moved member's vote (two voters).
func TestMembersMoveOneAtATime(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for _, n := range []int{2, 3} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			members, spare := joinedWithSpares(t, n)
			left := members[0]
			for i := range 2 {
				members[i].Stop()
				members[i].copyTo(spare[i], spare)
				members[i] = spare[i]
				startMoved(t, spare[i:i+1], members)
			}
			if n == 3 { // the third member is still at the address that the old directory knows
				spare[0].Stop()
				left.Start()
				left.AwaitLog("was replaced by")
			}
		})
	}
}

func TestCopyOfARunningMemberDoesNotStart(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	old, spare := joinedWithSpares(t, 3)
	before := old[0].env().Board.Status().Members
	old[2].Stop()
	old[2].copyTo(spare[0], old)
	old[2].Restart()
	ctx, cancel := context.WithCancel(servertest.Context(t))
	defer cancel()
	o, ended := spare[0].options(joinAddresses(old)...), make(chan error, 1)
	go func() { _, err := server.Join(ctx, o); ended <- err }()
	servertest.Await(t, "the copy reports the original", func() error {
		r, err := http.Get("http://" + spare[0].AdminAddress() + "/readyz")
		if err != nil {
			return err
		}
		defer r.Body.Close()
		if text, _ := io.ReadAll(r.Body); !strings.Contains(string(text), "is a copy") {
			return fmt.Errorf("it reports %s", text)
		}
		return nil
	})
	cancel()
	if err := servertest.Receive(t, "Join returns", ended); err == nil || !old[0].env().Board.Status().Members.Equal(before) {
		t.Errorf("Join returned %v, and the members are %v", err, old[0].env().Board.Status().Members)
	}
}

func TestJoinedMembersCloseTheirPlaintextPorts(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	store := certtest.New(t, "clients").Store(certtest.Named("server", "127.0.0.1"))
	members, spare := joinedWithSpares(t, 2)
	// setPort makes a server's usual client port its only one, with or without TLS.
	setPort := func(j *joiner, address string, tls bool) (line string) {
		host, port, _ := strings.Cut(address, ":")
		if !tls {
			j.Set("clientPort="+port, "secureClientPort=", "secureClientPortAddress=", "ssl.keyStore.location=")
			return j.ownAddress() + ":participant;" + address + "\n"
		}
		j.Set("clientPort=", "secureClientPort="+port, "secureClientPortAddress="+host, "ssl.keyStore.location="+store, "ssl.clientAuth=none")
		return j.ownAddress() + ":participant;;" + address + "\n"
	}
	awaitLine := func(line string) {
		t.Helper()
		for _, j := range members {
			servertest.Eventually(t, "the membership has "+line, func() bool {
				return strings.Contains(j.env().Board.Status().Members.String(), line)
			})
		}
	}
	j, address := members[1], members[1].Address()
	for _, tls := range []bool{true, false} {
		j.Stop()
		line := setPort(j, address, tls)
		if err := j.TryStart(); err != nil {
			t.Fatal(err)
		}
		awaitLine(line)
		if secure := j.Server().SecureClientAddress(); j.Server().ClientAddress() != address || (secure == address) != tls {
			t.Fatalf("with TLS %v the server listens on %s, and for TLS on %q", tls, j.Server().ClientAddress(), secure)
		}
	}

	line := setPort(spare[0], spare[0].Address(), true)
	if err := spare[0].launch(servertest.Context(t), spare[0].options(members[0].joinAddress())); err != nil {
		t.Fatal(err)
	}
	awaitLine(line)
}
