//go:build unix

package baseline

import (
	"crypto/tls"
	"errors"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
)

// The large values span many records and fill the sockets.
func TestBareServerWithTLS(t *testing.T) {
	ca := certtest.New(t, "ca")
	own := ca.TLS(certtest.Named("bare", "127.0.0.1"))
	config := &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: ca.Pool(), ServerName: "127.0.0.1"}
	for _, size := range []int{100, 1_000_000} {
		keys := keyspace.Keyspace{Root: "/bench", Count: 3, ValueBytes: size}
		b, errStart := StartBare(t.TempDir(), keys, config)
		mixed, errMixed := scenario.Mixed(70)
		if err := errors.Join(errStart, errMixed); err != nil {
			t.Fatal(err)
		}
		cfg := load.DefaultConfig()
		cfg.Servers, cfg.Keys, cfg.SkipPrepare, cfg.Sessions, cfg.Window = []string{b.Address}, keys, true, 2, 16
		cfg.Warmup, cfg.Duration, cfg.Requests = 0, time.Minute, 60
		cfg.Access.TLS = func(string) *tls.Config { return config }
		r, err := load.RunClean(t.Context(), cfg, mixed)
		if err := errors.Join(err, b.Stop()); err != nil || r.Answers != 60 {
			t.Errorf("values of %d bytes: %v, %+v", size, err, r)
		}
	}
}
