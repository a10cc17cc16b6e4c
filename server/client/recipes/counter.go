package recipes

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

// WithSharedCount makes a Counter store 4 bytes, like Curator's SharedCount and Kazoo's Counter with support_curator.
func WithSharedCount() Option {
	return newOption(optSharedCount, func(s *settings) { s.sharedCount = true })
}

// A Counter is an integer that many clients update atomically. A missing or empty node counts as 0. A Counter is safe for concurrent use.
//
// By default the node holds 8 bytes, like Curator's DistributedAtomicLong. With WithKazooLayout it holds decimal text.
type Counter struct {
	conn     *client.Conn
	path     string
	settings settings
	writing  gate // prevents conflicts between the goroutines of one process
}

// NewCounter returns the counter at path. It sends no request.
func NewCounter(conn *client.Conn, path string, opts ...Option) *Counter {
	return &Counter{conn: conn, path: path, settings: newSettings(conn, "Counter", path, opts), writing: make(gate, 1)}
}

// Get returns the value, including all updates that completed before the call.
func (c *Counter) Get(ctx context.Context) (int64, error) {
	value, _, err := c.update(ctx, true, func(old int64) (int64, bool, error) { return old, false, nil })
	return value, describe("read counter", c.path, err)
}

// Add adds delta, which may be negative, and returns the new value. It never adds twice. If the error wraps ErrUnknownOutcome, delta may
// have been added; after any other error, it has not.
func (c *Counter) Add(ctx context.Context, delta int64) (int64, error) {
	value, _, err := c.update(ctx, false, func(old int64) (int64, bool, error) {
		if sum := old + delta; (sum > old) == (delta > 0) {
			return sum, true, nil
		}
		return 0, false, fmt.Errorf("adding %d to %d overflows 64 bits", delta, old)
	})
	return value, describe("add to counter", c.path, err)
}

// CompareAndSwap stores value if the counter equals old, and reports whether it did. Its errors are those of Add.
func (c *Counter) CompareAndSwap(ctx context.Context, old, value int64) (bool, error) {
	_, swapped, err := c.update(ctx, true, func(current int64) (int64, bool, error) { return value, current == old, nil })
	return swapped, describe("swap counter", c.path, err)
}

// A counterChange returns the new value for old, and whether to write it.
type counterChange func(old int64) (value int64, write bool, err error)

// update applies change until no other client interferes. A change that always writes needs no fresh read, because the write fails if the
// read was stale.
func (c *Counter) update(ctx context.Context, fresh bool, change counterChange) (int64, bool, error) {
	if err := validatePath(c.path); err != nil {
		return 0, false, err
	}
	if err := c.writing.enter(ctx); err != nil {
		return 0, false, err
	}
	defer c.writing.leave()
	for losses := 1; ; losses++ {
		start := time.Now()
		s, old, stat, err := c.read(ctx, fresh)
		if err != nil {
			return 0, false, err
		}
		value, write, err := change(old)
		if err != nil || !write {
			return value, false, err
		}
		switch conflict, err := c.write(ctx, s, value, stat); {
		case err != nil:
			return 0, false, err
		case !conflict:
			return value, true, nil
		}
		if err := backOff(ctx, losses, time.Since(start)); err != nil {
			return 0, false, err
		}
	}
}

// read returns the value and the session that read it. The Stat is zero if the node does not exist.
func (c *Counter) read(ctx context.Context, fresh bool) (session *client.Client, value int64, stat client.Stat, err error) {
	var data []byte
	err = onAnySession(ctx, c.conn, func(s *client.Client) (err error) {
		if session = s; fresh {
			data, stat, err = getLatest(ctx, s, c.path)
		} else {
			data, stat, err = s.Get(ctx, c.path)
		}
		return err
	})
	if err == nil || errors.Is(err, client.ErrNoNode) {
		value, err = c.decode(data)
	}
	return session, value, stat, err
}

// write stores value if the node has not changed since it was read. It creates a missing node with the value 0 and reports a conflict,
// because that creation is safe to repeat.
func (c *Counter) write(ctx context.Context, s *client.Client, value int64, read client.Stat) (conflict bool, err error) {
	data, err := c.encode(value)
	if err != nil {
		return false, err
	}
	if read == (client.Stat{}) {
		zero, _ := c.encode(0)
		return true, ensureNode(ctx, s, c.path, zero, client.Persistent, c.settings)
	}
	_, err = s.CompareAndSet(ctx, c.path, data, read, client.SetOptions{})
	switch {
	case client.OutcomeOf(err) == client.OutcomeUnknown:
		return false, fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
	case errors.Is(err, client.ErrBadVersion), errors.Is(err, client.ErrNoNode):
		return true, nil
	}
	return false, err
}

func (c *Counter) encode(value int64) ([]byte, error) {
	switch {
	case c.settings.sharedCount && (value < math.MinInt32 || value > math.MaxInt32):
		return nil, fmt.Errorf("%d overflows the 32 bits of a shared count", value)
	case c.settings.sharedCount:
		return binary.BigEndian.AppendUint32(nil, uint32(value)), nil
	case c.settings.kazoo:
		return strconv.AppendInt(nil, value, 10), nil
	}
	return binary.BigEndian.AppendUint64(nil, uint64(value)), nil
}

func (c *Counter) decode(data []byte) (int64, error) {
	expected := "8 bytes"
	switch {
	case len(data) == 0:
		return 0, nil
	case c.settings.sharedCount:
		if expected = "4 bytes"; len(data) == 4 {
			return int64(int32(binary.BigEndian.Uint32(data))), nil
		}
	case c.settings.kazoo:
		expected = "a decimal integer"
		if value, err := strconv.ParseInt(string(data), 10, 64); err == nil {
			return value, nil
		}
	case len(data) == 8:
		return int64(binary.BigEndian.Uint64(data)), nil
	}
	return 0, fmt.Errorf("the node holds %.24q (%d bytes) instead of %s; all clients must agree on WithKazooLayout and WithSharedCount",
		data, len(data), expected)
}
