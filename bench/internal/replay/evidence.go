//go:build unix

package replay

import (
	"context"
	"net"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// traffic counts the bytes of all connections, including the overhead of TLS.
type traffic struct{ sent, received atomic.Int64 }

func (t *traffic) reset() {
	t.sent.Store(0)
	t.received.Store(0)
}

func (t *traffic) dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return countedConn{conn, t}, nil
}

type countedConn struct {
	net.Conn
	*traffic
}

func (c countedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.received.Add(int64(n))
	return n, err
}

func (c countedConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.sent.Add(int64(n))
	return n, err
}

// measurePauses adds up the time for which this process does not run, until the replay ends.
func (r *run) measurePauses() {
	const interval, minPause = 10 * time.Millisecond, 100 * time.Millisecond
	for r.ctx.Err() == nil {
		before := time.Now()
		_ = sleep.For(r.ctx, interval)
		if took := time.Since(before); took >= minPause {
			r.paused += took
		}
	}
}

// addEvidence adds the observations for the conclusion. cpu is the time that this process has used.
func (r *run) addEvidence(report *Report, cpu time.Duration) {
	seconds := max(report.Seconds, 1e-9)
	report.SentPerSecond = float64(r.traffic.sent.Load()) / seconds
	report.ReceivedPerSecond = float64(r.traffic.received.Load()) / seconds
	report.Evidence.GeneratorPausedSeconds = r.paused.Seconds()
	report.Evidence.Paced = r.cfg.Speed > 0 && report.Replay.LagSeconds < 1
	report.Evidence.GeneratorBusy = cpu.Seconds() / seconds / float64(runtime.GOMAXPROCS(0))
}
