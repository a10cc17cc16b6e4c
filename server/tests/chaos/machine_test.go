package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// The goals for failed machines, and for conditions that are not failures.
const (
	maxMedianPause  = 1500 * time.Millisecond
	maxLongestPause = 3 * time.Second
	minKeptPercent  = 99
	maxElections    = 1
)

// TestMachineFailures measures the pause until every client of the other members has written under a new leader, and counts the
// connections that those clients lose until the failed member has returned.
func TestMachineFailures(t *testing.T) {
	if sized(true, false) {
		t.Skip("needs -long or -failures")
	}
	t.Parallel()
	ctx, e := t.Context(), shippedEnsemble(t, true)
	e.StartAll()
	clients := map[*servertest.Member]*residents{}
	times := newTable("machine failures, production profile, shipped timing", "pause")
	connections, lost, firstEpoch := 0, 0, e.epoch()
	failures := cmp.Or(*failuresFlag, 2)
	for i := range failures {
		for _, m := range e.Members {
			if clients[m] == nil {
				clients[m] = e.startResidents(ctx, m, steadyLoad)
			}
		}
		e.AwaitLinks()
		settle(ctx)
		leader, epoch := e.settledLeader(), e.epoch()
		var others []*bystander
		for _, m := range e.Running(leader) {
			others = append(others, clients[m].clients...)
		}
		name, fail := "frozen", leader.Freeze
		if i%2 == 1 && e.SeparateHosts() == nil {
			name, fail = "cut off", leader.CutOff
		}
		begun := time.Now()
		reboot := fail()
		if err := awaitWritesAfter(ctx, epoch, others); err != nil {
			t.Fatalf("%v %s: %v\n%v", leader, name, err, times)
		}
		paused := time.Since(begun)
		clients[leader].abandon()
		delete(clients, leader)
		reboot()
		disconnected := 0
		for _, r := range clients {
			disconnected += r.takeDisconnected()
		}
		connections, lost = connections+len(others), lost+disconnected
		times.add(fmt.Sprintf("%d: %v %s, %d of %d disconnected", i+1, leader, name, disconnected, len(others)), paused)
	}
	kept := 100 * float64(connections-lost) / float64(connections)
	say("%v  the other members kept %d of %d connections (%.1f %%); %d elections; %d false alarms", times, connections-lost, connections,
		kept, e.epoch()-firstEpoch, e.falseAlarms())
	pauses := slices.Sorted(slices.Values(times.times[0]))
	if *failuresFlag > 0 && (pauses[failures/2] >= maxMedianPause || pauses[failures-1] >= maxLongestPause || kept < minKeptPercent) {
		t.Errorf("want a median pause below %v, a longest pause below %v, and %d %% of the connections kept",
			maxMedianPause, maxLongestPause, minKeptPercent)
	}
}

// awaitWritesAfter waits until each client has completed a write in a later epoch. A leader may still commit writes just after its fault
// has been injected.
func awaitWritesAfter(ctx context.Context, epoch int64, clients []*bystander) error {
	ctx, cancel := context.WithTimeout(ctx, servertest.Timeout)
	defer cancel()
	errs := make([]error, len(clients))
	var all sync.WaitGroup
	for i, b := range clients {
		all.Go(func() {
			errs[i] = servertest.Poll(ctx, "a write is committed", func() error {
				stat, err := b.Set(ctx, "/", nil, client.AnyVersion)
				if err == nil && int64(stat.Mzxid>>32) <= epoch {
					return errors.New("only the old leader has committed one")
				}
				return err
			})
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// epoch returns the leader's epoch, which each election increases.
func (e *ensemble) epoch() int64 {
	epoch := e.Leader().Metrics()["ensemble_epoch"]
	if epoch == 0 {
		e.t.Fatal("the leader reports no epoch")
	}
	return epoch
}

// falseAlarms returns the sum of the members' counters, which start at zero with each process.
func (e *ensemble) falseAlarms() (sum int64) {
	for _, m := range e.Running() {
		for name, value := range m.Metrics() {
			if strings.HasSuffix(name, "false_alarms_total") {
				sum += value
			}
		}
	}
	return sum
}

// condition is a state of the machines or the network in which the leader is still usable.
type condition struct {
	name              string
	load              residentLoad
	network, slowDisk bool          // the faults that it needs
	minLatency        time.Duration // of the slowest write, which shows that the condition has had an effect
	// start returns the follower whose clients may be disconnected, or nil.
	start func(e *ensemble) *servertest.Member
}

var conditions = []condition{
	{name: "busy", load: fullLoad, start: startBusyLoops},
	{name: "distant", load: steadyLoad, network: true, minLatency: 150 * time.Millisecond, start: func(e *ensemble) *servertest.Member {
		for _, m := range e.Members {
			for _, other := range e.Running(m) {
				e.SlowLink(m, other, 75*time.Millisecond)
			}
		}
		return nil
	}},
	{name: "slow-disk", load: steadyLoad, slowDisk: true, minLatency: time.Second, start: func(e *ensemble) *servertest.Member {
		for _, m := range e.Members {
			e.must(callFaultSocket(servertest.Context(e.t), m, faultRequest{FsyncDelay: time.Second}, new([]string)))
		}
		return nil
	}},
	{name: "cut-link", load: steadyLoad, network: true, start: func(e *ensemble) *servertest.Member {
		follower := e.Follower()
		e.Partition(follower, e.Leader())
		return follower
	}},
}

func startBusyLoops(e *ensemble) *servertest.Member {
	for range 4 {
		loop := exec.Command("sh", "-c", "while :; do :; done")
		e.must(e.StartCommand(loop))
		e.t.Cleanup(func() {
			_ = loop.Process.Kill()
			_ = loop.Wait() // only reports the signal
		})
	}
	return nil
}

// TestSoak counts the elections and the disconnected clients in each condition. It is not parallel, because its load would disturb the
// other tests.
func TestSoak(t *testing.T) {
	if sized(true, false) {
		t.Skip("needs -long or -soak")
	}
	for _, c := range conditions {
		t.Run(c.name, func(t *testing.T) {
			if c.load != fullLoad {
				t.Parallel()
			}
			soak(t, c, cmp.Or(*soakFlag, 2*time.Second))
		})
	}
}

func soak(t *testing.T, c condition, duration time.Duration) {
	ctx, e := t.Context(), shippedEnsemble(t, c.network)
	if c.slowDisk {
		e.useFaultServer(slowDiskFlag)
	}
	e.StartAll()
	e.AwaitLinks()
	clients := map[*servertest.Member]*residents{}
	for _, m := range e.Members {
		clients[m] = e.startResidents(ctx, m, c.load)
	}
	leader, epoch := e.settledLeader(), e.epoch()
	excused := c.start(e)
	for _, r := range clients {
		r.takeWrites()
	}
	pause(ctx, duration)

	var report strings.Builder
	disconnected := 0
	for _, m := range e.Members {
		role, r := "follower", clients[m]
		if m != excused { // a write that the condition has delayed must be counted, and a disconnect must have been noticed
			if err := awaitWritesAfter(ctx, 0, r.clients); err != nil {
				t.Errorf("clients of %v: %v", m, err)
			}
		}
		writes, slowest := r.takeWrites()
		lost := r.takeDisconnected()
		switch m {
		case leader:
			role = "first leader"
		case excused:
			role = "cut off"
		default:
			disconnected += lost
		}
		if m != excused && slowest < c.minLatency {
			t.Errorf("the slowest write at %v took only %v, so the condition has had no effect", m, slowest)
		}
		fmt.Fprintf(&report, "\n  %v (%s): %d writes, the slowest in %v; %d of %d clients disconnected",
			m, role, writes, slowest.Round(time.Millisecond), lost, len(r.clients))
	}
	elections := e.epoch() - epoch
	say("%s for %v: %d elections, %d false alarms, %d clients of followers disconnected%s",
		c.name, duration, elections, e.falseAlarms(), disconnected, &report)
	if *soakFlag > 0 && (elections > maxElections || disconnected > 0) {
		t.Errorf("want at most %d election, and no client of a follower disconnected", maxElections)
	}
}
