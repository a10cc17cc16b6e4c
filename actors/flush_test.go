package actors_test

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// Writes wait to share an fsync until no write has arrived for the idle time, the delay has passed, or the batch is full.
func TestWritesWaitForAnFsync(t *testing.T) {
	p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) {
		o.Flush = stage.FlushOptions{Delay: 100 * time.Millisecond, Idle: 40 * time.Millisecond, Batch: 5}
	}})
	c := p.dial(nil)
	p.pass(time.Second)
	c.take()
	write := func(n int) {
		for range n {
			c.ask(messages.OpSetData, setRequest("/", "x", -1))
		}
		p.settle()
	}
	fsyncs := func() int64 { return p.rt.Metrics.FsyncTime.Values().Count }
	for _, step := range []struct {
		pass                    time.Duration // time that passes before the writes
		writes, answers, fsyncs int
	}{
		{pass: time.Second, writes: 1, answers: 1, fsyncs: 1}, // the last fsync was long ago
		{writes: 1},
		{pass: 39 * time.Millisecond, writes: 1},
		{pass: 39 * time.Millisecond, writes: 1},
		{pass: 21 * time.Millisecond},
		{pass: time.Millisecond, answers: 3, fsyncs: 1}, // the delay has passed
		{writes: 2},
		{pass: 39 * time.Millisecond},
		{pass: time.Millisecond, answers: 2, fsyncs: 1}, // no write arrived during the idle time
		{writes: 6, answers: 6, fsyncs: 1},              // the batch is full
	} {
		before := fsyncs()
		if step.pass > 0 {
			p.pass(step.pass)
		}
		write(step.writes)
		if got, n := len(c.take()), fsyncs()-before; got != step.answers || n != int64(step.fsyncs) {
			t.Errorf("%+v: %d answers with %d fsyncs", step, got, n)
		}
	}
}
