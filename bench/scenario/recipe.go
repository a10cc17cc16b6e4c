//go:build unix

package scenario

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
)

// This file has the code that the recipes share: creating an empty parent node, and abandoning sessions whose watch event does not
// arrive.

// recipe returns a scenario whose workload runs below a dedicated, initially empty znode.
func recipe(name, title string, start func(load.Part, string) load.Load) load.Scenario {
	var taken sync.Map // the roots below which the recipe's name belongs to someone else
	parent := func(k keyspace.Keyspace) string {
		if _, ok := taken.Load(k.Root); ok {
			return k.Root + "/troupe-bench-" + name
		}
		return k.Root + "/" + name
	}
	return load.Scenario{
		Name: name, Title: title, Exclusive: true,
		Check: func(c load.Config) error {
			switch {
			case c.Sessions < 2:
				return errors.New("a recipe requires at least 2 sessions")
			case c.Threads != 1:
				return errors.New("a recipe requires exactly 1 thread, because its checks need the state of all clients")
			case c.Duration == 0 && c.Requests == 0:
				return errors.New("a recipe requires a duration or a number of requests")
			}
			return nil
		},
		Prepare: func(ctx context.Context, cfg load.Config) error {
			return prepare(ctx, cfg, func(c *owned.Conn) error {
				if err := c.MakeRoot(ctx, cfg.Keys.Root); err != nil {
					return err
				}
				err := c.MakeEmpty(ctx, parent(cfg.Keys))
				if errors.Is(err, owned.ErrForeign) {
					taken.Store(cfg.Keys.Root, true)
					err = c.MakeEmpty(ctx, parent(cfg.Keys))
				}
				return err
			})
		},
		Load: func(p load.Part) load.Load { return start(p, parent(p.Keyspace)) },
	}
}

// stalled abandons the sessions that are waiting for a watch event if the recipe has made no progress for longer than the reply
// timeout.
func stalled(now, moved time.Duration, sessions []*load.Session) {
	if len(sessions) == 0 || now-moved <= sessions[0].ReplyTimeout() {
		return
	}
	for _, s := range sessions {
		if s.Outstanding() == 0 {
			s.GiveUp()
		}
	}
}
