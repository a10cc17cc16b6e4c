package chaos

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// shippedEnsemble returns three stopped members whose settings no flag changes.
func shippedEnsemble(t *testing.T, networkFaults bool) *ensemble {
	if !strict() {
		t.Skip("only Troupe has the production profile")
	}
	o := servertest.Options{Voters: 3, Profile: servertest.Production, Program: target(t), Faults: networkFaults}
	e := &ensemble{Ensemble: servertest.New(t, o), t: t}
	e.reportOmitted("network faults", networkFaults, e.SeparateHosts())
	return e
}

// A member that waits for the others must not retry an unanswered query in plaintext, because the other member would log that their TLS
// settings differ.
func TestShippedBootstrapUsesOnlyTLS(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := shippedEnsemble(t, false)
	other, err := net.Listen("tcp", e.Members[1].ElectionAddress())
	e.must(err)
	defer other.Close()
	deadline := time.Now().Add(servertest.Timeout)
	e.must(other.(*net.TCPListener).SetDeadline(deadline))
	e.Members[0].Start()
	const handshakeRecord = 0x16
	for queries := 0; queries < 3; {
		conn, err := other.Accept()
		e.must(err)
		conn.SetDeadline(deadline)
		defer conn.Close() // a slow member neither responds nor closes the connection
		first := make([]byte, 1)
		if _, err = io.ReadFull(conn, first); err != nil {
			continue // the query has timed out
		}
		if first[0] != handshakeRecord {
			t.Fatalf("a connection to the election port starts with the byte %#x", first[0])
		}
		queries++
	}
}

// TestShippedFailover removes the leader of an ensemble that has exactly the settings of troupe init. The followers' clients must keep
// their connections and their ephemeral nodes, and the former leader must catch up. The first backup takes about ten seconds, so the
// test waits for it, and for a silent leader, only at full size.
func TestShippedFailover(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := shippedEnsemble(t, false)
	e.StartAll()
	if sized(false, true) {
		e.Leader().AwaitLog("backup saved and verified")
	}
	e.failOver("killed", (*servertest.Member).Kill)
	if sized(false, true) {
		e.failOver("silent", (*servertest.Member).Pause)
	}
}

func (e *ensemble) failOver(name string, inject func(leader *servertest.Member)) {
	ctx := testContext(e.t, 3*servertest.Timeout)
	e.AwaitLinks()
	leader := e.settledLeader()
	var (
		clients      []*client.Client
		nodes        []string
		disconnected atomic.Int32
	)
	for _, m := range e.Running(leader) {
		clients = append(clients, m.Connect(func(o *client.Options) {
			o.OnEvent = func(event client.Event) {
				if event.Type == client.EventSession && !event.State.Connected() {
					disconnected.Add(1)
				}
			}
		}))
	}
	write := func() {
		for _, c := range clients {
			path, err := c.Create(ctx, "/"+name+"-", nil, client.EphemeralSequential)
			if err != nil {
				e.t.Fatalf("%s leader: write at %s: %v", name, c.Server(), err)
			}
			nodes = append(nodes, path)
		}
	}
	write()
	inject(leader)
	write()
	e.mend()
	v, err := e.agree(ctx)
	e.must(err)
	for _, path := range nodes {
		if _, ok := v.nodes[path]; !ok {
			e.t.Errorf("%s leader: %s is lost", name, path)
		}
	}
	if n := disconnected.Load(); n > 0 {
		e.t.Errorf("%s leader: the followers' clients were disconnected %d times", name, n)
	}
	for _, c := range clients {
		e.must(c.CloseSession(ctx)) // the next fault may hit their server
	}
}
