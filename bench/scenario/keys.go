//go:build unix

package scenario

import (
	"context"

	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/bench/load"
)

// Fill creates every key of the keyspace once. The keys must not exist yet.
func Fill() load.Scenario { return FillFrom(0) }

// FillFrom is like Fill, but creates only the keys numbered first and above.
func FillFrom(first uint32) load.Scenario {
	return load.Scenario{
		Name: "fill", Title: "create of every key in turn", Exclusive: true,
		Prepare: func(ctx context.Context, cfg load.Config) error {
			return withConn(cfg, "prepare", func(c *owned.Conn) error { return c.MakeDirs(ctx, cfg.Keys) })
		},
		Total: func(cfg load.Config) int64 { return int64(cfg.Keys.Count) - int64(first) },
		Load: func(p load.Part) load.Load {
			f := &fill{next: first + uint32(p.Loop), end: uint32(p.Keys)}
			f.Window = load.NewWindow(p.Window, func(s *load.Session) {
				if !f.Done() {
					s.Create(f.next)
					f.next += uint32(p.Loops)
				}
			})
			return f
		},
	}
}

// fill creates the keys of its part of the keyspace in order.
type fill struct {
	*load.Window
	next, end uint32
}

// Done reports whether a request was sent for every key.
func (f *fill) Done() bool { return f.next >= f.end }
