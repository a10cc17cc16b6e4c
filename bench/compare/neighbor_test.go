//go:build full && unix

package compare

import (
	"context"
	"encoding/binary"
	"errors"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/servertest"
)

func hangUp([]byte) []byte { return nil }

func truncate(reply []byte) []byte { return reply[:len(reply)-1] }

func refuse(reply []byte) []byte {
	code := int32(wire.CodeNodeExists)
	return binary.BigEndian.AppendUint32(reply[:wire.ReplyHeaderBytes-4], uint32(code))
}

// withhold replaces a reply with a keep-alive, which clients ignore.
func withhold(reply []byte) []byte {
	xid := int32(wire.XidPing)
	binary.BigEndian.PutUint32(reply, uint32(xid))
	return reply[:wire.ReplyHeaderBytes]
}

func prepared(t *testing.T, address string) load.Config {
	t.Helper()
	cfg := benchtest.Config(address)
	cfg.Keys.Count = 2
	if err := scenario.Prepare(t.Context(), cfg); err != nil {
		t.Fatal(err)
	}
	return cfg
}

// faulty starts a server that alters its first reply to op.
func faulty(t *testing.T, op wire.Op, alter func([]byte) []byte) load.Config {
	t.Helper()
	fake := benchtest.StartFake(t, nil)
	cfg := prepared(t, fake.Address())
	fake.Mu.Lock()
	defer fake.Mu.Unlock()
	fake.Spoil = func(_ int, code int32, reply []byte) []byte {
		if code != op.Code() {
			return reply
		}
		fake.Spoil = nil
		return alter(reply)
	}
	return cfg
}

func TestEveryLoadRunsOnTheFirstServer(t *testing.T) {
	cfg := prepared(t, servertest.Standalone(t).Address())
	cfg.Servers = append(cfg.Servers, benchtest.Nobody(t))
	for _, l := range Floods {
		l.sessions, l.window, l.keys, l.valueBytes = 2, min(l.window, 10), min(l.keys, 10), min(l.valueBytes, batchBytes)
		r, err := RunFlood(t.Context(), cfg, l)
		if err != nil || r.Read.Count == 0 || r.Write.Count == 0 || r.QuietFailed.Count+r.FloodFailed.Count+r.FloodLost.Count > 0 {
			t.Errorf("%s: %+v, %v", l.Name, r, err)
		}
	}
}

func TestFailedQuietRequestCountsAsTheTimeout(t *testing.T) {
	for name, alter := range map[string]func([]byte) []byte{"disconnected": hangUp, "refused": refuse, "unanswered": withhold} {
		q := &quietClient{cfg: faulty(t, wire.OpGet, alter)}
		q.cfg.ReplyTimeout = 100 * time.Millisecond
		q.end.Store(&time.Time{})
		var r FloodResult
		if err := q.run(t.Context(), &r); err != nil || r.QuietFailed.Count == 0 || r.Read.P50US < 100_000 || r.Write.Count != 1 {
			t.Errorf("%s: %+v, %v", name, r, err)
		}
	}
}

// pings is a flood whose requests neither the preparation nor the quiet client sends.
var pings = Flood{sessions: 1, window: 3, keys: 1, send: func(_ *flood, s *load.Session, _ int) { s.Ping() }}

func TestWrongReplyFailsTheRun(t *testing.T) {
	for _, op := range []wire.Op{wire.OpSet, wire.OpPing} {
		if _, err := RunFlood(t.Context(), faulty(t, op, truncate), pings); !errors.Is(err, wire.ErrWrongAnswer) {
			t.Errorf("%s: got %v", op, err)
		}
	}
}

func TestFloodFailuresAreCounted(t *testing.T) {
	r, err := RunFlood(t.Context(), faulty(t, wire.OpPing, refuse), pings)
	if err != nil || r.FloodFailed.Count != 1 || r.FloodLost.Count != 0 {
		t.Errorf("refused: %+v, %v", r, err)
	}
	r, err = RunFlood(t.Context(), faulty(t, wire.OpPing, hangUp), pings)
	if err != nil || r.FloodFailed.Count != pings.window || r.FloodLost.Count != 1 {
		t.Errorf("disconnected: %+v, %v", r, err)
	}
}

func TestFloodReplacesALostConnection(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cfg, l := faulty(t, wire.OpPing, hangUp), pings
	cfg.Duration = time.Minute
	l.send = func(f *flood, s *load.Session, _ int) {
		s.Ping()
		if f.result.FloodLost.Count > 0 {
			cancel()
		}
	}
	if _, err := RunFlood(ctx, cfg, l); !errors.Is(err, context.Canceled) {
		t.Errorf("no request followed the disconnect: %v", err)
	}
}
