package migrate

import "time"

const (
	// bytesOfNode is the amount of data that counts as one more node, because a few large nodes also cause load.
	bytesOfNode = 16 << 10
	// burst is the length of time for which requests may be sent in a single burst, so that timers need not be exact.
	burst = 20 * time.Millisecond
)

// readPace limits the number of nodes read per second.
type readPace struct {
	rate   float64 // nodes per second; 0 means no limit
	credit float64 // number of nodes that may be requested now
	at     time.Time
	paused time.Time // no request is sent before this time
}

// wait returns how long to wait before sending the next request.
func (p *readPace) wait(now time.Time) time.Duration {
	if now.Before(p.paused) {
		return p.paused.Sub(now)
	}
	if p.rate == 0 {
		return 0
	}
	limit := max(1, p.rate*burst.Seconds())
	if !p.at.IsZero() {
		p.credit += now.Sub(p.at).Seconds() * p.rate
	}
	p.credit = min(p.credit, limit)
	p.at = now
	if p.credit >= 0 {
		return 0
	}
	return max(time.Duration(-p.credit/p.rate*float64(time.Second)), burst/2)
}

func (p *readPace) spend(nodes float64) { p.credit -= nodes }

func (p *readPace) pause(now time.Time, d time.Duration) { p.paused = now.Add(d) }
