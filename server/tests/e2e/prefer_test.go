package e2e_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// skippingClock lets a test skip monotonic time. Timers are not affected.
type skippingClock struct {
	engine.Clock
	skippedUs *atomic.Int64
}

func (c skippingClock) MonoUs() int64 { return c.Clock.MonoUs() + c.skippedUs.Load() }

// nearlyFullFS reports little free space on request, but accepts all writes.
type nearlyFullFS struct {
	disk.FS
	nearlyFull *atomic.Bool
}

func (f nearlyFullFS) Free(dir string) (int64, error) {
	if f.nearlyFull.Load() {
		return 200 << 20, nil
	}
	return f.FS.Free(dir)
}

// preferring is an ensemble of three voters that prefers server 1, and whose timeouts outlast the time that a test skips.
type preferring struct {
	*servertest.Ensemble
	skippedUs  atomic.Int64
	nearlyFull atomic.Bool    // the disks report little free space
	holds      [4]func() bool // by server id: whether it postpones the transfer to server 1
}

func startPreferring(t *testing.T) *preferring { return startWithPreference(t, "1") }

func startWithPreference(t *testing.T, list string) *preferring {
	p := &preferring{}
	p.Ensemble = servertest.Start(t, servertest.Options{
		Voters: 3,
		Keys: servertest.Keys("leader.prefer="+list, "tickTime=20000", "failover.leaderTimeout=0",
			"console.write=true", "keeper.compatible=true", superDigest),
		Change: func(m *servertest.Member, o *server.Options) {
			o.Clock = skippingClock{o.Clock, &p.skippedUs}
			o.FS = nearlyFullFS{o.FS, &p.nearlyFull}
			o.Tune = func(o *cluster.Options) { p.holds[m.ID] = o.KeepsLeadership }
		},
	})
	return p
}

func (p *preferring) skip(d time.Duration) { p.skippedUs.Add(d.Microseconds()) }

// skipAfterWrite skips two seconds once a write has succeeded. Time then passes neither during a transfer, which would time out, nor
// faster than busy members can follow it.
func (p *preferring) skipAfterWrite(t *testing.T, c *client.Client) {
	if _, err := c.Set(servertest.Context(t), "/", nil, -1); err == nil {
		p.skip(2 * time.Second)
	}
}

// outlastHolds waits until a request has reached every member, because any may lead next, and then skips the time of the holds. A single
// step counts for less than a minute of being in sync.
func (p *preferring) outlastHolds(t *testing.T, request string) {
	t.Helper()
	servertest.Eventually(t, "every member has a hold after "+request, func() bool { return p.holds[1]() && p.holds[2]() && p.holds[3]() })
	p.skip(10 * time.Minute)
	if p.holds[1]() || p.holds[2]() || p.holds[3]() {
		t.Fatalf("after %s, a hold has lasted for ten minutes", request)
	}
}

// ask repeats an operator's request until it succeeds, because a successor may still be joining after the previous transfer.
func (p *preferring) ask(t *testing.T, m *servertest.Member, method, path string) {
	t.Helper()
	servertest.Eventually(t, path+" succeeds", func() bool {
		r := m.HTTP(method, path, "", "Authorization", "digest super:secret", "X-Troupe-Write", "on")
		return r.Status == http.StatusOK && !strings.Contains(r.Body, "failed to transfer") // a command's error has the status 200
	})
}

func TestLeadershipReturnsToThePreferredMember(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	p := startPreferring(t)
	one := p.Members[0]
	three := p.Members[2]
	p.ask(t, one, http.MethodPost, "/move-leader?to=3")
	servertest.Eventually(t, "the status has the round trips", func() bool {
		members := statusReport(t, three).Members
		return members[0].RoundTripMs > 0 && members[1].RoundTripMs > 0
	})
	c := one.Connect()
	moved := time.Now()
	servertest.Eventually(t, "server 1 leads", func() bool {
		if one.Mode() == "leader" {
			return true
		}
		p.skipAfterWrite(t, c)
		return false
	})
	if took := time.Since(moved) + time.Duration(p.skippedUs.Load())*time.Microsecond; took < 9*time.Minute {
		t.Errorf("the operator's transfer was undone after %v", took)
	}
}

func TestNearlyFullMemberIsNotPreferred(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	p := startPreferring(t)
	one := p.Members[0]
	three := p.Members[2]
	p.nearlyFull.Store(true)
	p.MakeLeader(three)
	c := one.Connect()
	leadsAfterSkip := func() bool {
		p.skipAfterWrite(t, c)
		return one.Mode() == "leader"
	}
	servertest.Eventually(t, "the transfer is postponed", func() bool {
		if leadsAfterSkip() {
			t.Fatal("the member with a nearly full disk leads")
		}
		return strings.Contains(three.Log(), "the disk of its log has less than")
	})
	p.nearlyFull.Store(false)
	servertest.Eventually(t, "server 1 leads", leadsAfterSkip)
}

func TestOperatorsSuspendThePreference(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	p := startPreferring(t)
	one := p.Members[0]
	two := p.Members[1]
	three := p.Members[2]
	word := func(m *servertest.Member, word string) func() { return func() { m.Word(word) } }
	request := func(m *servertest.Member, path string) func() { return func() { p.ask(t, m, http.MethodPost, path) } }
	for _, c := range []struct {
		name    string
		from    string // the leader before the request
		request func()
		holds   bool
	}{
		{"the route", "1", request(two, "/move-leader?to=3"), true},
		{"the route without a successor", "1", request(two, "/move-leader"), true},
		{"the route for a restart", "1", request(two, "/move-leader?to=0"), false},
		{"the command", "1", request(one, "/commands/move_leader?to=3"), true},
		{"the command for the current leader", "3", request(three, "/commands/move_leader?to=3"), true},
		{"the console", "1", request(two, "/console/api/member/transfer?from=1&to=3"), true},
		{"the method", "1", func() { p.MakeLeader(three) }, true},
		{"rqld", "1", word(three, "rqld"), true},
		{"ydld", "1", word(one, "ydld"), true},
		// This case is the last, because its hold reaches only the leader and is not skipped.
		{"the plan of a rolling restart", "3", func() { p.ask(t, two, http.MethodGet, "/restart") }, true},
	} {
		p.ask(t, two, http.MethodPost, "/move-leader?to="+c.from)
		servertest.Eventually(t, "all members follow server "+c.from, func() bool {
			r := statusReport(t, two)
			return fmt.Sprint(r.Leader) == c.from && r.VotersInStep == 3
		})
		p.outlastHolds(t, "the transfer before "+c.name)
		c.request()
		if leader := p.Leader(); leader == one || p.holds[leader.ID]() != c.holds {
			t.Errorf("after %s, %v leads, and its hold is %t", c.name, leader, p.holds[leader.ID]())
		}
		if c.holds && !strings.HasPrefix(c.name, "the plan") {
			p.outlastHolds(t, c.name)
		}
	}
	if p.holds[1]() || p.holds[2]() {
		t.Error("the plan's hold has reached a follower")
	}
}

// The preferred member may be down, or may get the key a moment later. The member that is asked need not have the key either.
func TestMoveLeaderHoldsBeforeAPreferredMemberIsKnown(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for _, list := range []string{"4", ""} {
		p := startWithPreference(t, list)
		for _, asked := range p.Members {
			to := p.Follower()
			if p.holds[to.ID]() {
				t.Fatalf("%v has a hold before the transfer", to)
			}
			p.ask(t, asked, http.MethodPost, fmt.Sprint("/move-leader?to=", to.ID))
			if !p.holds[to.ID]() {
				t.Errorf("with leader.prefer=%s, %v has no hold after a request to %v", list, to, asked)
			}
			p.outlastHolds(t, "the transfer")
		}
	}
}

func TestRestoreSuspendsThePreference(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	p := startPreferring(t)
	leader := p.Leader()
	upload, backup := io.Pipe()
	request, err := http.NewRequestWithContext(servertest.Context(t), http.MethodPost, "http://"+leader.AdminAddress()+"/restore", upload)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "digest super:secret")
	request.Header.Set("Content-Type", "application/octet-stream")
	var sender sync.WaitGroup
	defer sender.Wait()
	defer backup.Close()
	sender.Go(func() {
		if response, err := http.DefaultClient.Do(request); err == nil {
			_ = response.Body.Close()
		}
	})
	_, _ = io.WriteString(backup, "TRPE") // the request fails if the rest never arrives
	servertest.Eventually(t, "the restore keeps the leader", p.holds[leader.ID])
	_ = backup.Close()
	servertest.Eventually(t, "the failed restore releases the leader", func() bool { return !p.holds[leader.ID]() })
}
