package sim

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
)

// A dozen epochs run out of zxids in quick succession, while the members take turns stalling briefly, as on an overloaded machine. No
// member stops leading or following, so no client loses its connection.
func TestShortEpochsKeepEveryMember(t *testing.T) {
	slowtest.Mark(t)
	for seed := range uint64(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { runShortEpochs(t, seed) })
	}
}

func runShortEpochs(t *testing.T, seed uint64) {
	var log bytes.Buffer
	w := newWorld(Options{Seed: seed, serverLog: &log, tune: func(p *plan) {
		*p = plan{
			voters: 3 + 2*int(seed/4%2), observers: int(seed % 2), tick: 500 * time.Millisecond, initLimit: 10, syncLimit: 5, commitLogCount: 100,
			snapCount: 1000, segmentBytes: 64 << 10, observerLog: true, buffer: 64 << 10, jitter: time.Duration(seed/2%2) * time.Millisecond,
			lastCounter: 10,
		}
	}})
	serving := func() bool { return len(w.names((*server).serving)) == len(w.servers) }
	for _, s := range w.servers {
		s.start()
	}
	w.await("all members serve", w.plan.waitTimeout(), serving)
	writer := w.newClient(w.anyServer())
	writer.idle = true
	w.await("the client has its session", w.plan.waitTimeout(), func() bool { return writer.visit != nil && writer.visit.ready })
	log.Reset()
	v, last := writer.visit, w.history.last().Epoch()+12
	for end := w.clock.us + time.Minute.Microseconds(); !w.failed() && !v.closed && w.history.last().Epoch() < last && w.clock.us < end; {
		if len(v.asked) == 0 {
			w.serial++
			path := fmt.Sprint("/n", w.serial)
			v.ask(question{op: messages.OpCreate, path: path}, createRequest(path))
		}
		if process := w.anyServer().life.process; !process.paused && w.rand.IntN(30) == 0 {
			process.paused = true
			w.later(w.between(0, 120*time.Millisecond), process.resume)
		}
		w.turns()
		w.pass(w.between(0, 500*time.Microsecond))
	}
	w.pass(5 * time.Second)
	if epoch := w.history.last().Epoch(); w.failed() || v.closed || !serving() || epoch < last {
		t.Errorf("epoch %d of %d, client disconnected: %v, serving: %v; %s", epoch, last, v.closed, w.names((*server).serving), w.reason)
	}
	for line := range strings.Lines(log.String()) {
		if strings.Contains(line, "leaving the role") {
			t.Error(strings.TrimSpace(line))
		}
	}
}
