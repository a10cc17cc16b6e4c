package actors_test

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/engine/timeline"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// The latency breakdown of a write shows where in the pipeline it waited. Here it waits for other writes to share an fsync.
func TestWayOfAWrite(t *testing.T) {
	p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) {
		o.Flush = stage.FlushOptions{Delay: 100 * time.Millisecond, Idle: 40 * time.Millisecond, Batch: 5}
	}})
	c := p.dial(nil)
	p.pass(time.Second)
	c.ask(messages.OpSetData, setRequest("/", "x", -1)) // the last fsync was long ago
	p.settle()
	c.ask(messages.OpSetData, setRequest("/zookeeper", "x", -1))
	p.settle()
	c.ask(messages.OpGetData, getRequest("/", false))
	p.pass(40 * time.Millisecond)
	if n := len(c.take()); n < 3 {
		t.Fatalf("%d replies, want 3 at least", n)
	}
	slow := p.rt.Metrics.Timeline.Slowest()
	if len(slow) != 1 { // the first write took no time
		t.Fatalf("%d slow writes, want 1: %+v", len(slow), slow)
	}
	w := slow[0]
	if w.Path != "/zookeeper" || w.Op != messages.OpSetData || w.Session != c.ID || w.Zxid != p.view.Load().LastZxid() {
		t.Errorf("%+v is the slowest one, want the last write of session %v", w, c.ID)
	}
	if w.Total != 40_000 || w.Parts != [timeline.Parts]int64{timeline.Log: 40_000} {
		t.Errorf("it took %d us in the parts %v, want 40 ms before the fsync", w.Total, w.Parts)
	}
}
