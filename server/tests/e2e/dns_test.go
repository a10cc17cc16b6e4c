package e2e_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func createAt(t *testing.T, m *servertest.Member, path string) {
	t.Helper()
	if _, err := m.Connect().Create(servertest.Context(t), path, nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
}

// knowEachOther reports whether all election links are up and all names have been resolved, which may happen after the first election.
func knowEachOther(e *servertest.Ensemble, peers map[int]*cluster.Options) bool {
	for id, peer := range peers {
		for _, m := range e.Members {
			contact, _ := peer.Board.Contact(messages.ServerID(m.ID))
			if m.ID != id && !contact.Up || len(link.Names(peer.Network).Peek(m.HostName()).Values) == 0 {
				return false
			}
		}
	}
	return true
}

// Every member becomes leader once, so followers must reach members whose names they have never dialed.
func TestLeaderChangesWithoutDNS(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for name, fault := range map[string]func(*servertest.DNS){
		"server failure": func(d *servertest.DNS) { d.Fail(servertest.DNSServerFailure) },
		"refused":        func(d *servertest.DNS) { d.Fail(servertest.DNSRefused) },
		"no such name":   func(d *servertest.DNS) { d.Fail(servertest.DNSNoSuchName) },
		"hanging":        func(d *servertest.DNS) { d.Hang(true) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dns, peers := servertest.NewDNS(t), map[int]*cluster.Options{}
			e := servertest.Start(t, servertest.Options{Voters: 3, DNS: dns, Faults: true, Change: func(m *servertest.Member, o *server.Options) {
				o.Tune = func(c *cluster.Options) { peers[m.ID] = c }
			}})
			servertest.Eventually(t, "all members know each other", func() bool { return knowEachOther(e, peers) })
			fault(dns)
			for _, m := range e.Members {
				e.MakeLeader(m)
				e.AwaitServing()
			}
			servertest.Eventually(t, "calls reach all members", func() bool {
				return e.Members[0].HTTP(http.MethodGet, "/safe-to-stop", "").Status == http.StatusOK
			})
			e.Leader().Kill()
			e.AwaitServing()
			createAt(t, e.Follower(), "/a")
			if name != "hanging" { // the resolver takes many seconds to give up
				servertest.Eventually(t, "server 1 reports that it uses a cached address", func() bool {
					unresolved := peers[1].Board.UnresolvedNames()
					return len(unresolved) > 0 && len(unresolved[0].Cached) == 1 && strings.Contains(unresolved[0].Problem, unresolved[0].Host)
				})
			}
		})
	}
}

func TestLookupsSlowerThanTheDialTimeout(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	servertest.NeedAddress(t, "127.0.0.3")
	dns := servertest.NewDNS(t)
	dns.Slow(700 * time.Millisecond)
	e := servertest.Start(t, servertest.Options{Voters: 3, DNS: dns})
	moved := e.Leader()
	moved.Stop()
	e.AwaitServing()
	dns.Set(moved.HostName(), "127.0.0.3")
	moved.Start()
	e.AwaitServing()
	e.MakeLeader(moved)
	e.AwaitServing()
	createAt(t, e.Follower(), "/a")
}

// A member's name disappears, and a server of another ensemble with the same id takes over its address.
func TestLastKnownAddressBelongsToAnotherEnsemble(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	dns := servertest.NewDNS(t)
	var boards [3]*cluster.StatusBoard
	e := servertest.Start(t, servertest.Options{Voters: 3, DNS: dns, Change: func(m *servertest.Member, o *server.Options) {
		o.Tune = func(c *cluster.Options) { boards[m.ID-1] = c.Board }
	}})
	gone := e.Members[0]
	createAt(t, gone, "/ours")
	gone.Stop()
	dns.Set(gone.HostName(), "")
	for _, board := range boards[1:] { // a member for which the name still resolves would take the new server for a replacement
		servertest.Eventually(t, "the member uses the last known address", func() bool {
			unresolved := board.UnresolvedNames()
			return len(unresolved) == 1 && len(unresolved[0].Cached) == 1
		})
	}

	other := servertest.New(t, servertest.Options{Voters: 2})
	for _, m := range other.Members {
		line, _, _ := strings.Cut(strings.Replace(gone.ServerLine(), gone.HostName(), "127.0.0.1", 1), ";")
		m.Set(line + ";" + other.Members[0].Address())
	}
	other.Members[0].Start() // it is empty until its own ensemble has a quorum
	e.Members[2].AwaitLog("does not have this ensemble's id")
	other.Members[1].Start()
	other.AwaitServing()
	servertest.Eventually(t, "server 3 forgets the address", func() bool { return len(boards[2].UnresolvedNames()[0].Cached) == 0 })
	e.AwaitServing()
	createAt(t, e.Follower(), "/later")
	createAt(t, other.Members[0], "/ours") // fails if the data of the ensembles has been mixed
}
