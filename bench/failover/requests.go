//go:build unix

package failover

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const (
	anyVersion        = -1
	codeBadVersion    = int32(messages.ErrBadVersion)
	statVersionOffset = 32
)

// errRejected means that a stage has rejected a request. The connection remains usable.
var errRejected = errors.New("failed")

// request is a request that awaits its reply.
type request struct {
	op wire.Op
	// write is the number of the request's own write or, for other requests, of the last write before it.
	write uint64
	// conflicts is true for a set that must fail because of its version.
	conflicts bool
}

// queueBatch queues the requests of one interval: as many sets as the window allows, and a get first if earlier writes are in doubt.
//
// A window above 1 adds two requests. The first is a set that expects the version that the key has at the end of the batch. It must fail,
// but succeeds if a server executes it again after the later sets. The second is a get, which must return the last set.
func (w *writer) queueBatch() {
	window, settled := w.outage.cfg.Window, w.history.settled()
	if !settled && w.history.seen > 0 {
		w.queueGet()
	}
	for i := range window {
		w.history.sent++
		w.queueSet(w.history.sent, anyVersion)
		if i == 0 && window > 1 && settled {
			w.queueSet(0, w.history.version+int32(window))
		}
	}
	if window > 1 {
		w.queueGet()
	}
}

func (w *writer) queueSet(write uint64, version int32) {
	keys := &w.outage.cfg.Keys
	w.client.Queue(wire.OpSet, func(b []byte) []byte {
		b = wire.AppendString(b, keys.Path(w.key))
		b = binary.BigEndian.AppendUint32(b, uint32(keys.ValueBytes))
		b = keyspace.AppendValue(b, w.key, write, keys.ValueBytes)
		return binary.BigEndian.AppendUint32(b, uint32(version))
	})
	w.pending = append(w.pending, request{op: wire.OpSet, write: w.history.sent, conflicts: version != anyVersion})
}

func (w *writer) queueGet() {
	w.client.Queue(wire.OpGet, func(b []byte) []byte { return append(wire.AppendString(b, w.outage.cfg.Keys.Path(w.key)), 0) })
	w.pending = append(w.pending, request{op: wire.OpGet, write: w.history.sent})
}

// receive reads and checks the reply to the oldest pending request. The request stays pending if it fails, unless a stage rejects it.
func (w *writer) receive() error {
	r := w.pending[0]
	code, record, err := w.client.Receive(r.op, time.Duration(w.outage.replyTimeout.Load()))
	switch {
	case err != nil:
		return err
	case code != wire.CodeOK && jute.DecodeRejection(record) != nil:
		w.history.starts = append(w.history.starts, r.write+1)
		w.pending = w.pending[1:]
		err = fmt.Errorf("%s %w: %s", r.op, errRejected, wire.Refusal(code, record))
		w.outage.rejected(w, err)
		return err
	case code == wire.CodeSessionExpired:
		return fmt.Errorf("%w: %s: %s", wire.ErrRefusedSession, r.op, wire.CodeName(code))
	case code != wire.CodeOK && code != codeBadVersion && code != wire.CodeNoNode:
		w.history.reject()
		return fmt.Errorf("%s: %s", r.op, wire.Refusal(code, record))
	}
	if err := w.checkReply(r, code, record); err != nil {
		return fmt.Errorf("%w: %s %w", wire.ErrWrongAnswer, w.outage.cfg.Keys.Path(w.key), err)
	}
	w.pending = w.pending[1:]
	return nil
}

// checkReply returns an error, which continues a sentence about the key, if the reply contradicts the writer's history.
func (w *writer) checkReply(r request, code int32, record []byte) error {
	size := w.outage.cfg.Keys.ValueBytes
	switch {
	case r.conflicts && code == codeBadVersion:
		return nil
	case code != wire.CodeOK:
		return fmt.Errorf("returned %s for a %s", wire.CodeName(code), r.op)
	case r.conflicts:
		return errors.New("accepted a set with the wrong version: a write was repeated or reordered")
	case r.op == wire.OpGet && w.history.seen == 0: // all sets were rejected, so the value may be that of an earlier run
		return nil
	}
	write, stat := r.write, record
	if r.op == wire.OpGet {
		if err := wire.CheckData(record, w.key, size); err != nil {
			return fmt.Errorf("returned invalid data: %w", err)
		}
		write, stat = keyspace.ValueSeq(record[4:]), record[4+size:]
	} else if err := wire.CheckStat(stat, size); err != nil {
		return fmt.Errorf("returned an invalid stat: %w", err)
	}
	return w.history.observe(write, r.write, int32(binary.BigEndian.Uint32(stat[statVersionOffset:])))
}
