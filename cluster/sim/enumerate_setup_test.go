package sim

import (
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
)

// setup is the way in which the servers have become an ensemble.
type setup string

const (
	configuredSetup   setup = "configured"   // three server.N lines
	reconfiguredSetup setup = "reconfigured" // server 1 was the only voter until a reconfiguration
	joinedSetup       setup = "joined"
	standaloneSetup   setup = "standalone"
)

func (u setup) newWorld(seed uint64, log io.Writer) *World {
	o := WithOperator(Options{Seed: seed, serverLog: log})
	joins, starting := u == joinedSetup, o.commands.starting
	o.commands.starting = func(s *server, o *cluster.Options) {
		o.Joined = joins
		starting(s, o)
	}
	o.tune = func(p *plan) {
		*p = plan{
			voters: 3, tick: 2 * time.Second, initLimit: 10, syncLimit: 5, commitLogCount: 500, snapshotFactor: 0.33, snapCount: 100_000,
			segmentBytes: 4 << 10, buffer: 64 << 10, delay: 200 * time.Microsecond, bootstrapExpect: 3, separateLog: true,
			joins: joins, reconfig: joins || u == reconfiguredSetup, distrustEmpty: joins,
		}
		if u == standaloneSetup {
			p.voters = 1
		}
	}
	w := newWorld(o)
	w.checksAtEnd = true
	for _, s := range w.servers {
		s.standalone, s.writableConfig = u == standaloneSetup, u == reconfiguredSetup
	}
	return w
}

// earlierRecord is a copy of endOfLog from before the last writes.
const earlierRecord = "copies/endOfLog"

// prepare returns stopped servers that have a snapshot and later writes. The server with the index behind lacks the last writes.
func (u setup) prepare(behind int) *World {
	w := u.newWorld(1, nil)
	o := w.operator
	for _, s := range w.servers {
		if u == reconfiguredSetup {
			s.configured = messages.Membership{Members: w.membership.Members[:1]}
		}
		s.start()
	}
	w.await("all servers serve", time.Minute, o.allServing)
	if u == reconfiguredSetup && !w.failed() {
		lines := fmt.Sprintf("server.2=%s,server.3=%s", w.servers[1].ownLine(), w.servers[2].ownLine())
		change := messages.MembershipChange{Joining: lines, Expected: -1}
		o.leader().life.changeMembers(change, func(_ messages.Membership, err error) { w.must(err) })
	}
	w.pass(5 * time.Second)
	w.createNodes(3)
	for _, s := range w.servers {
		s.life.takeSnapshot(s.life.view.Load(), func(_ messages.Zxid, err error) { w.must(err) })
	}
	w.pass(time.Second)
	w.createNodes(8)
	w.pass(recordAge)
	for _, s := range w.servers {
		s.putBack(map[string][]byte{earlierRecord: s.contents(path.Join(troupeDir, "endOfLog"))})
	}
	if u != standaloneSetup {
		w.servers[behind].kill("is killed, and falls behind")
		w.pass(time.Second)
	}
	w.createNodes(6)
	w.pass(recordAge)
	for _, s := range w.servers {
		s.cutPower(true)
	}
	return w
}

// createNodes writes one node after another to a serving server.
func (w *World) createNodes(n int) {
	i := slices.IndexFunc(w.servers, (*server).serving)
	if i < 0 {
		w.fail("harness", "no server can take a write")
		return
	}
	c := w.newClient(w.servers[i])
	c.idle = true
	w.clients = append(w.clients, c)
	w.await("the writes are answered", time.Minute, func() bool {
		v := c.visit
		if v == nil || !v.ready || len(v.asked) > 0 {
			return false
		}
		n--
		if n >= 0 {
			node := fmt.Sprintf("/n%d", len(w.history.entries))
			v.ask(question{op: messages.OpCreate, path: node}, createRequest(node))
		}
		return n < 0
	})
	w.dismiss()
}

// continueFrom gives a new world the files and the history of a prepared one, which is much faster than preparing it again.
func (w *World) continueFrom(prepared *World) {
	w.moveTo(prepared.clock.us + time.Minute.Microseconds())
	for _, e := range prepared.history.entries {
		w.history.append(e.by, w.history.last(), e.encoded)
	}
	w.told, w.leaders = prepared.told, maps.Clone(prepared.leaders)
	o := w.operator
	o.ensemble, o.bootstrapped = prepared.operator.ensemble, true
	for i, s := range w.servers {
		from := prepared.servers[i]
		s.id, s.skew, s.lives = from.id, from.skew, from.lives
		s.configured, s.formerConfigs = from.configured, slices.Clone(from.formerConfigs)
		s.disk, *s.volume = from.disk.CrashClone(nil), *from.volume
		o.counted[s.id] = s.volume
	}
}
