package sim

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// distantScene has three voters with the shipped timing and round trips of 150 ms, and one client on each.
type distantScene struct {
	*scene
	clients []*sceneConn
	writes  []*sceneCall
}

// newDistantScene returns a loaded ensemble in which an fsync takes between half of the given time and all of it.
func newDistantScene(t *testing.T, fsync time.Duration) *distantScene {
	e := &distantScene{scene: newScene(t, 3, func(p *plan) {
		p.tick, p.initLimit, p.segmentBytes, p.snapCount = 2*time.Second, 10, 1<<20, 100_000
	})}
	e.net.Delay = func(from, to string) time.Duration {
		if strings.HasPrefix(from, "client") || strings.HasPrefix(to, "client") {
			return 0
		}
		return 75 * time.Millisecond
	}
	for _, s := range e.begin() {
		e.clients = append(e.clients, e.dial(s, 30*time.Second, nil).granted())
		s.setDiskFault(diskFault{delay: fsync})
	}
	e.load(10 * time.Second)
	return e
}

func (e *distantScene) load(d time.Duration) {
	for end := e.now() + d; e.now() < end; e.pass(100 * time.Millisecond) {
		for _, c := range e.clients {
			e.writes = append(e.writes, c.set("/", ""))
		}
	}
}

// With fsyncs of about 250 ms the successor starts to serve less than a round trip before zab.TransferLimit. With fsyncs of about a second,
// the commits that precede the announcement take longer than that limit.
func TestTransfersInADistantEnsemble(t *testing.T) {
	slowtest.Mark(t)
	for _, fsync := range []time.Duration{340 * time.Millisecond, 1400 * time.Millisecond} {
		t.Run(fmt.Sprint(fsync), func(t *testing.T) {
			e := newDistantScene(t, fsync)
			for range 6 {
				leader := e.awaitAnyLeader(e.servers...)
				successor, epoch, result := e.servers[leader.id%3], epochOf(leader), errors.New("no result")
				leader.life.rt.System.Root.Send(leader.life.peer, zab.TransferLeadership{To: successor.id, Done: func(err error) { result = err }})
				e.load(12 * time.Second)
				if result != nil || !leadsNow(successor) || epochOf(successor) != epoch+1 {
					t.Fatalf("the transfer to %s after epoch %d leads to epoch %d: %v", successor.name, epoch, epochOf(successor), result)
				}
			}
			for _, write := range e.writes {
				write.succeeds()
			}
			if strings.Contains(e.log.String(), "leaving the role") {
				t.Error("a transfer has become a failover")
			}
		})
	}
}

// A member that waits longer for the successor than zab.TransferLimit answers no read after that time, because the others may have elected
// a leader. Its clients continue when the transfer completes.
func TestSlowTransferSuspendsClientsInTime(t *testing.T) {
	e := newDistantScene(t, 1400*time.Millisecond)
	s := e.servers
	reader := e.dial(s[0], 30*time.Second, nil).granted()
	told := arrival[*messages.TransferLeadership](e.scene, s[0], false)
	s[2].transferLeadership(s[1].id)
	e.until("the member knows the successor", told)
	e.pass(zab.TransferLimit - 10*time.Millisecond)
	if !e.within(time.Millisecond, reader.get("/").ended) {
		t.Fatal("the member suspends its clients before the limit")
	}
	e.pass(20 * time.Millisecond)
	reader.get("/").succeeds()
	if !s[0].life.hasLeader() || epochOf(s[0]) != epochOf(s[1]) || !leadsNow(s[1]) {
		t.Error("the member answers a read before it follows the successor")
	}
}

// A successor whose quorum has not confirmed it within zab.TransferLimit answers no read until the confirmation arrives.
func TestUnconfirmedSuccessorSuspendsClients(t *testing.T) {
	e := newDistantScene(t, 0)
	s := e.servers
	reader := e.dial(s[1], 30*time.Second, nil).granted()
	epoch, told := epochOf(s[2]), arrival[*messages.TransferLeadership](e.scene, s[1], false)
	s[2].transferLeadership(s[1].id)
	e.until("the successor knows of the transfer", told)
	limit := e.now() + zab.TransferLimit
	e.until("the successor leads", func() bool { return leadsNow(s[1]) })
	e.net.Partition([]string{s[1].name}, []string{s[0].name, s[2].name})
	e.pass(limit - e.now() + time.Millisecond)
	read := reader.get("/")
	if e.within(200*time.Millisecond, read.ended) {
		t.Fatal("the successor answers a read or closes the connection")
	}
	e.rejoin(s[1])
	read.succeeds()
	reader.set("/", "").succeeds()
	if !leadsNow(s[1]) || epochOf(s[1]) != epoch+1 {
		t.Errorf("the successor's term has ended, and it is in epoch %d", epochOf(s[1]))
	}
}
