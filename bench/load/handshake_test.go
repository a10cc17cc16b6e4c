//go:build unix

package load_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/servertest"
)

// sayOnly says the same to everybody, or hangs up at once.
func sayOnly(t *testing.T, text string) string {
	t.Helper()
	return benchtest.EachClient(t, func(c net.Conn) {
		buf := make([]byte, 1024)
		_, _ = c.Read(buf)
		if text == "" {
			return
		}
		_, _ = c.Write([]byte(text))
		_, _ = c.Read(buf) // stays until the client leaves
	}).Addr().String()
}

// An HTTP server that waits for more after a handshake is found out by asking.
func TestSilentHTTPServersAreToldApart(t *testing.T) {
	t.Parallel()
	l := benchtest.EachClient(t, func(c net.Conn) {
		buf := make([]byte, 1024)
		if n, _ := c.Read(buf); strings.HasPrefix(string(buf[:n]), "GET ") {
			_, _ = c.Write([]byte("HTTP/1.0 404 Not Found\r\n\r\n"))
			return
		}
		_, _ = c.Read(buf)
	})
	cfg := load.DefaultConfig()
	cfg.Servers, cfg.Duration = []string{l.Addr().String()}, time.Second
	for _, scenario := range []load.Scenario{scenario.Read(), scenario.Churn()} {
		servertest.RetrySlower(t, 200*time.Millisecond, func(d time.Duration) error {
			cfg.ReplyTimeout = d
			stalls := servertest.NewStallMeter(t, d/4)
			_, err := load.Run(context.Background(), cfg, scenario)
			if err == nil {
				t.Fatalf("%s ran against an HTTP server", scenario.Name)
			}
			if !errors.Is(err, wire.ErrOtherProtocol) || !strings.Contains(err.Error(), "etcd") {
				return stalls.Excuse(fmt.Errorf("%s: %w", scenario.Name, err))
			}
			return nil
		})
	}
}

// Whatever else listens there must be named as such, at once, by the steps
// before a load and by the load itself.
func TestOtherProtocolsAreToldApart(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"http":    {"HTTP/1.1 400 Bad Request\r\n\r\n", "responds with HTTP,"},
		"http/2":  {"\x00\x00\x18\x04\x00\x00\x00\x00\x00", "HTTP/2"},
		"tls":     {"\x15\x03\x01\x00\x02\x02\x46", "TLS"},
		"ssh":     {"SSH-2.0-OpenSSH_9.2\r\n", "SSH-2.0"},
		"hang-up": {"", "closed the connection during the handshake"},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := load.DefaultConfig()
			cfg.Servers, cfg.Duration, cfg.ReplyTimeout = []string{sayOnly(t, c.text)}, time.Second, time.Minute
			for _, skip := range []bool{false, true} {
				cfg.SkipPrepare = skip
				_, err := load.Run(context.Background(), cfg, scenario.Read())
				if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), cfg.Servers[0]) {
					t.Errorf("skip preparation %v: got %v, want %q", skip, err, c.want)
				}
				if c.text != "" && !errors.Is(err, wire.ErrOtherProtocol) {
					t.Errorf("skip preparation %v: %v is not told to be another protocol", skip, err)
				}
			}
		})
	}
}
