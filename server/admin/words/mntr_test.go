package words

import (
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
)

// Once every metric has been updated, no mntr value may be 0. A value that stays 0 is not connected to a metric.
func TestEachNumberOfMntrCounts(t *testing.T) {
	env := testEnvironment(t)
	m := env.Runtime.Metrics
	countAll(reflect.ValueOf(m).Elem())
	m.SetDropProbability(0.5)
	env.Runtime.CountOutstanding(7)
	env.TLSHandshakes = func() int64 { return 7 }
	env.Board = &cluster.StatusBoard{}
	env.Board.PutPeer(cluster.PeerStatus{Looking: 2})
	r, err := mntrCommand.run(env, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range r.(mntrResult).fields {
		if v := reflect.ValueOf(f.value); v.IsZero() && !strings.Contains(f.key, "jvm_pause") { // a pause may be shorter than 1 ms
			t.Errorf("%s stays 0", f.key)
		}
	}
}

// countAll gives every metric a nonzero value.
func countAll(fields reflect.Value) {
	for i := range fields.NumField() {
		if !fields.Type().Field(i).IsExported() {
			continue
		}
		switch f := fields.Field(i).Addr().Interface().(type) {
		case *engine.Counter:
			f.Store(7)
		case *engine.OpCounters:
			for i := range f {
				f[i].Store(7)
			}
		case *engine.Summary:
			f.Reset()
			f.Observe(7_000_000, 3)
		case *engine.SummarySet:
			f.Of("app").Observe(7_000_000, 3)
		case *engine.CounterSet:
			f.Inc("app")
		case *atomic.Int64:
			f.Store(7)
		case *engine.StageMetrics:
			countAll(fields.Field(i))
		}
	}
}
