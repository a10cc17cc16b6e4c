//go:build full

package servertest_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// create writes a node through a member, and retries while the ensemble changes its leader.
func create(t *testing.T, m *servertest.Member, path string) {
	t.Helper()
	c := m.Connect()
	servertest.Await(t, path+" is created", func() error {
		if _, err := c.Create(servertest.Context(t), path, nil, client.Persistent); !errors.Is(err, messages.ErrNodeExists) {
			return err
		}
		return nil
	})
}

func awaitNode(t *testing.T, m *servertest.Member, path string) {
	t.Helper()
	c := m.Connect()
	servertest.Await(t, m.String()+" has "+path, func() error {
		_, err := c.Exists(servertest.Context(t), path)
		return err
	})
}

// Each fault removes the leader, the others continue, and the former leader catches up afterwards.
func TestFaultsOfTheLeader(t *testing.T) {
	t.Parallel()
	testFaultsOfTheLeader(t, nil)
}

func TestFaultsOfALeaderProcess(t *testing.T) {
	t.Parallel()
	testFaultsOfTheLeader(t, servertest.Troupe(t))
}

func testFaultsOfTheLeader(t *testing.T, program *servertest.Program) {
	t.Helper()
	type ensemble = *servertest.Ensemble
	type member = *servertest.Member
	faults := map[string]struct{ inject, repair func(ensemble, member) }{
		"stop":    {func(_ ensemble, m member) { m.Stop() }, func(_ ensemble, m member) { m.Start() }},
		"kill":    {func(_ ensemble, m member) { m.Kill() }, func(_ ensemble, m member) { m.Start() }},
		"pause":   {func(_ ensemble, m member) { m.Pause() }, func(_ ensemble, m member) { m.Resume() }},
		"isolate": {ensemble.Isolate, func(e ensemble, _ member) { e.Heal() }},
	}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := servertest.Start(t, servertest.Options{Voters: 3, Program: program, Faults: true})
			former := e.Leader()
			create(t, former, "/before")
			fault.inject(e, former)
			create(t, e.Leader(), "/after")
			fault.repair(e, former)
			awaitNode(t, former, "/before")
			awaitNode(t, former, "/after")
		})
	}
}

func TestKillKeepsOnlyAcknowledgedWrites(t *testing.T) {
	t.Parallel()
	m := servertest.Start(t, servertest.Options{Faults: true}).Members[0]
	m.Disk().Slow(time.Millisecond)
	c := m.Connect()
	create(t, m, "/acknowledged")
	m.Disk().Hang()
	result := make(chan error, 1)
	go func() {
		_, err := c.Create(t.Context(), "/pending", nil, client.Persistent)
		result <- err
	}()
	servertest.Eventually(t, "an fsync hangs", m.Disk().Hung)
	m.Kill()
	if err := servertest.Receive(t, "the write fails", result); err == nil {
		t.Error("a write was acknowledged without an fsync")
	}
	m.Restart()
	awaitNode(t, m, "/acknowledged")
}

func TestSlowLinks(t *testing.T) {
	t.Parallel()
	const delay = 50 * time.Millisecond
	e := servertest.Start(t, servertest.Options{Voters: 2, Faults: true})
	c := e.Leader().Connect()
	e.SlowLink(e.Members[0], e.Members[1], delay)
	start := time.Now()
	if _, err := c.Create(servertest.Context(t), "/a", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(start); took < 2*delay { // load can only lengthen this time
		t.Errorf("a write that needs a round trip of %v took %v", 2*delay, took)
	}
}

func TestMembersWaitForTheirNames(t *testing.T) {
	t.Parallel()
	dns := servertest.NewDNS(t)
	e := servertest.New(t, servertest.Options{Voters: 2, DNS: dns})
	dns.Set(e.Members[1].HostName(), "")
	e.Members[0].Start()
	e.Members[0].AwaitLog("no such host")
	dns.Set(e.Members[1].HostName(), "127.0.0.1")
	e.StartAll()
}

func TestProcesses(t *testing.T) {
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Program: servertest.Troupe(t)})
	former := e.Leader()
	create(t, former, "/a")
	former.Kill()
	awaitNode(t, e.Leader(), "/a")
	former.Restart()
	if srvr := former.Word("srvr"); !strings.Contains(srvr, "Mode: follower") {
		t.Errorf("the restarted leader reports:\n%s", srvr)
	}
}

func TestProxy(t *testing.T) {
	t.Parallel()
	p := servertest.NewProxy(t, servertest.Standalone(t).Address())
	c := servertest.Connect(t, p.Address())
	p.Cut()
	servertest.Await(t, "the client reconnects", func() error {
		_, err := c.Exists(servertest.Context(t), "/")
		return err
	})
	if n := p.Connections(); n != 2 {
		t.Errorf("the proxy forwarded %d connections, want 2", n)
	}
}

func TestMain(m *testing.M) { servertest.Main(m) }

func TestMisspelledKeyFailsTheStart(t *testing.T) {
	t.Parallel()
	m := servertest.New(t, servertest.Options{Keys: servertest.Keys("tikTime=50")}).Members[0]
	if err := m.TryStart(); err == nil || !strings.Contains(err.Error(), "did you mean tickTime") {
		t.Errorf("the start returned %v, want an error that suggests tickTime", err)
	}
}
