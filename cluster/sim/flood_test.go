package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const (
	floodLimit        = 24 // globalOutstandingLimit
	floodersPerMember = 3
	bytesPerWeight    = 4 << 10
	// soleWriterFactor is the multiple of the limit that the only writer of an ensemble may have in flight.
	soleWriterFactor = 8
)

// The indexes of the servers of a floodScene.
const (
	onFollower = iota
	onOtherFollower
	onLeader
	onObserver
)

// floodLoad describes the writes of a flood. Each operation expects the version that the previous one has left, so it fails after a write
// that was skipped, repeated or reordered.
type floodLoad struct {
	name       string
	size       int // of a value
	operations int // in a write, which is a multi if there are several
	reads      int // after each write
	weight     int // of a write: how many small writes it counts as, at least
}

var (
	smallWrites = floodLoad{name: "small writes", size: 1, operations: 1, weight: 1}
	floodLoads  = []floodLoad{
		smallWrites,
		{name: "large writes", size: 4 * bytesPerWeight, operations: 1, weight: 5},
		{name: "multis", size: 100, operations: 20, weight: 10},
		{name: "reads and writes", size: 100, operations: 1, reads: 1, weight: 1},
	}
)

// flooder is a connection that sends requests for its own node without waiting for replies.
type flooder struct {
	*sceneConn
	load    floodLoad
	path    string
	version int32 // of the node, after all writes that were sent
	calls   []*sceneCall
}

func (f *flooder) sendWrite() {
	var ops []jute.MultiOp
	set := jute.SetDataRequest{Path: f.path, Data: make([]byte, f.load.size)}
	for range f.load.operations {
		set.Version = f.version
		f.version++
		ops = append(ops, jute.MultiOp{Op: messages.OpSetData, Record: set})
	}
	if len(ops) == 1 {
		f.calls = append(f.calls, f.send(messages.OpSetData, set.Append(nil)))
	} else {
		f.calls = append(f.calls, f.send(messages.OpMulti, jute.AppendMulti(nil, ops)))
	}
	for range f.load.reads {
		f.calls = append(f.calls, f.get(f.path))
	}
}

func (f *flooder) busy() bool { return len(f.pending) > 0 && !f.closed }

// floodScene has three voters and an observer.
type floodScene struct {
	*scene
	flooders []*flooder
	epoch    uint32        // in which the test must end
	timeout  time.Duration // of the flooders' sessions
}

func newFloodScene(t *testing.T, seed uint64, limit int64) *floodScene {
	e := &floodScene{timeout: sceneTimeout, scene: newSeededScene(t, seed, 3, func(p *plan) {
		p.observers, p.outstandingLimit, p.segmentBytes, p.snapCount = 1, limit, 256<<10, 100_000
	})}
	e.epoch = epochOf(e.begin()[onLeader])
	e.setRoundTrip(2 * time.Millisecond)
	return e
}

// setRoundTrip sets the distance between the members. Clients have no delay.
func (e *floodScene) setRoundTrip(d time.Duration) {
	e.net.Delay = func(from, to string) time.Duration {
		if strings.HasPrefix(from, "client") || strings.HasPrefix(to, "client") {
			return 0
		}
		return d / 2
	}
}

// addFlooders opens n connections to each of the members. They ping like a client library.
func (e *floodScene) addFlooders(load floodLoad, n int, members ...int) {
	for _, member := range slices.Repeat(members, n) {
		c := e.dial(e.servers[member], e.timeout, nil).granted()
		f := &flooder{sceneConn: c, load: load, path: "/" + c.host}
		f.create(f.path).succeeds()
		e.flooders = append(e.flooders, f)
		e.keepPinging(c)
	}
}

func (e *floodScene) keepPinging(c *sceneConn) {
	if !c.closed {
		c.ping()
		e.later(c.Timeout/3, func() { e.keepPinging(c) })
	}
}

// flood sends writes of this total weight.
func (e *floodScene) flood(weight int) {
	for _, f := range e.flooders {
		for range weight / len(e.flooders) / f.load.weight {
			f.sendWrite()
		}
	}
}

func (e *floodScene) flooding() bool { return slices.ContainsFunc(e.flooders, (*flooder).busy) }

func (e *floodScene) awaitCommits(n int) {
	e.t.Helper()
	n += len(e.history.entries)
	e.until("the flood makes progress", func() bool { return len(e.history.entries) >= n || !e.flooding() })
}

// checkAhead limits the weight that is committed after a request is sent and before the zxid that it returns.
func (e *floodScene) checkAhead(name string, bound int, request func() messages.Zxid) {
	e.t.Helper()
	sent := len(e.history.entries)
	zxid := request()
	ahead, size := e.history.entries[sent:max(sent, e.history.index[zxid])], 0
	for i := range ahead {
		size += len(ahead[i].encoded)
	}
	if maxCount, maxSize := bound/e.flooders[0].load.weight, bound*bytesPerWeight; len(ahead) > maxCount || size > maxSize {
		e.t.Errorf("%s waits for %d transactions of %d bytes, want at most %d and %d", name, len(ahead), size, maxCount, maxSize)
	}
}

// checkBound sends a flood of several times the bound for each kind of quiet request, and repeats that request until the flood ends.
func (e *floodScene) checkBound(bound int) {
	quiet := e.open(e.servers[onFollower])
	for _, probe := range []struct {
		name    string
		request func() messages.Zxid
	}{
		{"a write", func() messages.Zxid { return quiet.set("/", "").succeeds().zxid }},
		{"a handshake", func() messages.Zxid { return e.history.sessions[e.open(quiet.s).ID].opened }},
	} {
		e.flood(4 * bound)
		e.pass(500 * time.Microsecond) // the members read as much as they will, and commit nothing yet
		for e.flooding() {
			e.checkAhead(probe.name, bound, probe.request)
			e.awaitCommits(e.rand.IntN(floodLimit))
		}
	}
}

// finish checks that every request succeeds with the right reply, and that no session and no term is lost.
func (e *floodScene) finish() {
	e.t.Helper()
	for _, f := range e.flooders {
		for _, call := range f.calls {
			call.succeeds()
		}
		if got := f.read(f.path).Stat.Version; got != f.version {
			e.t.Errorf("%s has version %d, want %d", f.path, got, f.version)
		}
		if got := epochOf(f.s); got != e.epoch {
			e.t.Errorf("%s is in epoch %d, want %d", f.s.name, got, e.epoch)
		}
	}
	if open, _ := e.history.open(); open != len(e.history.sessions) {
		e.t.Errorf("only %d of %d sessions remain", open, len(e.history.sessions))
	}
	for _, v := range e.witnessed.Check().Violations {
		e.t.Errorf("%s: %s", v.Guarantee, v.Reason)
	}
}

// A member has up to twice the limit in flight while its connections converge on their shares, and each connection may exceed its share by
// one request. A further limit's worth can commit while the quiet request travels to the leader.
func TestFloodDelaysAQuietClientByBoundedWork(t *testing.T) {
	slowtest.Mark(t)
	seed := uint64(0)
	for _, load := range floodLoads {
		for member, name := range []string{"the same follower", "another follower", "the leader", "an observer"} {
			seed++
			t.Run(load.name+" on "+name, func(t *testing.T) {
				e := newFloodScene(t, seed, floodLimit)
				e.addFlooders(load, floodersPerMember, member)
				e.checkBound(3*floodLimit + floodersPerMember*load.weight)
				e.finish()
			})
		}
	}
}

// A connection that is alone on its member must notice the writers on the other members, and keep to the ordinary limit.
func TestFloodOnEveryMember(t *testing.T) {
	e := newFloodScene(t, 1, floodLimit)
	e.addFlooders(smallWrites, 1, onFollower, onOtherFollower, onLeader, onObserver)
	e.checkBound(2 * floodLimit * len(e.servers))
	e.finish()
}

// Only the first write of another client meets the larger window of a sole writer.
func TestFloodOfASoleWriterYields(t *testing.T) {
	const window = soleWriterFactor * floodLimit
	for member := range onObserver + 1 {
		t.Run(fmt.Sprint(member), func(t *testing.T) {
			e := newFloodScene(t, uint64(member), floodLimit)
			quiet := e.open(e.servers[onFollower])
			write := func() messages.Zxid { return quiet.set("/", "").succeeds().zxid }
			e.addFlooders(smallWrites, 1, member)
			e.flood(8 * window)
			e.awaitCommits(floodLimit + 1)
			e.checkAhead("the first write", 2*window, write)
			e.awaitCommits(window)
			if !e.flooding() {
				t.Fatal("the whole flood was committed before the second write")
			}
			for e.flooding() {
				e.checkAhead("a later write", 2*floodLimit, write)
			}
			e.finish()
		})
	}
}

// The flood takes several session timeouts, during which the flooders' pings are behind their requests.
func TestFloodKeepsItsOwnSessions(t *testing.T) {
	e := newFloodScene(t, 1, 1)
	e.timeout = 4 * sceneTick
	e.addFlooders(floodLoad{size: 500, operations: 1, weight: 1}, 1, onFollower, onLeader, onObserver)
	e.setRoundTrip(100 * time.Millisecond)
	e.flood(1200)
	e.finish()
}

// The leader changes while each flooder has requests in the pipeline, in its connection and in its socket.
func TestFloodContinuesUnderANewLeader(t *testing.T) {
	slowtest.Mark(t)
	seed := uint64(0)
	for _, load := range floodLoads {
		for _, change := range []string{"crash", "partition", "transfer"} {
			seed++
			t.Run(load.name+" and a "+change, func(t *testing.T) {
				e := newFloodScene(t, seed, floodLimit)
				e.addFlooders(load, 2, onFollower, onOtherFollower, onObserver)
				if change == "transfer" {
					e.addFlooders(load, 2, onLeader)
				}
				e.flood(40 * floodLimit)
				e.awaitCommits(1 + e.rand.IntN(4*floodLimit/load.weight))
				for range e.rand.IntN(100) {
					e.step(e.clock.us + 1000)
				}
				switch leader := e.servers[onLeader]; change {
				case "crash":
					e.kill(leader)
				case "partition":
					e.net.Partition([]string{leader.name}, e.names(func(s *server) bool { return s != leader }))
				case "transfer":
					leader.transferLeadership(e.servers[onFollower].id)
				}
				e.epoch++
				e.finish()
				if last := e.history.last(); last < messages.MakeZxid(e.epoch, uint32(len(e.flooders))) {
					t.Errorf("the history ends at %v, so no requests were held for the new leader", last)
				}
			})
		}
	}
}

// Only the network takes simulated time here, so the clock counts round trips. A write needs one on the leader and two on a follower.
func TestFloodOfASoleWriterNeedsFewRoundTrips(t *testing.T) {
	const roundTrip, windows = 50 * time.Millisecond, 6
	for member, perWrite := range map[int]int{onLeader: 1, onFollower: 2} {
		t.Run(fmt.Sprint(member), func(t *testing.T) {
			e := newFloodScene(t, 1, floodLimit)
			e.addFlooders(smallWrites, 1, member)
			e.setRoundTrip(roundTrip)
			start := e.now()
			e.flood(windows * soleWriterFactor * floodLimit)
			e.until("the flood ends", func() bool { return !e.flooding() })
			// The connection needs two ordinary windows to find that it is the only writer.
			if got, want := int((e.now()-start)/roundTrip), (windows+2)*perWrite; got > want {
				t.Errorf("the writes take %d round trips, want at most %d", got, want)
			}
			e.finish()
		})
	}
}
