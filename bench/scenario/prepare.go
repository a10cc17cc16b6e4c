//go:build unix

package scenario

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
)

const (
	// prepareSessions and prepareWindow are how the unmeasured steps load a
	// server: fast, but no faster than any server's default limits allow.
	prepareSessions = 4
	prepareWindow   = 64
)

// Prepare makes every key exist with a value of the configured size. What is
// there already is overwritten.
func Prepare(ctx context.Context, cfg load.Config) error {
	if err := MakeDirs(cfg); err != nil {
		return err
	}
	for _, scenario := range []load.Scenario{createMissing(), setAll()} {
		if err := runUnmeasured(ctx, cfg, scenario); err != nil {
			return fmt.Errorf("prepare %d keys below %s: %w", cfg.Keys.Count, cfg.Keys.Root, err)
		}
	}
	return settle(cfg)
}

// settle waits until every server of an ensemble has applied what was written,
// since a follower may lag behind the one that acknowledged it.
func settle(cfg load.Config) error {
	if len(cfg.Servers) < 2 {
		return nil
	}
	for _, server := range cfg.Servers {
		c := &client.Client{Access: cfg.Access}
		err := c.Dial(server, cfg.ReplyTimeout)
		if err != nil {
			return err
		}
		err = c.Sync(cfg.Keys.Root, cfg.ReplyTimeout)
		c.Close()
		if err != nil {
			return fmt.Errorf("%s: %w", server, err)
		}
	}
	return nil
}

// MakeDirs creates the directories of the keyspace, but no key.
func MakeDirs(cfg load.Config) error {
	return withClient(cfg, func(c *client.Client) error {
		for i, r := range cfg.Keys.Root {
			if i > 0 && r == '/' {
				if err := c.Mkdir(cfg.Keys.Root[:i], cfg.ReplyTimeout); err != nil {
					return err
				}
			}
		}
		for _, dir := range []string{cfg.Keys.Root, cfg.Keys.NumberedDir()} {
			if err := c.Mkdir(dir, cfg.ReplyTimeout); err != nil {
				return err
			}
		}
		for d := range cfg.Keys.Dirs() {
			if err := c.Mkdir(cfg.Keys.Dir(d), cfg.ReplyTimeout); err != nil {
				return err
			}
		}
		return nil
	})
}

// RemoveKeys deletes every key of the keyspace but leaves its directories.
func RemoveKeys(ctx context.Context, cfg load.Config) error {
	if err := runUnmeasured(ctx, cfg, deleteAll()); err != nil {
		return fmt.Errorf("delete %d keys below %s: %w", cfg.Keys.Count, cfg.Keys.Root, err)
	}
	return nil
}

// Clean deletes the keys and the directories of the keyspace.
func Clean(ctx context.Context, cfg load.Config) error {
	if err := RemoveKeys(ctx, cfg); err != nil {
		return err
	}
	return withClient(cfg, func(c *client.Client) error {
		for d := range cfg.Keys.Dirs() {
			if err := c.Rmdir(cfg.Keys.Dir(d), cfg.ReplyTimeout); err != nil {
				return err
			}
		}
		for _, name := range []string{"numbered", Lock().Name, Queue().Name, Barrier().Name} {
			if err := c.RemoveTree(cfg.Keys.Root+"/"+name, cfg.ReplyTimeout); err != nil {
				return err
			}
		}
		for root := cfg.Keys.Root; root != ""; root = root[:strings.LastIndexByte(root, '/')] {
			if err := c.Rmdir(root, cfg.ReplyTimeout); err != nil {
				return err
			}
		}
		return nil
	})
}

// withClient lends a connection to the first server that opens a session.
func withClient(cfg load.Config, use func(*client.Client) error) error {
	if err := cfg.Validate(); err != nil {
		return err
	}
	var failed error
	for _, server := range cfg.Servers {
		c := &client.Client{Diagnose: true, Access: cfg.Access}
		if err := c.Dial(server, cfg.ReplyTimeout); err != nil {
			failed = errors.Join(failed, err)
			continue
		}
		defer c.Close()
		return use(c)
	}
	return failed
}

// runUnmeasured runs a scenario to its end and only wants it to succeed.
func runUnmeasured(ctx context.Context, cfg load.Config, scenario load.Scenario) error {
	cfg.Sessions, cfg.Window, cfg.Threads = min(prepareSessions, cfg.Sessions), prepareWindow, 1
	cfg.Warmup, cfg.Duration, cfg.ServerPIDs = 0, 0, nil
	cfg.Requests, cfg.Rate, cfg.Distribution = 0, 0, keyspace.Distribution{}
	cfg.StartAt = time.Time{}
	_, err := load.RunClean(ctx, cfg, scenario)
	return err
}
