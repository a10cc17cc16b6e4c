package commit

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/engine/metric"
)

// samples maps a metric's name to the number and the sum of its observations.
type samples map[string][2]int64

// wantBatch ends a batch and checks the observations that it added. A metric that is not in want must have none.
func wantBatch(t *testing.T, p *Processor, m *engine.Metrics, want samples) {
	t.Helper()
	p.Report()
	for name, s := range map[string]*metric.Summary{
		"ReadsQueued": &m.ReadsQueued, "WritesQueued": &m.WritesQueued, "CommitsQueued": &m.CommitsQueued, "ReadsPassed": &m.ReadsPassed,
		"SessionsWaiting": &m.SessionsWaiting, "SessionQueue": &m.SessionQueue, "SessionsReleased": &m.SessionsReleased,
		"ReadsReleased": &m.ReadsReleased, "ReadsBehindWrite": &m.ReadsBehindWrite, "ReadCommitTime": &m.ReadCommitTime,
		"WriteCommitTime": &m.WriteCommitTime, "LocalCommitTime": &m.LocalCommitTime, "ForeignCommitTime": &m.ForeignCommitTime,
	} {
		if v := s.Since(metric.Mark{}); [2]int64{v.Count, v.Sum} != want[name] {
			t.Errorf("%s: %d observations with the sum %d, want %v", name, v.Count, v.Sum, want[name])
		}
		s.Reset()
	}
}

func TestMetricsOfConsecutiveBatches(t *testing.T) {
	p, m := New(7), &engine.Metrics{}
	p.Measure(m)

	// Session 1 has three writes and four reads that wait, session 2 has one write, and the reads of session 3 pass.
	p.Came(1010, 1000)
	submit(p, readOf(3), readOf(3))
	submit(p, writeOf(1, 1), readOf(1), readOf(1), writeOf(1, 2), readOf(1), writeOf(1, 3), readOf(1), readOf(3), writeOf(2, 4))
	wantBatch(t, p, m, samples{
		"ReadsQueued": {1, 7}, "WritesQueued": {1, 4}, "CommitsQueued": {1, 0}, "ReadsPassed": {1, 3},
		"SessionQueue": {8, 1 + 2 + 3 + 4 + 5 + 6 + 7 + 1}, "ReadCommitTime": {3, 3 * 10},
	})

	// Two writes of session 1 and the write of session 2 are committed, with one transaction of another server.
	p.Came(1100, 1095)
	commitNext(p, 1, 0, 2)
	commitNext(p, 4)
	wantBatch(t, p, m, samples{
		"ReadsQueued": {1, 4}, "WritesQueued": {1, 4}, "CommitsQueued": {1, 4}, "ReadsPassed": {1, 0},
		"SessionsReleased": {1, 2}, "ReadsReleased": {1, 3}, "ReadsBehindWrite": {3, 2 + 1 + 0}, "SessionsWaiting": {3, 3 * 2},
		"SessionQueue": {3, 7 + 4 + 1}, "ReadCommitTime": {3, 3 * 100}, "WriteCommitTime": {3, 3 * 100},
		"LocalCommitTime": {3, 3 * 5}, "ForeignCommitTime": {1, 5},
	})

	// Session 1 counts again in the next batch. A message without a timestamp has not waited.
	p.Came(1200, 0)
	commitNext(p, 3)
	wantBatch(t, p, m, samples{
		"ReadsQueued": {1, 1}, "WritesQueued": {1, 1}, "CommitsQueued": {1, 1}, "ReadsPassed": {1, 0},
		"SessionsReleased": {1, 1}, "ReadsReleased": {1, 1}, "ReadsBehindWrite": {1, 1}, "SessionsWaiting": {1, 1},
		"SessionQueue": {1, 2}, "ReadCommitTime": {1, 200}, "WriteCommitTime": {1, 200}, "LocalCommitTime": {1, 0},
	})
}

func TestSampleListsAreKeptUnlessABurstEnlargedThem(t *testing.T) {
	const limit = maxIdleQueues * maxIdleRoom
	for capacity, want := range map[int]int{limit: limit, limit + 1: 0} {
		if got := emptied(make([]int64, capacity)); len(got) != 0 || cap(got) != want {
			t.Errorf("capacity %d: length %d and capacity %d, want 0 and %d", capacity, len(got), cap(got), want)
		}
	}
}
