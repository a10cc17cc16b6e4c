package sleep

import (
	"context"
	"time"
)

// For returns nil after d, or the error of ctx as soon as ctx is done.
func For(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
