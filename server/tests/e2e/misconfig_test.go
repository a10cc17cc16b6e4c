package e2e_test

import (
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// withDuplicateID returns three members, and a fourth server that also has the id 2, at ports of its own.
func withDuplicateID(t *testing.T) (e *servertest.Ensemble, second *servertest.Member) {
	t.Helper()
	e = servertest.New(t, servertest.Options{Voters: 3, Spares: 1})
	second = e.Members[3]
	second.Set(strings.Replace(second.ServerLine(), "server.4=", "server.2=", 1))
	writeFile(t, filepath.Join(second.DataDir(), "myid"), "2")
	return e, second
}

// Somebody starts a second server 2. It is told by all that its id is taken, the others log it, and nobody else notices.
func TestTwoServersWithOneID(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e, second := withDuplicateID(t)
	e.StartAll()
	ctx := servertest.Context(t)
	c := e.Members[1].Connect()
	var looking []int64
	for i := range 3 {
		looking = append(looking, lookings(e.Members[i]))
	}
	second.Start()
	second.AwaitLog("no election link yet: the other side refused the link: server id 2 is already in use: " +
		"a server with that id is connected to server 1")
	second.AwaitLog("server id 2 is already in use: a server with that id is connected to server 3")
	e.Members[0].AwaitLog("rejected a connection from another server: server id 2 is already in use")
	e.Members[2].AwaitLog("rejected a connection from another server: server id 2 is already in use")
	for i := range 3 {
		if now := lookings(e.Members[i]); now != looking[i] {
			t.Errorf("server %d has looked for a leader %d times more", i+1, now-looking[i])
		}
	}
	if second.Mode() != "" {
		t.Error("the second server 2 serves")
	}
	if _, err := c.Create(ctx, "/a", nil, client.Persistent); err != nil {
		t.Error(err)
	}
}

// Both servers 2 are there from the start. One of them takes part, or neither if each has got a link to one of the others; whoever
// doesn't take part says why. There is one leader, and it stays.
func TestTwoServersWithOneIDFromTheStart(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e, second := withDuplicateID(t)
	second.Start()
	for _, m := range e.Founders() {
		m.Start()
	}
	decided := func(m *servertest.Member) bool {
		const refusal = "no election link yet: the other side refused the link: server 2 is still connected to server "
		return m.Mode() != "" || strings.Contains(m.Log(), refusal)
	}
	servertest.Eventually(t, "servers 1 and 3 serve, and both servers 2 do or say why not", func() bool {
		return e.Members[0].Mode() != "" && e.Members[2].Mode() != "" && decided(e.Members[1]) && decided(second)
	})
	looking := []int64{lookings(e.Members[0]), lookings(e.Members[2])}
	served := map[int]bool{1: e.Members[1].Mode() != "", 3: second.Mode() != ""}
	ctx := servertest.Context(t)
	c := e.Members[0].Connect()
	if _, err := c.Create(ctx, "/a", nil, client.Persistent); err != nil {
		t.Error(err)
	}
	if e.Members[1].Mode() != "" && second.Mode() != "" {
		t.Error("both servers 2 serve")
	}
	for i, before := range served {
		if before && e.Members[i].Mode() == "" {
			t.Errorf("the server 2 in place %d serves no longer", i+1)
		}
	}
	for i, before := range looking {
		if now := lookings(e.Members[2*i]); now != before {
			t.Errorf("server %d has looked for a leader %d times more", 2*i+1, now-before)
		}
	}
}

// What keeps a member from starting at all is one line.
func TestMemberThatCantStart(t *testing.T) {
	t.Parallel()
	const inUse = "port %d is in use by another process: stop that process or choose a different port in server.1"
	for name, prepare := range map[string]func(t *testing.T, m *servertest.Member) (want string){
		"quorum port in use": func(t *testing.T, m *servertest.Member) string {
			port := peerAddress(t, m).QuorumPort
			t.Cleanup(occupyPort(t, port))
			return fmt.Sprintf(inUse, port)
		},
		"election port in use": func(t *testing.T, m *servertest.Member) string {
			port := peerAddress(t, m).ElectionPort
			t.Cleanup(occupyPort(t, port))
			return fmt.Sprintf(inUse, port)
		},
		"the address of another machine": func(t *testing.T, m *servertest.Member) string {
			m.Set(strings.Replace(m.ServerLine(), "server.1=127.0.0.1", "server.1=192.0.2.7", 1))
			return fmt.Sprintf("server.1: 192.0.2.7:%d is not an address of this machine: if this is the right server, "+
				"correct the line or set quorumListenOnAllIPs=true; otherwise correct the myid file", peerAddress(t, m).QuorumPort)
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := servertest.New(t, servertest.Options{Voters: 3}).Members[0]
			want := "start server 1: " + prepare(t, m)
			if err := m.TryStart(); err == nil || err.Error() != want {
				t.Errorf("%v, want %s", err, want)
			}
		})
	}
}

func occupyPort(t *testing.T, port int) (free func()) {
	t.Helper()
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		t.Fatal(err)
	}
	return func() { _ = l.Close() }
}

// Hosts are known by names. One that can't be resolved yet ends nobody, not even the server itself whose it is: it is tried
// again, and the log says so. A server that comes back elsewhere is found under its name.
func TestHostNamesOfMembers(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	servertest.NeedAddress(t, "127.0.0.2")
	servertest.NeedAddress(t, "127.0.0.3")
	dns := servertest.NewDNS(t)
	e := servertest.New(t, servertest.Options{Voters: 3, DNS: dns})
	dns.Set("s2.test", "")
	for _, m := range e.Members {
		m.Start() // server 2 has no name yet
	}
	e.Members[1].AwaitLog("server.2: cannot resolve this server's own host name")
	e.Members[2].AwaitLog("no election link yet: connect to s2.test:")
	e.Members[2].AwaitLog("no such host")
	servertest.Eventually(t, "servers 1 and 3 serve", func() bool { return e.Members[0].Mode() != "" && e.Members[2].Mode() != "" })
	dns.Set("s2.test", "127.0.0.2")
	e.AwaitServing()
	e.Members[1].AwaitLog("listening for other servers")
	ctx := servertest.Context(t)
	if _, err := e.Members[1].Connect().Create(ctx, "/a", nil, client.Persistent); err != nil {
		t.Error(err)
	}

	e.Members[2].Stop()
	dns.Set("s3.test", "127.0.0.3")
	e.Members[2].Start()
	e.AwaitServing()
	e.MakeLeader(e.Members[2])
	e.AwaitServing() // the others have found it at its new address: it listens nowhere else
	if _, err := e.Members[0].Connect().Create(ctx, "/b", nil, client.Persistent); err != nil {
		t.Error(err)
	}
}
