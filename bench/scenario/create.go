//go:build unix

package scenario

import (
	"context"
	"fmt"

	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Nodes that come and go, of every kind.

// CreateDeleteOf creates keys of a kind, and deletes each when its creation was answered. The number that a sequential one
// got must be higher than the session's last one below the same parent.
func CreateDeleteOf(kind wire.CreateKind) load.Scenario {
	return load.Scenario{
		Name: "create", Title: "create of new keys, each deleted after it", Exclusive: true,
		Definition: fmt.Sprintf("create flags %d", kind),
		MaxWindow:  func(c load.Config) int { return c.Keys.Count / (2 * c.Sessions) },
		Check: func(c load.Config) error {
			if c.Keys.Count < 2*c.Sessions*c.Window {
				return fmt.Errorf("invalid number of keys %d: must be at least 2 x sessions x window (%d)", c.Keys.Count, 2*c.Sessions*c.Window)
			}
			return nil
		},
		Prepare: func(ctx context.Context, cfg load.Config) error {
			return withConn(cfg, "prepare", func(c *owned.Conn) error {
				if err := c.MakeDirs(ctx, cfg.Keys); err != nil {
					return err
				}
				return c.RemoveKeys(ctx, cfg.Keys)
			})
		},
		Load: func(p load.Part) load.Load {
			c := &createDelete{kind: kind}
			c.Window = load.NewWindow(p.Window, c.send)
			for key := p.Loop; key < p.Keys; key += p.Loops {
				c.free = append(c.free, uint32(key))
			}
			return c
		},
	}
}

// createDelete deletes what was created before it creates more. A key is not
// used again until its deletion was answered, however slow the server of its
// session is.
type createDelete struct {
	*load.Window
	kind wire.CreateKind
	free []uint32 // a ring; the keys from head on are free, all but the used ones
	head int
	used int
	made []made
}

// made is a node that exists; number is that of a sequential one.
type made struct {
	key    uint32
	number int32
}

// send deletes a node, or creates one if there is none to delete.
func (c *createDelete) send(s *load.Session) {
	if n := len(c.made); n > 0 {
		m := c.made[n-1]
		c.made = c.made[:n-1]
		if c.kind.Numbered() {
			s.DeleteNumbered(m.key, m.number)
		} else {
			s.Delete(m.key)
		}
		return
	}
	if c.used == len(c.free) {
		return // sessions that broke have kept their keys
	}
	s.CreateAs(c.free[c.head], c.kind)
	c.head = (c.head + 1) % len(c.free)
	c.used++
}

// Answered keeps account of the keys and goes on.
func (c *createDelete) Answered(s *load.Session, op wire.Op, key uint32, code int32) {
	if op != wire.OpDelete && code == wire.CodeOK {
		c.made = append(c.made, made{key: key, number: s.Number()})
	} else {
		c.free[(c.head+len(c.free)-c.used)%len(c.free)] = key
		c.used--
	}
	c.Window.Answered(s, op, key, code)
}
