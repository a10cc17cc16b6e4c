//go:build unix

package load

import (
	"errors"
	"fmt"
	"math"
	"net"
	"time"

	"github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/keyspace"
)

// Config says how to run a scenario.
type Config struct {
	// Servers are host:port pairs; sessions are dealt out to them in turn.
	Servers []string
	// Access is how connections are secured, and who logs in on them.
	Access client.Access
	// Sessions is the number of connections, each with a session of its own.
	Sessions int
	// Window is the number of requests outstanding on each session.
	Window int
	// AutoWindow makes an open loop ignore Window and derive the window from Rate, so that the window does not limit the rate. It has
	// no effect on a closed loop.
	AutoWindow bool
	// Threads is the number of loops. One is right when the generator shares
	// the machine with the server.
	Threads int
	// Keys names the znodes and the size of their values.
	Keys keyspace.Keyspace
	// Warmup is run before the measured time with the same load.
	Warmup time.Duration
	// StartAt, unless zero, is when the measured time begins. Preparation, opening the sessions and the warm-up precede it. If they
	// take too long, the warm-up is shortened, and the result reports any remaining delay.
	StartAt time.Time
	// Duration is the measured time. 0 lets the load decide when it is done.
	Duration time.Duration
	// Requests ends the measured time after that many requests, all answered;
	// 0 does not.
	Requests int64
	// Rate is how many operations a second are due, for an open loop with
	// latencies that count from when each was due. 0 means a closed loop.
	Rate float64
	// Distribution says how often each key is used.
	Distribution keyspace.Distribution
	// SessionTimeout is asked for in the handshake.
	SessionTimeout time.Duration
	// ReplyTimeout is how long an answer may take before its session is given
	// up and its requests count as lost.
	ReplyTimeout time.Duration
	// ServerPIDs are the server's processes on this machine, to measure what
	// they use; may be empty.
	ServerPIDs []int
	// ServerInside says that the server runs inside this process, so that what
	// the loops did not use is its CPU.
	ServerInside bool
	// SkipPrepare leaves out the scenario's preparation, for callers that have
	// done it already.
	SkipPrepare bool
	// Progress, if not nil, is called a few times a second.
	Progress func(Progress)
	// Observe, if not nil, is called when the measured time begins, with the number of connections that the servers must allow. The
	// function that it returns is called with the result. Neither may block. [Drive] leaves both calls to its caller.
	Observe func(connections int) (finish func(*Result))
}

// Limits of a Config, named in the errors of Validate.
const (
	SessionsMax = 100_000
	WindowMax   = 65_536
	ThreadsMax  = 64
	RateMax     = 1e8
)

// DefaultConfig returns eight sessions with one request outstanding on each for
// ten seconds after two of warm-up, on 10,000 keys of 100 bytes.
func DefaultConfig() Config {
	return Config{
		Servers: []string{"127.0.0.1:2181"}, Sessions: 8, Window: 1, Threads: 1,
		Keys:   keyspace.Keyspace{Root: "/bench", Count: 10_000, ValueBytes: 100},
		Warmup: 2 * time.Second, Duration: 10 * time.Second,
		SessionTimeout: 30 * time.Second, ReplyTimeout: 15 * time.Second,
	}
}

// Validate returns an error that names the field and its allowed range.
func (c Config) Validate() error {
	switch {
	case len(c.Servers) == 0:
		return errors.New("at least one server (host:port) must be specified")
	case c.Sessions < 1 || c.Sessions > SessionsMax:
		return fmt.Errorf("invalid number of sessions %d: must be 1 to %d", c.Sessions, SessionsMax)
	case c.Window < 1 || c.Window > WindowMax:
		return fmt.Errorf("invalid window %d: must be 1 to %d", c.Window, WindowMax)
	case c.Threads < 1 || c.Threads > ThreadsMax:
		return fmt.Errorf("invalid number of threads %d: must be 1 to %d", c.Threads, ThreadsMax)
	case c.Warmup < 0 || c.Duration < 0:
		return fmt.Errorf("invalid warm-up %v or duration %v: must not be negative", c.Warmup, c.Duration)
	case c.Requests != 0 && c.Requests < int64(c.Threads):
		return fmt.Errorf("invalid number of requests %d: must be at least the number of threads (%d), or 0 for no limit", c.Requests, c.Threads)
	case math.IsNaN(c.Rate) || c.Rate < 0 || c.Rate > RateMax || c.Rate > 0 && c.Rate < 1e-3:
		return fmt.Errorf("invalid rate %v: must be 0.001 to %.0f per second, or 0 for a closed loop", c.Rate, RateMax)
	case c.SessionTimeout < 100*time.Millisecond || c.SessionTimeout > time.Hour:
		return fmt.Errorf("invalid session timeout %v: must be 100ms to 1h", c.SessionTimeout)
	case c.ReplyTimeout < 100*time.Millisecond || c.ReplyTimeout > time.Hour:
		return fmt.Errorf("invalid reply timeout %v: must be 100ms to 1h", c.ReplyTimeout)
	}
	if err := c.Distribution.Validate(); err != nil {
		return err
	}
	for _, server := range c.Servers {
		if _, _, err := net.SplitHostPort(server); err != nil {
			return fmt.Errorf("invalid server %q: must be host:port: %w", server, err)
		}
	}
	return c.Keys.Validate()
}
