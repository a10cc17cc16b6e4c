package status

import (
	"cmp"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

const (
	// logPeriod is how long a courseLog keeps a record.
	logPeriod = time.Hour
	// maxSamples and maxEvents limit the records of one member. A member that restarts often takes extra samples.
	maxSamples, maxEvents = int(logPeriod/loadInterval) + 40, 100
)

// record is a sample or an event of one member.
type record struct {
	Member messages.ServerID `json:"member"` // the member that created the record
	Run    uint64            `json:"run"`    // a random number that changes with each start of that member
	Seq    int64             `json:"seq"`    // the position within the run, from 1
	// Us is a time of the local monotonic clock. In a call it is relative to the time of the response, so clock differences do not matter.
	Us     int64       `json:"us"`
	Sample *loadSample `json:"sample,omitempty"` // immutable; nil if the record is an event
	Event  *event      `json:"event,omitempty"`  // immutable
}

// loadSample describes the interval that ends at the time of its record.
type loadSample struct {
	// Values holds the measurements by their names in Charts. An undefined one, such as the latency of no requests, is absent.
	Values map[string]float64 `json:"values"`
	// Lag is the highest number of transactions that each member was missing. The leader measures it for the connected members.
	Lag map[messages.ServerID]int64 `json:"lag,omitempty"`
}

// positions holds the highest known Seq of each run.
type positions map[uint64]int64

// courseLog holds the records of this server and copies of the other members' records, oldest first.
type courseLog struct {
	run     uint64
	seq     int64
	records []record
}

// add appends a record of this server.
func (l *courseLog) add(nowUs int64, r record) {
	l.seq++
	r.Run, r.Seq = l.run, l.seq
	l.records = append(l.records, r)
	l.trim(nowUs)
}

func (l *courseLog) positions() positions {
	known := positions{l.run: l.seq}
	for _, r := range l.records {
		known[r.Run] = max(known[r.Run], r.Seq)
	}
	return known
}

// copyInterval returns the time between two copies, which is longer if no member has recently recorded an event or requests.
func (l *courseLog) copyInterval(nowUs int64) time.Duration {
	for _, r := range slices.Backward(l.records) {
		if nowUs-r.Us > 2*loadInterval.Microseconds() {
			break
		}
		if r.Event != nil || r.Sample.Values["reads_per_second"]+r.Sample.Values["writes_per_second"] > 0 {
			return copyInterval
		}
	}
	return idleCopyInterval
}

// after returns the records that another member lacks, with times relative to nowUs.
func (l *courseLog) after(nowUs int64, known positions) (missing []record) {
	for _, r := range l.records {
		if r.Seq > known[r.Run] {
			r.Us -= nowUs
			missing = append(missing, r)
		}
	}
	return missing
}

// merge adds the result of another member's call to after.
func (l *courseLog) merge(nowUs int64, received []record) {
	known := l.positions()
	for _, r := range received {
		if r.Seq > known[r.Run] && (r.Sample == nil) != (r.Event == nil) {
			r.Us = nowUs + min(r.Us, 0)
			l.records = append(l.records, r)
		}
	}
	l.trim(nowUs)
}

// trim sorts the records, and removes those that have expired or exceed a member's limits.
func (l *courseLog) trim(nowUs int64) {
	slices.SortStableFunc(l.records, func(a, b record) int { return cmp.Compare(a.Us, b.Us) })
	var samples, events [256]int // by member
	counter := func(r record) (count *int, limit int) {
		if r.Sample != nil {
			return &samples[r.Member], maxSamples
		}
		return &events[r.Member], maxEvents
	}
	for _, r := range l.records {
		count, _ := counter(r)
		*count++
	}
	kept := l.records[:0]
	for _, r := range l.records {
		count, limit := counter(r)
		if *count <= limit && nowUs-r.Us <= logPeriod.Microseconds() {
			kept = append(kept, r)
		}
		*count--
	}
	clear(l.records[len(kept):])
	l.records = kept
}
