//go:build unix

package failover

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
)

// startOutage lets three clients write to three addresses of a fake.
func startOutage(t *testing.T) (f *benchtest.Fake, o *Outage, shut []func()) {
	t.Helper()
	f = benchtest.StartFake(t, nil)
	cfg := f.Config()
	cfg.Servers, cfg.Window = nil, 1
	for range 3 {
		l, close := f.Listen(t)
		cfg.Servers, shut = append(cfg.Servers, l.Addr().String()), append(shut, close)
	}
	if err := scenario.Prepare(context.Background(), cfg); err != nil {
		t.Fatal(err)
	}
	o, err := Start(cfg, 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // After a failed test, the fake would wait for the clients forever.
		select {
		case <-o.stop:
		default:
			_ = o.Stop()
		}
	})
	if _, err := o.Recovered(context.Background(), time.Minute); err != nil {
		t.Fatal(err)
	}
	return f, o, shut
}

// Clients of a killed server go on at the others, in the same session.
func TestOutageMovesClientsToOtherServers(t *testing.T) {
	f, o, shut := startOutage(t)
	for i := range 2 {
		shut[i]()
		o.Mark()
		times, err := o.Recovered(context.Background(), time.Minute)
		if err != nil || times.Any <= 0 || times.All < times.Any {
			t.Errorf("%+v, %v", times, err)
		}
	}
	if err := o.Stop(); err != nil {
		t.Error(err)
	}
	f.Mu.Lock()
	defer f.Mu.Unlock()
	// One for each client, and those of the preparation.
	if want := int64(3 + 3 + 1); f.Sessions != want {
		t.Errorf("%d sessions were opened, want %d", f.Sessions, want)
	}
}

func TestExcludedClientsAreNotAwaited(t *testing.T) {
	o := &Outage{cfg: load.Config{Servers: []string{"frozen", "a", "b"}}}
	for key := range uint32(4) {
		o.writers = append(o.writers, &writer{key: key})
	}
	o.MarkExcept(0)
	o.mark = o.mark.Add(-time.Second)
	o.acknowledged(o.writers[1], time.Now())
	if _, err := o.Recovered(t.Context(), time.Nanosecond); err == nil || !strings.Contains(err.Error(), "1 of 2 clients") {
		t.Errorf("with one client missing: %v", err)
	}
	o.acknowledged(o.writers[2], time.Now())
	if times, err := o.Recovered(t.Context(), time.Minute); err != nil || times.Any < time.Second || times.All < times.Any {
		t.Errorf("%+v, %v", times, err)
	}
}

func TestOutageThatDoesNotEnd(t *testing.T) {
	_, o, shut := startOutage(t)
	for _, f := range shut {
		f()
	}
	o.Mark()
	if _, err := o.Recovered(context.Background(), 50*time.Millisecond); err == nil || !strings.Contains(err.Error(), "0 of 3 clients could") {
		t.Errorf("got %v", err)
	}
	if err := o.Stop(); err == nil || !strings.Contains(err.Error(), "read back /bench/fake/0000/00000000: ") {
		t.Errorf("keys that nobody can read any more: %v", err)
	}
}

// A server that loses acknowledged writes fails the run, however fast it is.
func TestOutageNoticesALostWrite(t *testing.T) {
	f, o, _ := startOutage(t)
	f.Mu.Lock()
	f.Spoil = func(_ int, op int32, b []byte) []byte {
		if op == wire.OpSet.Code() {
			for path := range f.Nodes {
				if strings.HasSuffix(path, "/00000001") {
					f.Nodes[path] = keyspace.AppendValue(nil, 1, 1, 20)
				}
			}
		}
		return b
	}
	f.Mu.Unlock()
	o.Mark()
	if _, err := o.Recovered(context.Background(), time.Minute); err != nil {
		t.Fatal(err)
	}
	if err := o.Stop(); err == nil || !strings.Contains(err.Error(), "00000001 holds write 1, want a write between") {
		t.Errorf("got %v", err)
	}
}

func TestOutageNoticesALostSession(t *testing.T) {
	f, o, shut := startOutage(t)
	f.Mu.Lock()
	f.Forgetful = true
	f.Mu.Unlock()
	shut[2]()
	o.Mark()
	if _, err := o.Recovered(context.Background(), time.Minute); err == nil || !strings.Contains(err.Error(), "client 2: ") {
		t.Errorf("got %v", err)
	}
	if err := o.Stop(); err == nil || !strings.Contains(err.Error(), wire.ErrRefusedSession.Error()) {
		t.Errorf("got %v", err)
	}
}

func TestOutageNeedsAServerForEach(t *testing.T) {
	f, o, shut := startOutage(t)
	defer func() { _ = o.Stop() }()
	if _, err := Start(f.Config(), 0); err == nil || !strings.Contains(err.Error(), "clients 0: must be 1 to 300") {
		t.Errorf("got %v", err)
	}
	shut[1]()
	cfg := o.cfg
	if _, err := Start(cfg, 3); err == nil || !strings.Contains(err.Error(), cfg.Servers[1]) {
		t.Errorf("got %v, want an error that names %s", err, cfg.Servers[1])
	}
}
