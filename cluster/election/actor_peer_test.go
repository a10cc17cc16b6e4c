package election

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/link/linktest"
	"github.com/troupekeeper/troupe/messages"
)

const peerSeeds = 30

// voter is one server with its election peers. The probe stands for the election actor: it hands links on to the peer
// that they are for, and checks what it hears.
type voter struct {
	*linktest.Server
	w        *linktest.World
	peers    map[messages.ServerID]*actor.PID
	up       map[messages.ServerID]bool
	disputed map[messages.ServerID]bool
	heard    map[messages.ServerID]uint64 // the round of the latest notification
	ups      int
}

// voters starts servers 1 to n; each knows the addresses of all others but the unknown ones.
func voters(w *linktest.World, n int, unknown ...messages.ServerID) (list []*voter) {
	for i := range n {
		list = append(list, newVoter(w, messages.ServerID(i+1), n, 1, unknown...))
	}
	return list
}

func newVoter(w *linktest.World, id messages.ServerID, n int, incarnation uint64, unknown ...messages.ServerID) *voter {
	v := &voter{
		w: w, peers: map[messages.ServerID]*actor.PID{}, up: map[messages.ServerID]bool{},
		disputed: map[messages.ServerID]bool{}, heard: map[messages.ServerID]uint64{},
	}
	v.Server = w.Start(id, incarnation, link.DefaultListenerOptions(), v.hear)
	v.Tell(v.Pid, func(ctx actor.Context) {
		for i := range n {
			other := link.Destination{ID: messages.ServerID(i + 1), Address: fmt.Sprintf("s%d:3888", i+1)}
			if other.ID == id {
				continue
			}
			if slices.Contains(unknown, other.ID) {
				other.Address = ""
			}
			props := NewPeer(v.Rt, v.Host, v.Self, other, ctx.Self(), DefaultPeerOptions())
			v.peers[other.ID] = ctx.Spawn(props)
		}
	})
	return v
}

func (v *voter) hear(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case link.Accepted:
		ctx.Send(v.peers[m.Peer.From], m)
	case PeerUp:
		if v.up[m.ID] {
			v.w.T.Fatalf("server %d: PeerUp of %d twice", v.Self.ID, m.ID)
		}
		v.ups++
		v.up[m.ID], v.heard[m.ID] = true, 0
	case PeerDisputed:
		if !v.up[m.ID] || v.disputed[m.ID] == m.Disputed {
			v.w.T.Fatalf("server %d: %+v, up %t", v.Self.ID, m, v.up[m.ID])
		}
		v.disputed[m.ID] = m.Disputed
	case PeerDown:
		v.disputed[m.ID] = false
		if !v.up[m.ID] {
			v.w.T.Fatalf("server %d: PeerDown of %d, which isn't up", v.Self.ID, m.ID)
		}
		v.up[m.ID] = false
	case *messages.Notification:
		if !v.up[m.From] || m.Round <= v.heard[m.From] {
			v.w.T.Fatalf("server %d: round %d of server %d after %d, up %t", v.Self.ID, m.Round, m.From, v.heard[m.From], v.up[m.From])
		}
		v.heard[m.From] = m.Round
	}
}

func (v *voter) notify(round uint64) {
	for _, pid := range v.peersInOrder() {
		v.Tell(pid, &messages.Notification{From: v.Self.ID, Round: round})
	}
}

func (v *voter) peersInOrder() (list []*actor.PID) {
	for id := range messages.ServerID(20) {
		if pid := v.peers[id]; pid != nil {
			list = append(list, pid)
		}
	}
	return list
}

// allLinked checks that each pair has exactly one link, and that a notification gets through. The larger id has dialled it,
// unless that could not be done for a while.
func allLinked(w *linktest.World, list []*voter, round uint64) {
	w.T.Helper()
	pairs := map[[2]string]int{}
	for _, c := range w.Net.Conns() {
		pairs[[2]string{c.From, c.To}]++
	}
	for _, v := range list {
		v.notify(round)
	}
	w.Steps.Settle()
	for _, v := range list {
		for _, other := range list {
			if v == other {
				continue
			}
			if !v.up[other.Self.ID] || v.heard[other.Self.ID] != round {
				w.T.Fatalf("server %d has %d up %t, heard round %d of %d\n%s", v.Self.ID, other.Self.ID, v.up[other.Self.ID],
					v.heard[other.Self.ID], round, w.Logs.String())
			}
			there, back := [2]string{v.Host.Name(), other.Host.Name()}, [2]string{other.Host.Name(), v.Host.Name()}
			if v.Self.ID > other.Self.ID && pairs[there]+pairs[back] != 1 {
				w.T.Fatalf("%v have %d links and %d in the other direction", there, pairs[there], pairs[back])
			}
		}
	}
}

func TestElectionPeersFindEachOther(t *testing.T) {
	for seed := range uint64(peerSeeds) {
		w := linktest.NewWorld(t, seed)
		list := voters(w, 3)
		w.Run(50 * time.Millisecond) // the larger ones dial at once
		allLinked(w, list, 1)
		w.Run(time.Minute)
		for _, v := range list {
			if v.ups != 2 {
				t.Fatalf("seed %d: server %d heard %d times that a peer is up", seed, v.Self.ID, v.ups)
			}
		}
	}
}

func TestElectionPeerKeepsTheNewestNotification(t *testing.T) {
	w := linktest.NewWorld(t, 1)
	one := newVoter(w, 1, 2, 1)
	w.Steps.Settle()
	for round := range uint64(5) {
		one.notify(round + 1)
	}
	w.Run(time.Minute) // nobody is there
	two := newVoter(w, 2, 2, 1)
	w.Run(100 * time.Millisecond)
	if got := two.Take(); two.heard[1] != 5 || len(got) != 2 {
		t.Fatalf("server 2 heard %v", got)
	}
}

// A server whose machine comes back knows of no link. The other side, which has the larger id, still thinks that it has
// one; it is asked to dial back.
func TestElectionPeerAnswersADialBackRequest(t *testing.T) {
	for seed := range uint64(peerSeeds) {
		w := linktest.NewWorld(t, seed)
		list := voters(w, 2)
		w.Run(time.Second)
		allLinked(w, list, 1)
		list[0].Host.Vanish()
		w.Run(100 * time.Millisecond)
		list[0].Host.Boot()
		list[0] = newVoter(w, 1, 2, 2)
		if !list[1].up[1] {
			t.Fatal("2 should not have noticed yet")
		}
		w.Run(300 * time.Millisecond)
		allLinked(w, list, 2)
		if list[1].ups != 2 {
			t.Fatalf("seed %d: %d ups", seed, list[1].ups)
		}
	}
}

// A server with the larger id believes the other one to be where it isn't any more, and dials back in vain. The other one's own
// link is taken then, so that it can tell where it is.
func TestElectionPeerThatHasMovedIsHeard(t *testing.T) {
	for seed := range uint64(peerSeeds) {
		w := linktest.NewWorld(t, seed)
		w.Net.Refuse("s2", "s1", true)
		list := voters(w, 2)
		w.Run(time.Second)
		allLinked(w, list, 1)
		before := w.Net.Conns()
		w.Run(10 * time.Second)
		if !slices.Equal(before, w.Net.Conns()) {
			t.Fatalf("seed %d: it doesn't last", seed)
		}
	}
}

// While a change of members is proposed a server may be at its old address or at the new one: both are tried.
func TestElectionPeerTriesBothAddresses(t *testing.T) {
	w := linktest.NewWorld(t, 1)
	one, two := newVoter(w, 1, 0, 1), newVoter(w, 2, 0, 1)
	for v, other := range map[*voter]link.Destination{
		one: {ID: 2, Address: "s2:3999", Also: []string{"s2:3888"}}, two: {ID: 1, Address: "s1:3999", Also: []string{"s1:3888"}},
	} {
		v.Tell(v.Pid, func(ctx actor.Context) {
			v.peers[other.ID] = ctx.Spawn(NewPeer(v.Rt, v.Host, v.Self, other, ctx.Self(), DefaultPeerOptions()))
		})
	}
	w.Run(time.Second)
	allLinked(w, []*voter{one, two}, 1)
}

func TestElectionPeersAfterAPartition(t *testing.T) {
	for seed := range uint64(peerSeeds) {
		w := linktest.NewWorld(t, seed)
		list := voters(w, 3)
		w.Run(time.Second)
		w.Net.Partition([]string{"s1"}, []string{"s2", "s3"})
		w.Run(3 * time.Second)
		if list[0].up[2] || list[0].up[3] || list[1].up[1] || list[2].up[1] {
			t.Fatalf("seed %d: a partition wasn't noticed", seed)
		}
		if !list[1].up[3] || !list[2].up[2] {
			t.Fatalf("seed %d: the majority has lost its link", seed)
		}
		w.Run(20*time.Second + time.Duration(seed)*37*time.Millisecond)
		w.Net.HealAll()
		w.Run(700 * time.Millisecond)
		allLinked(w, list, 7)
	}
}

// The address of an unknown peer isn't known, so the link of its dial-back request stays.
func TestElectionPeerKeepsAnUnknownPeersLink(t *testing.T) {
	for _, unknown := range []messages.ServerID{1, 2} {
		for seed := range uint64(10) {
			w := linktest.NewWorld(t, seed)
			list := voters(w, 2, unknown)
			w.Run(time.Second)
			list[0].notify(3)
			list[1].notify(3)
			w.Steps.Settle()
			if list[0].heard[2] != 3 || list[1].heard[1] != 3 || len(w.Net.Conns()) != 1 {
				t.Fatalf("unknown %d, seed %d: %v, %v, %d connections\n%s", unknown, seed, list[0].heard, list[1].heard, len(w.Net.Conns()), &w.Logs)
			}
		}
	}
}

func TestElectionPeerTurnsAwayWhatHasNoPlace(t *testing.T) {
	w := linktest.NewWorld(t, 1)
	list := voters(w, 2)
	w.Run(100 * time.Millisecond)
	for _, h := range []messages.Hello{
		{Purpose: messages.ForElection, To: 2},              // 1 dials, and not to be dialled back
		{Purpose: messages.ForElection, To: 2, Knock: true}, // it asks to be dialled back although 2 has just done so
	} {
		list[0].Dial(list[0].Host, h, list[1].Address, link.ElectionOptions())
		w.Steps.Settle()
	}
	// An earlier run of 2, which has waited in the queue of the socket.
	list[1].Tell(list[1].Pid, func(ctx actor.Context) {
		h := messages.Hello{Purpose: messages.ForElection, From: 2, To: 1, Incarnation: 0}
		ctx.Spawn(link.New(list[1].Rt, 1, link.Dial{
			Network: list[1].Host, Address: list[0].Address, Timeout: time.Second, Hello: h, Owner: ctx.Self(),
			Options: link.ElectionOptions(),
		}))
	})
	w.Steps.Settle()
	for i, downs := range []int{2, 1} {
		got := list[i].Take()
		if n := len(slices.DeleteFunc(got, func(m any) bool { _, ok := m.(link.Down); return !ok })); n != downs || list[i].ups != 1 {
			t.Fatalf("server %d: %v", i+1, got)
		}
	}
	allLinked(w, list, 9)
}

// Two processes say that they are server 2. The one that is connected stays so, and the other is told, once it is certain
// that the first one lives. When that has gone, the other one takes its place.
func TestElectionPeerTellsARivalThatItsIDIsTaken(t *testing.T) {
	for seed := range uint64(peerSeeds) {
		w := linktest.NewWorld(t, seed)
		list := voters(w, 2)
		w.Run(time.Second)
		attempt := func() (reason string) {
			list[1].Take()
			list[1].Tell(list[1].Pid, func(ctx actor.Context) {
				h := messages.Hello{Purpose: messages.ForElection, From: 2, To: 1, Incarnation: 9}
				ctx.Spawn(link.New(list[1].Rt, 1, link.Dial{
					Network: w.Net.Host("s9"), Address: list[0].Address, Timeout: time.Second, Hello: h, Owner: ctx.Self(),
					Options: link.ElectionOptions(),
				}))
			})
			w.Run(100 * time.Millisecond)
			for _, m := range list[1].Take() {
				if down, ok := m.(link.Down); ok {
					return down.Reason
				}
			}
			return ""
		}
		if got := attempt(); !strings.Contains(got, "server 2 is still connected to server 1 from s2:") {
			t.Fatalf("seed %d: %q", seed, got)
		}
		w.Run(4 * time.Second)
		if got := attempt(); !strings.Contains(got, "server id 2 is already in use: a server with that id is connected to server 1 from s2:") {
			t.Fatalf("seed %d: %q", seed, got)
		}
		if !strings.Contains(w.Logs.String(), "rejected a connection from another server: server id 2 is already in use") {
			t.Fatal(w.Logs.String())
		}
		if list[0].ups != 1 || !list[0].up[2] || !list[0].disputed[2] {
			t.Fatalf("seed %d: up %v %d times, disputed %v", seed, list[0].up, list[0].ups, list[0].disputed)
		}
		w.Run(3 * time.Second)
		if list[0].disputed[2] {
			t.Fatalf("seed %d: the other one has gone, and the member is still disputed", seed)
		}
		list[1].Host.Vanish()
		w.Run(4 * time.Second)
		if got := attempt(); got != "" || list[0].ups != 2 {
			t.Fatalf("seed %d: %q, %d ups", seed, got, list[0].ups)
		}
	}
}

// A link that was offered may be gone for long when its turn to be adopted comes, for instance behind a pause of the
// whole process. Nothing is heard of it any more, and the member must be found all the same.
func TestElectionPeerIsOfferedALinkThatIsGone(t *testing.T) {
	for seed := range uint64(peerSeeds) {
		w := linktest.NewWorld(t, seed)
		list := voters(w, 2)
		w.Run(100 * time.Millisecond)
		gone := list[0].Rt.System.NewLocalPID("gone")
		hello := messages.Hello{Purpose: messages.ForElection, From: 2, To: 1, Incarnation: list[1].Self.Incarnation}
		list[0].Tell(list[0].peers[2], link.Accepted{Link: gone, Peer: hello})
		w.Run(time.Second)
		allLinked(w, list, 9)
	}
}

func TestElectionPeerOnlySpeaksForItself(t *testing.T) {
	w := linktest.NewWorld(t, 1)
	one := newVoter(w, 1, 2, 1)
	w.Steps.Settle()
	other := w.Start(2, 1, link.DefaultListenerOptions(), nil)
	other.Dial(other.Host, messages.Hello{Purpose: messages.ForElection, To: 1}, one.Address, link.ElectionOptions())
	w.Steps.Settle()
	link := other.Take()[0].(link.Up).Link
	other.Tell(link, messages.Notification{From: 3, Round: 1})
	w.Steps.Settle()
	other.Down(t, "closed")
	if one.up[2] || one.heard[3] != 0 {
		t.Fatal("it was believed")
	}
}

// TestElectionPeersInAStorm cuts, stalls, crashes and vanishes at random. When it is over each pair finds its one link
// again, and what must hold on the way is checked by the voters.
func TestElectionPeersInAStorm(t *testing.T) {
	seeds := 40
	if testing.Short() {
		seeds = 10
	}
	for seed := range uint64(seeds) {
		w := linktest.NewWorld(t, seed+1)
		r := rand.New(rand.NewPCG(seed, 5))
		w.Net.Delay = func(string, string) time.Duration { return time.Duration(r.IntN(20_000)) * time.Microsecond }
		list := voters(w, 3)
		round := uint64(0)
		for range 60 {
			storm(w, r, list)
			for _, v := range list {
				if r.IntN(3) == 0 {
					round++
					v.notify(round)
				}
			}
			w.Run(time.Duration(r.IntN(700)) * time.Millisecond)
		}
		w.Net.HealAll()
		for _, v := range list {
			v.Host.Boot()
		}
		w.Run(5 * time.Second)
		w.Net.Delay = nil
		w.Run(time.Second)
		allLinked(w, list, round+1)
		before := w.Net.Conns()
		w.Run(time.Minute)
		if !slices.Equal(before, w.Net.Conns()) {
			t.Fatalf("seed %d: links change although nothing happens", seed)
		}
	}
}

func storm(w *linktest.World, r *rand.Rand, list []*voter) {
	i, j := r.IntN(len(list)), r.IntN(len(list))
	a, b := list[i].Host.Name(), list[j].Host.Name()
	switch r.IntN(8) {
	case 0:
		if conns := w.Net.Conns(); len(conns) > 0 {
			conns[r.IntN(len(conns))].Cut()
		}
	case 1:
		if conns := w.Net.Conns(); len(conns) > 0 {
			c := conns[r.IntN(len(conns))]
			c.CutAfter(c.From, r.IntN(100))
		}
	case 2:
		w.Net.Stall(a, b)
	case 3, 4:
		w.Net.Heal(a, b)
	case 5:
		w.Net.Refuse(a, b, r.IntN(2) == 0)
	case 6:
		vanish := r.IntN(2) == 0
		if vanish {
			list[i].Host.Vanish()
		} else {
			list[i].Host.Crash()
		}
		list[i].stop()
		w.Run(time.Duration(r.IntN(3000)) * time.Millisecond)
		list[i].Host.Boot()
		list[i] = newVoter(w, list[i].Self.ID, len(list), list[i].Self.Incarnation+1)
	}
}

// stop ends a server's actors, whose host has died: nothing of it is heard outside.
func (v *voter) stop() {
	v.Rt.System.Root.Stop(v.Pid)
	v.Rt.System.Root.Stop(v.Listener)
	v.w.Steps.Settle()
}
