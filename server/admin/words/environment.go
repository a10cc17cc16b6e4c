package words

import (
	"context"
	"math"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/actors/engine/timeline"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
)

// Environment is what the four-letter words, the admin commands and the metrics see of the server. It does not change after the start, no
// function in it is nil, and all may be called from any goroutine.
type Environment struct {
	feature.Env

	Zone          *time.Location // of the times that people read
	Uptime        func() time.Duration
	Sizes         func() (snapshots, logs int64)          // bytes on disk
	DiskFree      func() (int64, error)                   // bytes on the disk of the transaction log
	LastSnap      func() (messages.Zxid, time.Time, bool) // see persistence.Store.LastSnapshot
	SecureAddress func() string                           // host:port of the client port for TLS, or ""
	TLSHandshakes func() int64                            // with clients, in progress
	Certificates  *tlsconfig.Uses                         // of all ports
	Keeper        *stage.Keeper                           // reports whether ClickHouse Keeper's extensions are enabled
	KeeperFlags   func() []byte                           // see stage.Options.KeeperFlags; call it only if they are

	// MoveLeader transfers this leader's leadership, and returns when the successor leads.
	MoveLeader func(ctx context.Context, to messages.ServerID) error

	// Features provide the remaining functions.

	MemoryLimit      func() int64                    // of the tree, in bytes; 0 if there is none
	ExpectedVoters   func() int                      // 0 if unknown
	SecondLeaders    func() int                      // servers that a recovery has removed, but that still serve
	StageDifferences func() (all, leaderLacks int64) // between the members
	StageHolds       func() []timeline.Hold          // the longest delays of writes by the stages of this member and of its leader

	LeaderZxid        func(context.Context) (messages.Zxid, error)
	RequestLeadership func(context.Context) error                         // asks the leader for a transfer to this server
	HoldLeader        func(ctx context.Context, leader messages.ServerID) // suspends leader.prefer after an operator has chosen the leader

	Snapshot      func(c *feature.Call, download bool) error         // takes a backup, and sends it or only sets its headers
	Restore       func(c *feature.Call) (lastZxid string, err error) // restores the backup in the request's body
	StoredRootACL func(*http.Request) ([]messages.ACL, bool)         // see access.Options

	traceMask atomic.Int64 // what differs from traceMaskDefault
	observers observerCounts
}

// clientPort is the port that is really listened on, also when the configuration leaves the choice to the system.
func (env *Environment) clientPort() int {
	if env.Config.Client.Port < 0 {
		return noPort
	}
	return portOf(env.ClientAddress())
}

// noPort stands for a port that isn't open.
const noPort = -1

// securePort is that for TLS alone.
func (env *Environment) securePort() int {
	return portOf(env.SecureAddress())
}

func portOf(address string) int {
	if _, port, err := net.SplitHostPort(address); err == nil {
		if n, err := strconv.Atoi(port); err == nil {
			return n
		}
	}
	return noPort
}

// wallOf turns a monotonic time in milliseconds, as the session tracker counts it, into the time of day.
func (env *Environment) wallOf(monoMs int64) time.Time {
	clock := env.Runtime.Clock
	return time.UnixMilli(clock.WallMs() + monoMs - clock.MonoUs()/1000)
}

// javaDate prints a time as Java's Date does, which is the form that tools know from dump.
func javaDate(t time.Time) string { return t.Format("Mon Jan 02 15:04:05 MST 2006") }

// decimal is a number that always shows a decimal point, as Java prints a double: tools tell by it what is a mean.
// It is rounded to four places.
type decimal float64

func (d decimal) String() string {
	text := strconv.FormatFloat(math.Round(float64(d)*1e4)/1e4, 'f', -1, 64)
	if strings.Contains(text, ".") {
		return text
	}
	return text + ".0"
}

// MarshalJSON implements json.Marshaler.
func (d decimal) MarshalJSON() ([]byte, error) { return []byte(d.String()), nil }

// latencies are those of all requests in milliseconds.
type latencies struct {
	min, max int64
	avg      decimal
}

func (env *Environment) latencies() latencies {
	v := env.Runtime.Metrics.Latency.Values()
	return latencies{min: v.Min / 1000, max: v.Max / 1000, avg: decimal(v.Avg / 1000)}
}
