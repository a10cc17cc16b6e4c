//go:build unix

package failover

import "time"

// courseStep is the resolution of the course.
const courseStep = 100 * time.Millisecond

// tracker finds the breaks. It is called under the lock of the outage.
type tracker struct {
	threshold time.Duration
	began     time.Time
	lastAny   time.Time
	last      []time.Time // of each client; zero once it has stopped
	dropped   []int       // disconnects of each client since its last write
	breaks    []trackedBreak
	course    []int64
	writes    int64

	end  time.Time // when the last client stopped
	able bool      // a client has stopped although it could write
}

type trackedBreak struct {
	from, to    time.Time
	nobody      time.Duration
	clients     map[int]struct{}
	lasting     bool
	disconnects int
}

func newTracker(clients int, threshold time.Duration, now time.Time) *tracker {
	t := &tracker{threshold: threshold, began: now, lastAny: now, dropped: make([]int, clients)}
	for range clients {
		t.last = append(t.last, now)
	}
	return t
}

// wrote notes that a client had a write acknowledged.
func (t *tracker) wrote(client int, now time.Time) {
	t.gap(client, now, false)
	t.last[client], t.lastAny = now, now
	t.dropped[client] = 0
	t.writes++
	step := int(now.Sub(t.began) / courseStep)
	for len(t.course) <= step {
		t.course = append(t.course, 0)
	}
	t.course[step]++
}

// gap notes how long a client could not write, if that was long. Gaps of
// several clients that overlap are one break.
func (t *tracker) gap(client int, now time.Time, lasting bool) {
	since := t.last[client]
	if since.IsZero() || now.Sub(since) <= t.threshold {
		return
	}
	if n := len(t.breaks); n == 0 || !t.breaks[n-1].to.After(since) {
		t.breaks = append(t.breaks, trackedBreak{from: since, clients: make(map[int]struct{})})
	}
	b := &t.breaks[len(t.breaks)-1]
	b.clients[client] = struct{}{}
	b.disconnects += t.dropped[client]
	b.to, b.lasting = now, b.lasting || lasting
	if since.Before(b.from) {
		b.from = since
	}
	if nobody := now.Sub(t.lastAny); nobody > t.threshold && !t.able {
		b.nobody = max(b.nobody, nobody)
	}
}

// stop records that a client sends no further write. able reports that its last write has succeeded.
func (t *tracker) stop(client int, now time.Time, able bool) {
	if t.able = t.able || able; !able {
		t.gap(client, now, true)
	}
	t.last[client], t.end = time.Time{}, now
}

// finish notes who still cannot write, and tells everything.
func (t *tracker) finish(now time.Time) *Report {
	for client := range t.last {
		t.gap(client, now, true)
	}
	for len(t.course) < int(now.Sub(t.began)/courseStep) { // an outage at the end belongs in the chart
		t.course = append(t.course, 0)
	}
	f := &Report{
		Began: t.began.UTC().Format(time.RFC3339), Clients: len(t.last), Seconds: now.Sub(t.began).Seconds(),
		ThresholdMS: ms(t.threshold), Writes: t.writes, StepSeconds: courseStep.Seconds(), Course: t.course,
	}
	for _, b := range t.breaks {
		f.Breaks = append(f.Breaks, Break{
			AtSeconds: b.from.Sub(t.began).Seconds(), NobodyMS: ms(b.nobody), AllMS: ms(b.to.Sub(b.from)),
			Clients: len(b.clients), Lasting: b.lasting, Disconnects: b.disconnects,
		})
	}
	return f
}

func ms(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
