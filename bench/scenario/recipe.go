//go:build unix

package scenario

import (
	"context"
	"errors"
	"time"

	"github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
)

// This file has the code that the recipes share: creating an empty parent node, and abandoning sessions whose watch event does not
// arrive.

// recipe returns a scenario whose workload runs below a dedicated, initially empty znode.
func recipe(name, title string, start func(load.Part, string) load.Load) load.Scenario {
	parent := func(k keyspace.Keyspace) string { return k.Root + "/" + name }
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
		Prepare: func(_ context.Context, cfg load.Config) error {
			one := cfg
			one.Keys.Count = 1
			if err := MakeDirs(one); err != nil {
				return err
			}
			err := withClient(cfg, func(c *client.Client) error {
				if err := c.RemoveTree(parent(cfg.Keys), cfg.ReplyTimeout); err != nil {
					return err
				}
				return c.Mkdir(parent(cfg.Keys), cfg.ReplyTimeout)
			})
			if err != nil {
				return err
			}
			return settle(cfg)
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
