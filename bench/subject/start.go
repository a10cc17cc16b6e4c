//go:build unix

package subject

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/load"
)

// FirstRead waits until a get of the key succeeds and returns how long that took. Refused connections and sessions are normal while a
// server starts, so they are retried immediately.
func FirstRead(ctx context.Context, cfg load.Config, key uint32, limit time.Duration) (time.Duration, error) {
	const retry = 2 * time.Millisecond
	began := time.Now()
	ticker := time.NewTicker(retry)
	defer ticker.Stop()
	var why error // the last error, ignoring attempts that the time limit cut short
	for {
		err := readOnce(cfg, key, limit-time.Since(began))
		if err == nil {
			return time.Since(began), nil
		}
		over := time.Since(began) >= limit
		if why == nil || !over {
			why = err
		}
		if over {
			return 0, fmt.Errorf("no successful read within %v: %w", limit, why)
		}
		select {
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-ticker.C:
		}
	}
}

// readOnce makes one attempt on a new connection.
func readOnce(cfg load.Config, key uint32, limit time.Duration) error {
	// A server may accept connections long before it starts serving, and never reply on those early connections. Each attempt therefore
	// has its own timeout.
	const attempt = 2 * time.Second
	limit = max(time.Millisecond, min(limit, attempt))
	c := &client.Client{Access: cfg.Access}
	if err := c.Dial(cfg.Servers[0], limit); err != nil {
		return err
	}
	err := c.GetKey(cfg.Keys, key, limit)
	if err != nil {
		c.HangUp()
		return err
	}
	c.Close()
	return nil
}

// TimeStart starts a server. It returns the server's process and the time from starting the command to the first successful read of a
// key. The caller must stop the server.
func TimeStart(
	ctx context.Context, cfg load.Config, key uint32, limit time.Duration, argv []string, dir, logPath string,
) (*Process, time.Duration, error) {
	began := time.Now()
	p, err := StartProcess(argv, dir, logPath)
	if err != nil {
		return nil, 0, err
	}
	if err = p.await(ctx, func(ctx context.Context) error {
		_, err := FirstRead(ctx, cfg, key, limit)
		return err
	}); err != nil {
		return nil, 0, errors.Join(err, p.Stop())
	}
	return p, time.Since(began), nil
}
