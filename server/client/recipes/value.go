package recipes

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"

	"github.com/troupekeeper/troupe/server/client"
)

// WithDecoder sets the function with which a Value decodes its node. The function receives a pointer to a new zero value. It can also fill
// in defaults, and reject a value by returning an error. The default is json.Unmarshal.
func WithDecoder(decode func(data []byte, v any) error) Option {
	return newOption(optDecoder, func(s *settings) { s.decode = decode })
}

// A Value is the decoded data of one node, kept up to date across disconnects and sessions. Use it for configuration. Its methods are safe
// for concurrent use. All callers share the maps, slices and pointers in a value, and must not modify them.
//
// Servers do not report changes of ACLs, so a Value also checks its node once per session timeout, and at least every 30 seconds.
//
// If the client's server is cut off from the leader, changes go unnoticed for up to syncLimit ticks before the value becomes stale.
type Value[T any] struct {
	mirror mirror
	decode func(data []byte, v any) error

	// Only the mirror's reader changes these fields, with the mirror's mutex held.
	state    ValueState[T] // without the mirror's status
	data     []byte
	revision int // counts the changes of state
}

// ValueState is the state of a Value at one moment.
type ValueState[T any] struct {
	Value  T           // the last value that was decoded successfully; the zero value if the node does not exist
	Exists bool        // whether the node exists
	Stat   client.Stat // of the node's latest data, even if that could not be decoded
	Err    error       // why Value is not the node's latest data: it could not be read or decoded, or the Value is closed
	Stale  bool        // the node may have changed: the client is disconnected, on a read-only server, or fails to read it
}

// NewValue reads the node at path and watches it until Close is called or conn is closed. The context limits only the first read. A missing
// node is not an error. A node that cannot be read or decoded is an error, because there is no earlier value to fall back on.
func NewValue[T any](ctx context.Context, conn *client.Conn, path string, opts ...Option) (*Value[T], error) {
	v := &Value[T]{decode: newSettings(conn, "Value", path, opts).decode}
	if v.decode == nil {
		v.decode = json.Unmarshal
	}
	if err := v.mirror.start(ctx, conn, path, client.WatchOptions{}, v); err != nil {
		return nil, fmt.Errorf("watch value %s: %w", path, err)
	}
	return v, nil
}

// Get returns the last good value without contacting a server, or the zero value if the node does not exist.
func (v *Value[T]) Get() T { return v.State().Value }

// State returns the value together with its status.
func (v *Value[T]) State() ValueState[T] {
	state, _, _ := v.snapshot()
	return state
}

// Updates returns an iterator that yields the current state, and then each new one. A slow loop skips to the latest state, and delays no
// other caller. The iterator ends with an error when ctx ends or the Value is closed.
func (v *Value[T]) Updates(ctx context.Context) iter.Seq2[ValueState[T], error] {
	return func(yield func(ValueState[T], error) bool) {
		var last ValueState[T]
		lastRevision := -1
		err := v.mirror.ended(ctx)
		for err == nil {
			state, revision, changed := v.snapshot()
			if revision != lastRevision || state.Stale != last.Stale || (state.Err == nil) != (last.Err == nil) {
				if !yield(state, nil) {
					return
				}
				last, lastRevision = state, revision
			}
			err = v.mirror.wait(ctx, changed)
		}
		yield(ValueState[T]{}, fmt.Errorf("watch value %s: %w", v.mirror.path, err))
	}
}

// Close stops watching the node. Get continues to return the last value, which State reports as stale.
func (v *Value[T]) Close() { v.mirror.stop() }

func (v *Value[T]) snapshot() (state ValueState[T], revision int, changed <-chan struct{}) {
	m := &v.mirror
	m.mu.RLock()
	defer m.mu.RUnlock()
	state = v.state
	state.Stale = m.isStale()
	if m.err != nil {
		state.Err = m.err
	}
	return state, v.revision, m.changed
}

// poll implements mirrorSource.
func (v *Value[T]) poll(ctx context.Context, session *client.Client) []string {
	if _, differs := pollNode(ctx, session, v.mirror.path, v.State().Stat); differs {
		return []string{v.mirror.path}
	}
	return nil
}

// read implements mirrorSource.
func (v *Value[T]) read(ctx context.Context, session *client.Client, _ []string) (func(), error) {
	data, stat, err := session.Get(ctx, v.mirror.path)
	if err != nil && !errors.Is(err, client.ErrNoNode) {
		return nil, err
	}
	next := ValueState[T]{Exists: err == nil, Stat: stat}
	if next.Exists == v.state.Exists && sameRevision(stat, v.state.Stat) && bytes.Equal(data, v.data) {
		return func() {}, nil
	}
	if next.Exists {
		if err := v.decode(bytes.Clone(data), &next.Value); err != nil {
			next.Value, next.Err = v.state.Value, fmt.Errorf("decode version %d of %s: %w", stat.Version, v.mirror.path, err)
			if !v.mirror.isLoaded() {
				return nil, next.Err
			}
			v.mirror.conn.Logger().Warn("failed to decode a watched value; keeping the previous one", "error", next.Err)
		}
	}
	return func() {
		v.state, v.data = next, data
		v.revision++
	}, nil
}
