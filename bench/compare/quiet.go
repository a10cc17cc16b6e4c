//go:build unix

package compare

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// The neighbor rows measure a quiet client while other connections flood the same server. A server cannot look fast by failing: a failed
// request of the quiet client counts as slow as the reply timeout, and every request is awaited. The flood replaces its lost connections,
// and continues until the quiet client has its last reply.

// quietInterval is the pause before each request of the quiet client.
const quietInterval = 2 * time.Millisecond

// quietClient reads and writes key 0 alternately. It has its own goroutine, so its replies never wait for the flood's event loop.
type quietClient struct {
	cfg  load.Config
	conn client.Client
	end  atomic.Pointer[time.Time] // of the measured time; nil during the warm-up
	done atomic.Bool
}

// run sets the quiet client's fields of r, and then done. Its last read and write start after the end of the measured time, so both
// latencies have a sample. It returns an error only for a wrong reply.
func (q *quietClient) run(ctx context.Context, r *FloodResult) error {
	defer func() {
		if q.conn.IsOpen() {
			q.conn.Close()
		}
	}()
	latencies := [...]*hdrhistogram.Histogram{wire.OpGet: figure.NewHistogram(), wire.OpSet: figure.NewHistogram()}
	for last := false; !last && ctx.Err() == nil; {
		end := q.end.Load()
		last = end != nil && time.Now().After(*end)
		for op, histogram := range latencies {
			time.Sleep(quietInterval)
			began := time.Now()
			err := q.call(wire.Op(op))
			took := time.Since(began)
			if errors.Is(err, wire.ErrWrongAnswer) {
				return err
			}
			if err != nil {
				r.QuietFailed.add(1, err)
				took = max(took, q.cfg.ReplyTimeout)
			}
			if q.end.Load() != nil {
				_ = histogram.RecordValue(int64(min(took, figure.LatencyMax))) // The value is in range.
			}
		}
	}
	r.Read, r.Write = figure.Summarise("get", latencies[wire.OpGet]), figure.Summarise("set", latencies[wire.OpSet])
	q.done.Store(true)
	return nil
}

// call performs one request. It first opens a new session if there is no connection.
func (q *quietClient) call(op wire.Op) error {
	keys := q.cfg.Keys
	if !q.conn.IsOpen() {
		q.conn = client.Client{Access: q.cfg.Access}
		if err := q.conn.Dial(q.cfg.Servers[0], q.cfg.ReplyTimeout); err != nil {
			return err
		}
	}
	code, reply, err := q.conn.Call(op, q.cfg.ReplyTimeout, func(b []byte) []byte {
		if op == wire.OpSet {
			return appendSet(b, keys, 0)
		}
		return append(wire.AppendString(b, keys.Path(0)), 0)
	})
	switch {
	case err != nil:
		q.conn.HangUp()
		return err
	case code != wire.CodeOK:
		return fmt.Errorf("%s refused: %s", op, wire.Refusal(code, reply))
	case op == wire.OpSet:
		err = wire.CheckStat(reply, keys.ValueBytes)
	default:
		err = wire.CheckData(reply, 0, keys.ValueBytes)
	}
	if err != nil {
		return fmt.Errorf("%w to the quiet client: %w", wire.ErrWrongAnswer, err)
	}
	return nil
}

// appendSet appends the record of a request that sets a key, regardless of its version.
func appendSet(b []byte, keys keyspace.Keyspace, key uint32) []byte {
	b = binary.BigEndian.AppendUint32(wire.AppendString(b, keys.Path(key)), uint32(keys.ValueBytes))
	return binary.BigEndian.AppendUint32(keyspace.AppendValue(b, key, 0, keys.ValueBytes), ^uint32(0))
}
