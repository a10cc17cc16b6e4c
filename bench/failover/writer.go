//go:build unix

package failover

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/wire"
)

// writer is a client that writes to its own key repeatedly.
type writer struct {
	outage   *Outage
	client   client.Client
	key      uint32
	at       int // index of the current server, or of the next server to try
	history  history
	pending  []request
	failures int         // failed attempts since the last successful write
	backoff  int         // ticks to skip before the next attempt
	recalled atomic.Bool // set until the writer has written on its first server again

	// These fields are guarded by Outage.mu.
	trouble     error // why the writer is disconnected
	counts      Counts
	lostServers []int // indexes of the servers from which it has been disconnected
}

// run writes until the measurement stops, and then verifies the writer's key.
func (w *writer) run() error {
	ticker := time.NewTicker(outageBeat)
	defer ticker.Stop()
	for {
		if err := w.step(); err != nil {
			return err
		}
		<-ticker.C
		select {
		case <-w.outage.stop:
			w.outage.stopped(w)
			return w.check()
		default:
		}
	}
}

// step does the work of one interval. It returns only fatal errors.
func (w *writer) step() error {
	if w.backoff > 0 {
		w.backoff--
		return nil
	}
	switch err := w.writeBatch(); {
	case isFatal(err):
		return err
	case err != nil:
		w.tryNextServer(err)
	case w.recalled.Load():
		w.returnToFirstServer()
	}
	return nil
}

func isFatal(err error) bool {
	return errors.Is(err, wire.ErrRefusedSession) || errors.Is(err, wire.ErrWrongAnswer)
}

// writeBatch sends one batch of requests and waits for their replies.
func (w *writer) writeBatch() error {
	if err := w.connect(); err != nil {
		return err
	}
	begun := time.Now()
	w.queueBatch()
	for len(w.pending) > 0 {
		r := w.pending[0]
		switch err := w.receive(); {
		case errors.Is(err, errRejected):
		case err != nil:
			return err
		case r.op == wire.OpSet && !r.conflicts:
			w.failures = 0
			w.outage.acknowledged(w, begun)
		}
	}
	return nil
}

// connect resumes the session if the writer has no connection.
func (w *writer) connect() error {
	if w.client.IsOpen() {
		return nil
	}
	w.history.interrupt()
	return w.client.Dial(w.outage.cfg.Servers[w.at], outageDial+w.outage.roundTrips(4))
}

// tryNextServer gives up the connection and its pending requests, and selects the next server. After all servers have failed, the writer
// backs off.
func (w *writer) tryNextServer(why error) {
	if w.client.IsOpen() {
		w.client.HangUp()
		if !errors.Is(why, errRejected) {
			w.outage.disconnected(w, why)
		}
		w.pending = nil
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

// returnToFirstServer is called right after a successful batch, so it cannot hide that the server has closed the connection.
func (w *writer) returnToFirstServer() {
	first := int(w.key) % len(w.outage.cfg.Servers)
	if w.at == first {
		w.recalled.Store(false)
		return
	}
	w.client.HangUp()
	w.at = first
	w.backoff = int(w.outage.roundTrips(2) / outageBeat) // That server refuses the client until it has the client's last write.
}

// check reads the key from the first server that replies, and verifies it against the history.
func (w *writer) check() (err error) {
	if w.history.seen == 0 {
		return nil
	}
	for range w.outage.cfg.Servers {
		if err = w.connect(); err == nil {
			w.queueGet()
			err = w.receive()
		}
		if err == nil {
			return nil
		}
		if isFatal(err) {
			break
		}
		w.tryNextServer(err)
	}
	return fmt.Errorf("read back %s: %w", w.outage.cfg.Keys.Path(w.key), err)
}
