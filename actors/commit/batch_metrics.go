package commit

import "github.com/troupekeeper/troupe/actors/engine"

// tally collects the metrics of one batch. The processor updates the tally while handling the batch, and the report method publishes
// the metrics when the batch ends. Times are in monotonic microseconds.
type tally struct {
	metrics *engine.Metrics

	now   int64 // when the current message arrived
	sent  int64 // when the previous stage sent it
	batch int64 // sequence number of the batch

	commits  int
	reads    int // reads queued behind a write of their session
	passed   int // reads that did not have to wait
	released int // reads that were released after waiting
	behind   []int64
	sessions int // sessions whose queues advanced in this batch
	outcomes int // requests that received their outcome

	waiting    []int64 // number of sessions with a request in flight, sampled at each outcome
	lengths    []int64 // lengths of the session queues
	readTimes  []int64
	writeTimes []int64
}

// since returns the time elapsed since the timestamp `at`, or 0 if the timestamp is not set.
func (t *tally) since(at int64) int64 {
	if at == 0 {
		return 0
	}
	return max(t.now-at, 0)
}

// queued records a request that has to wait.
func (t *tally) queued(q *sessionQueue, read bool) {
	t.lengths = append(t.lengths, int64(q.Len()))
	if read {
		t.reads++
	}
}

// `drops` updates the tally when the first request of a queue is delivered, along with the reads queued behind that request.
func (t *tally) drops(sessions int, q *sessionQueue, reads []queuedRequest) {
	t.outcomes++
	t.waiting, t.lengths = append(t.waiting, int64(sessions)), append(t.lengths, int64(q.Len()))
	t.writeTimes = append(t.writeTimes, t.since(q.First().sent))
	t.behind = append(t.behind, int64(len(reads)))
	t.reads -= len(reads)
	t.released += len(reads)
	for i := range reads {
		t.readTimes = append(t.readTimes, t.since(reads[i].sent))
	}
	if q.batch != t.batch {
		q.batch = t.batch
		t.sessions++
	}
}

// report publishes the batch's metrics and resets the tally. The argument is the number of requests that still have no outcome.
func (t *tally) report(waiting int) {
	m := t.metrics
	m.ReadsQueued.Observe(int64(t.passed+t.released+t.reads), 1)
	m.WritesQueued.Observe(int64(t.outcomes+waiting), 1)
	m.CommitsQueued.Observe(int64(t.commits), 1)
	m.ReadsPassed.Observe(int64(t.passed), 1)
	if t.outcomes > 0 {
		m.SessionsReleased.Observe(int64(t.sessions), 1)
		m.ReadsReleased.Observe(int64(t.released), 1)
		m.ReadsBehindWrite.ObserveAll(t.behind)
		m.SessionsWaiting.ObserveAll(t.waiting)
		m.ReadCommitTime.ObserveAll(t.readTimes)
		m.WriteCommitTime.ObserveAll(t.writeTimes)
	}
	m.SessionQueue.ObserveAll(t.lengths)
	*t = tally{
		metrics: m, batch: t.batch + 1, reads: t.reads, behind: emptied(t.behind), waiting: emptied(t.waiting),
		lengths: emptied(t.lengths), readTimes: emptied(t.readTimes), writeTimes: emptied(t.writeTimes),
	}
}

// emptied truncates a list for reuse, or returns nil if a burst has made it too large to keep.
func emptied(list []int64) []int64 {
	if cap(list) > maxIdleQueues*maxIdleRoom {
		return nil
	}
	return list[:0]
}

// `passes` counts the reads in the current message that do not have to wait.
func (t *tally) passes(reads int) {
	t.passed += reads
	t.metrics.ReadCommitTime.Observe(t.since(t.sent), int64(reads))
}

// `applies` counts the transactions in the current message. `local` is how many of them came from this server's clients.
func (t *tally) applies(transactions, local int) {
	t.commits += transactions
	waited := t.since(t.sent)
	t.metrics.LocalCommitTime.Observe(waited, int64(local))
	t.metrics.ForeignCommitTime.Observe(waited, int64(transactions-local))
}
