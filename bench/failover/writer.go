//go:build unix

package failover

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
)

// writer is a client that writes to its own key repeatedly.
type writer struct {
	outage   *Outage
	client   client.Client
	key      uint32
	at       int    // index of the current server, or of the next server to try
	sent     uint64 // sequence number of the last write sent
	acked    uint64 // sequence number of the last write acknowledged
	failures int    // failed attempts since the last successful write
	backoff  int    // ticks to skip before the next attempt
	trouble  error  // why the writer is disconnected; guarded by Outage.mu
}

// run writes until the measurement stops, and then verifies the writer's key.
func (w *writer) run() error {
	ticker := time.NewTicker(outageBeat)
	defer ticker.Stop()
	for {
		select {
		case <-w.outage.stop:
			return w.check()
		case <-ticker.C:
		}
		if w.backoff > 0 {
			w.backoff--
			continue
		}
		err := w.writeOnce()
		if errors.Is(err, wire.ErrRefusedSession) || errors.Is(err, wire.ErrWrongAnswer) {
			return err
		}
		if err != nil {
			w.tryNextServer(err)
		}
	}
}

// writeOnce resumes the session if necessary, and performs one write.
func (w *writer) writeOnce() error {
	cfg := &w.outage.cfg
	if !w.client.IsOpen() {
		if err := w.client.Dial(cfg.Servers[w.at], outageDial); err != nil {
			return err
		}
	}
	w.sent++
	begun := time.Now()
	code, answer, err := w.client.Call(wire.OpSet, outageReply, func(b []byte) []byte {
		b = wire.AppendString(b, cfg.Keys.Path(w.key))
		b = binary.BigEndian.AppendUint32(b, uint32(cfg.Keys.ValueBytes))
		b = keyspace.AppendValue(b, w.key, w.sent, cfg.Keys.ValueBytes)
		return binary.BigEndian.AppendUint32(b, ^uint32(0))
	})
	switch {
	case err != nil:
		return err
	case code == wire.CodeSessionExpired:
		return fmt.Errorf("%w: set: %s", wire.ErrRefusedSession, wire.CodeName(code))
	case code != wire.CodeOK:
		return fmt.Errorf("set: %s", wire.CodeName(code))
	}
	if err := wire.CheckStat(answer, cfg.Keys.ValueBytes); err != nil {
		return fmt.Errorf("%w: %w", wire.ErrWrongAnswer, err)
	}
	w.acked, w.failures = w.sent, 0
	w.outage.acknowledged(w, begun)
	return nil
}

// tryNextServer closes the connection and selects the next server. After all servers have failed, the writer backs off.
func (w *writer) tryNextServer(why error) {
	if w.client.IsOpen() {
		w.client.HangUp()
	}
	servers := len(w.outage.cfg.Servers)
	w.at = (w.at + 1) % servers
	if w.failures++; w.failures%servers == 0 {
		w.backoff = outageRest
	}
	w.outage.mu.Lock()
	w.trouble = why
	w.outage.mu.Unlock()
}

// check reads the key and verifies that it holds the last acknowledged write, or a later write that was sent but not acknowledged.
func (w *writer) check() error {
	if w.acked == 0 {
		return nil
	}
	keys := w.outage.cfg.Keys
	answer, err := w.read()
	if err == nil {
		err = wire.CheckData(answer, w.key, keys.ValueBytes)
	}
	if err != nil {
		return fmt.Errorf("read back %s: %w", keys.Path(w.key), err)
	}
	if got := keyspace.ValueSeq(answer[4:]); got < w.acked || got > w.sent {
		return fmt.Errorf("%w: %s holds write %d, want a write between %d (last acknowledged) and %d (last sent)",
			wire.ErrWrongAnswer, keys.Path(w.key), got, w.acked, w.sent)
	}
	return nil
}

// read gets the key from the first server that replies successfully.
func (w *writer) read() (answer []byte, err error) {
	cfg := &w.outage.cfg
	for range cfg.Servers {
		if !w.client.IsOpen() {
			err = w.client.Dial(cfg.Servers[w.at], outageDial)
		}
		var code int32
		if w.client.IsOpen() {
			code, answer, err = w.client.Call(wire.OpGet, outageReply, func(b []byte) []byte {
				return append(wire.AppendString(b, cfg.Keys.Path(w.key)), 0)
			})
		}
		if err == nil && code != wire.CodeOK {
			err = errors.New(wire.CodeName(code))
		}
		if err == nil {
			return answer, nil
		}
		w.tryNextServer(err)
	}
	return nil, err
}
