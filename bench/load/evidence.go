//go:build unix

package load

import (
	"cmp"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/machine"
)

const (
	// minPause is the time without input, or without an iteration of the loop, that counts as a pause.
	minPause = 100 * time.Millisecond
	// maxProbed bounds the sessions that one sample searches for an outstanding request.
	maxProbed = 64
)

// Evidence holds the generator's own observations of what limited the measured time. A value that it cannot measure is 0.
type Evidence struct {
	// Paced reports that a schedule, and not the replies, determined when requests were sent.
	Paced bool `json:"paced"`
	// GeneratorBusy is the share of the time, 0 to 1, in which the busiest thread was working or waiting for a CPU.
	GeneratorBusy float64 `json:"generator_busy"`
	// GeneratorPausedSeconds is the time for which a thread did not serve its sockets.
	GeneratorPausedSeconds float64 `json:"generator_paused_seconds"`
	// SilentSeconds is the time for which a thread had outstanding requests, but received nothing.
	SilentSeconds float64 `json:"silent_seconds"`
	// MachineBusy is the used share of this machine's CPU time, if a server runs on it too.
	MachineBusy float64 `json:"machine_busy"`
	// InTransit is the share of the waits for a reply in which the network held up data.
	InTransit float64 `json:"in_transit"`
	// RoundTripUS is the shortest round trip that TCP has measured on a connection, averaged over the waits.
	RoundTripUS float64 `json:"round_trip_us"`
	// LoadedRoundTripUS is the same for its recent round trips, which include queues and can include the server's time to reply.
	LoadedRoundTripUS float64 `json:"loaded_round_trip_us"`
}

// traffic holds one loop's part of the Evidence. Only the bytes are counted for each system call; the rest is sampled on each tick.
type traffic struct {
	sent, received   int64
	waits, inTransit int64         // samples
	shortest, recent time.Duration // the sums of the round trips over the waits
	silent, paused   time.Duration

	next    int           // index of the session at which the next sample starts
	seen    int64         // the value of received at the last sample
	silence time.Duration // the length of the current silence
}

// sample examines one session that waits for a reply. elapsed is the time since the last sample.
func (t *traffic) sample(sessions []*Session, elapsed time.Duration) {
	if t.received != t.seen {
		t.endSilence()
	}
	if elapsed >= minPause {
		t.paused += elapsed
		return
	}
	for range min(len(sessions), maxProbed) {
		s := sessions[t.next]
		t.next = (t.next + 1) % len(sessions)
		if s.state.opening() {
			t.silence += elapsed
			return
		}
		if s.waiting.size == 0 {
			continue
		}
		shortest, recent, congested := linkState(s.fd)
		t.waits++
		t.shortest += shortest
		t.recent += recent
		t.silence += elapsed
		// A server writes complete replies, so the rest of a partial one is in the network.
		if congested || len(s.partial) > 0 || s.partialRecord {
			t.inTransit++
		}
		return
	}
}

func (t *traffic) endSilence() {
	if t.silence >= minPause {
		t.silent += t.silence
	}
	t.seen, t.silence = t.received, 0
}

// addEvidence adds the traffic of all loops to the result.
func (r *run) addEvidence(res *Result) {
	if res.Seconds == 0 {
		return
	}
	e := &res.Evidence
	e.Paced = r.cfg.Rate > 0 || r.scenario.Name == "idle"
	var waits float64
	for _, l := range r.loops {
		t := &l.measured
		t.endSilence()
		res.SentPerSecond += float64(t.sent) / res.Seconds
		res.ReceivedPerSecond += float64(t.received) / res.Seconds
		waits += float64(t.waits)
		e.InTransit += float64(t.inTransit)
		e.RoundTripUS += float64(t.shortest.Microseconds())
		e.LoadedRoundTripUS += float64(t.recent.Microseconds())
		e.GeneratorBusy = max(e.GeneratorBusy, l.busy())
		e.GeneratorPausedSeconds = max(e.GeneratorPausedSeconds, t.paused.Seconds())
		e.SilentSeconds = max(e.SilentSeconds, t.silent.Seconds())
	}
	e.InTransit /= cmp.Or(waits, 1)
	e.RoundTripUS /= cmp.Or(waits, 1)
	e.LoadedRoundTripUS /= cmp.Or(waits, 1)
	if res.Seconds >= machine.MinTime.Seconds() && r.hasLocalServer() {
		e.MachineBusy = r.marks.to.Machine.BusySince(r.marks.from.Machine)
	}
}
