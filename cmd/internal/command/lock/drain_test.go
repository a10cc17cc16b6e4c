//go:build full

package lock

import (
	"context"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestDuplicateSignalDoesNotEndTheDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from, to := make(chan os.Signal), make(chan os.Signal, 3)
		go delayExit(t.Context(), from, to, func(ctx context.Context) { <-ctx.Done() })
		from <- syscall.SIGTERM
		for want, delay := range []time.Duration{time.Millisecond, time.Second} {
			<-time.After(delay) // on the fake clock
			from <- syscall.SIGTERM
			synctest.Wait()
			if len(to) != want {
				t.Errorf("after %v, %d signals were forwarded, want %d", delay, len(to), want)
			}
		}
	})
}
