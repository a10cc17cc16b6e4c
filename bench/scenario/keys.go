//go:build unix

package scenario

import (
	"context"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// FillFrom is like Fill, but creates only the keys numbered first and above.
func FillFrom(first uint32) load.Scenario {
	s := Fill()
	s.Total = func(cfg load.Config) int64 { return int64(cfg.Keys.Count) - int64(first) }
	s.Load = func(p load.Part) load.Load {
		e := newEach(p, wire.CodeOK, (*load.Session).Create)
		e.next += first
		return e
	}
	return s
}

// The each type is a load that sends one request per key in its part of the keyspace, in key order.
type each struct {
	*load.Window
	next, step, end uint32
	expected        int32
}

// newEach returns a load that calls send once for each key. A reply whose error code equals the expected argument does not count as an
// error.
func newEach(p load.Part, expected int32, send func(*load.Session, uint32)) *each {
	e := &each{next: uint32(p.Loop), step: uint32(p.Loops), end: uint32(p.Keys), expected: expected}
	e.Window = load.NewWindow(p.Window, func(s *load.Session) {
		if e.next < e.end {
			send(s, e.next)
			e.next += e.step
		}
	})
	return e
}

// Done reports whether a request was sent for every key.
func (e *each) Done() bool { return e.next >= e.end }

// Expected reports whether code is the error code passed to newEach.
func (e *each) Expected(_ wire.Op, code int32) bool { return code == e.expected && code != wire.CodeOK }

// Fill creates every key of the keyspace once. The keys must not exist yet.
func Fill() load.Scenario {
	dirs := func(_ context.Context, cfg load.Config) error { return MakeDirs(cfg) }
	total := func(cfg load.Config) int64 { return int64(cfg.Keys.Count) }
	return load.Scenario{
		Name: "fill", Title: "create of every key in turn", Prepare: dirs, Total: total, Exclusive: true,
		Load: func(p load.Part) load.Load { return newEach(p, wire.CodeOK, (*load.Session).Create) },
	}
}

// createMissing creates the keys that do not exist yet.
func createMissing() load.Scenario {
	return load.Scenario{Name: "prepare", Load: func(p load.Part) load.Load {
		return newEach(p, wire.CodeNodeExists, (*load.Session).Create)
	}}
}

// setAll sets every key to a value of the configured size.
func setAll() load.Scenario {
	return load.Scenario{Name: "prepare", Load: func(p load.Part) load.Load {
		return newEach(p, wire.CodeOK, (*load.Session).Set)
	}}
}

// deleteAll deletes the keys that exist.
func deleteAll() load.Scenario {
	return load.Scenario{Name: "clean", Load: func(p load.Part) load.Load {
		return newEach(p, wire.CodeNoNode, (*load.Session).Delete)
	}}
}
