package server

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/server/config"
)

// saslLike is a scheme provided by an embedding application.
type saslLike struct{ auth.IP }

func (saslLike) Scheme() string { return "sasl" }

// TestEnforcedSchemeMustExist checks that a server fails at startup, like ZooKeeper, if no client could use the enforced schemes.
func TestEnforcedSchemeMustExist(t *testing.T) {
	c, _, err := config.Load("", nil, map[string]string{"enforce.auth.enabled": "true", "enforce.auth.schemes": "sasl,x509"})
	if err != nil {
		t.Fatal(err)
	}
	const want = `command line: enforce.auth.schemes = "sasl,x509"`
	if _, err := authRegistry(c, nil); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the error is %v", err)
	}
	if _, err := authRegistry(c, nil, saslLike{}); err != nil {
		t.Errorf("with a provider of the program's own: %v", err)
	}
}

// Tokens are counted in new global sessions, and no session costs less than a new local one.
func TestConnectionThrottleWeights(t *testing.T) {
	set := map[string]string{
		"connection_throttle_tokens": "10", "connection_throttle_fill_count": "2", "connection_throttle_weight_enabled": "true",
		"connection_throttle_local_session_weight": "4", "connection_throttle_renew_session_weight": "1",
		"connection_throttle_global_session_weight": "5",
	}
	c, _, err := config.Load("", nil, set)
	if err != nil {
		t.Fatal(err)
	}
	if o := connOptions(c, nil).Throttle; o.Tokens != 50 || o.FillCount != 10 || o.Opened != 5 || o.Reattached != 4 {
		t.Errorf("got %+v", o)
	}
}

// Keep-alive is on unless it is explicitly disabled. ZooKeeper's default would keep the connections of vanished clients open.
func TestKeepAliveIsOnByDefault(t *testing.T) {
	for value, off := range map[string]bool{"": false, "true": false, "false": true} {
		set := map[string]string{"clientPortListenBacklog": "9"}
		if value != "" {
			set["clientTcpKeepAlive"] = value
		}
		c, _, err := config.Load("", nil, set)
		if err != nil {
			t.Fatal(err)
		}
		if o := clientSockets(c); o.NoKeepAlive != off || o.Backlog != 9 {
			t.Errorf("clientTcpKeepAlive=%s gives %+v", value, o)
		}
	}
}

// Every size that ZooKeeper accepts results in a working log.
func TestLogSizes(t *testing.T) {
	for _, test := range []struct {
		preAlloc, limit string // KiB
		segment, grow   int64  // KiB
	}{
		{"65536", "-1", 65536, 65536},
		{"0", "-1", 65536, 64},
		{"1", "-1", 65536, 64},
		{"1024", "-1", 65536, 1024},
		{"262144", "-1", 262144, 262144},
		{"2147483647", "-1", 2 << 20, 2 << 20},
		{"65536", "1000", 1000, 1000},
		{"512", "2048", 2048, 512},
		{"1", "1", 64, 64},
		{"65536", "2147483647", 2 << 20, 65536},
	} {
		c, _, err := config.Load("", nil, map[string]string{"preAllocSize": test.preAlloc, "txnLogSizeLimitInKb": test.limit})
		if err != nil {
			t.Fatal(err)
		}
		if segment, grow := logSizes(c); segment != test.segment<<10 || grow != test.grow<<10 {
			t.Errorf("%+v: got %d and %d KiB", test, segment>>10, grow>>10)
		}
	}
}

// Each of these keys reaches the stage that enforces it.
func TestLimitsReachTheirStages(t *testing.T) {
	c, _, err := config.Load("", nil, map[string]string{
		"request_throttle_max_requests": "7", "request_throttle_stall_time": "20", "request_throttle_drop_stale": "false",
		"request_stale_connection_check": "false", "request_stale_latency_check": "true", "throttled_op_wait_time": "30",
		"flushDelay": "15", "maxWriteQueuePollTime": "4", "maxBatchSize": "9", "autopurge.purgeInterval": "2",
		"largeRequestThreshold": "1000", "largeRequestMaxBytes": "5000",
	})
	if err != nil {
		t.Fatal(err)
	}
	o := actorOptions(c, nil)
	throttle := stage.ThrottleOptions{
		MaxRequests: 7, StaleLatency: true, StallTime: 20 * time.Millisecond, OpWait: 30 * time.Millisecond,
	}
	flush := stage.FlushOptions{Delay: 15 * time.Millisecond, Idle: 4 * time.Millisecond, Batch: 9}
	if o.Throttle != throttle || o.Flush != flush || o.PurgeInterval != 2*time.Hour ||
		o.Conn.LargeRequest != 1000 || o.Conn.LargeRequests != 5000 {
		t.Errorf("got %+v", o)
	}
	if o := actorOptions(config.Default(), nil); o.Throttle.MaxRequests != 0 || o.Flush.Delay != 0 || o.Conn.LargeRequest != 0 {
		t.Errorf("by default there are limits: %+v", o)
	}
}
