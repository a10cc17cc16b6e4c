package connection

import "testing"

func TestSessionLease(t *testing.T) {
	const startMs = 100_000
	for name, c := range map[string]struct {
		tick, confirmed int64
		pings           []int64 // the lease is checked at the last one
		lapsed, closes  bool
	}{
		"regular pings":               {tick: 2000, confirmed: 2000, pings: []int64{0, 1300, 2600}},
		"a short outage":              {tick: 2000, confirmed: 1000, pings: []int64{0, 1300, 2600}, lapsed: true},
		"a long outage":               {tick: 2000, pings: []int64{0, 1300, 2600}, lapsed: true, closes: true},
		"between two rare heartbeats": {tick: 6000, pings: []int64{0, 1500, 3000}, lapsed: true},
		"an unconfirmed silence":      {tick: 2000, confirmed: 3500, pings: []int64{0, 3600, 4100}, lapsed: true},
		"two unconfirmed silences":    {tick: 2000, confirmed: 4500, pings: []int64{0, 3600, 5300}, lapsed: true},
		"a confirmed silence":         {tick: 2000, confirmed: 5000, pings: []int64{0, 3600, 5300}},
	} {
		conn := testConn(t)
		conn.session, conn.timeout, conn.opts.TickMs, conn.opts.PromptTouches = 1, 4000, c.tick, true
		var nowUs int64
		for _, ms := range c.pings {
			nowUs = (startMs + ms) * 1000
			conn.touch(nowUs)
		}
		if lapsed, waitMs := conn.sessionLease((startMs+c.confirmed)*1000, nowUs, false); lapsed != c.lapsed || (waitMs <= 0) != c.closes {
			t.Errorf("%s: lapsed is %v, and the connection may wait for %d ms", name, lapsed, waitMs)
		}
	}
}
