//go:build unix

package scenario

import (
	"context"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/bench/load"
)

// Prepare makes every key exist with a value of the configured size. It reuses the keys of earlier runs, and fails if a node that no
// benchmark has created is in the place of a key.
func Prepare(ctx context.Context, cfg load.Config) error {
	return prepare(ctx, cfg, func(c *owned.Conn) error {
		if err := c.MakeDirs(ctx, cfg.Keys); err != nil {
			return err
		}
		if err := c.MakeKeys(ctx, cfg.Keys); err != nil {
			return fmt.Errorf("prepare %d keys below %s: %w", cfg.Keys.Count, cfg.Keys.Root, err)
		}
		return nil
	})
}

// prepare runs write and waits until every server has applied its changes, because a follower may lag.
func prepare(ctx context.Context, cfg load.Config, write func(*owned.Conn) error) error {
	if err := withConn(cfg, "prepare", write); err != nil || len(cfg.Servers) < 2 {
		return err
	}
	for _, server := range cfg.Servers {
		cfg.Servers = []string{server}
		if err := withConn(cfg, "prepare", func(c *owned.Conn) error { return c.Sync(ctx, cfg.Keys.Root) }); err != nil {
			return fmt.Errorf("%s: %w", server, err)
		}
	}
	return nil
}

// MakeDirs creates the directories of the keyspace, but no key.
func MakeDirs(cfg load.Config) error {
	return withConn(cfg, "prepare", func(c *owned.Conn) error { return c.MakeDirs(context.Background(), cfg.Keys) })
}

// RemoveKeys deletes every key of the keyspace but leaves its directories. A node that no benchmark has created remains, which is an error.
func RemoveKeys(ctx context.Context, cfg load.Config) error {
	return withConn(cfg, "clean", func(c *owned.Conn) error { return c.RemoveKeys(ctx, cfg.Keys) })
}

// withConn lends a connection that reports its progress as the named step.
func withConn(cfg load.Config, step string, use func(*owned.Conn) error) error {
	if err := cfg.Validate(); err != nil {
		return err
	}
	c := &owned.Conn{Servers: cfg.Servers, Access: cfg.Access, Timeout: cfg.ReplyTimeout}
	defer c.Close()
	const interval = 250 * time.Millisecond
	p, began := load.Progress{Scenario: step, Phase: cfg.Keys.Root}, time.Now()
	c.Progress = func(replies int) {
		p.Answers += int64(replies)
		if elapsed := time.Since(began); cfg.Progress != nil && elapsed-p.Elapsed >= interval {
			p.Elapsed, p.PerSecond = elapsed, float64(p.Answers)/elapsed.Seconds()
			cfg.Progress(p)
		}
	}
	return use(c)
}
