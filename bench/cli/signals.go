//go:build unix

package cli

import (
	"context"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// duplicateWindow is the time in which a repeated signal counts as the same one. timeout(1) signals the process and then its group.
const duplicateWindow = 250 * time.Millisecond

// interruptible returns a context that ends at Ctrl-C, SIGTERM or SIGHUP. Only a second Ctrl-C or SIGTERM ends the process: a closed
// terminal often sends SIGHUP twice, and a closed pipe merely makes writes fail. The nodes that remain on the server are reported
// either then or by stop.
func interruptible(c *cobra.Command) (ctx context.Context, stop context.CancelFunc) {
	left, atTerminal := leftoversOf(c), screen.Width(c.ErrOrStderr()) > 0
	ctx, cancel := context.WithCancel(owned.WithTrail(c.Context(), &left.trail))
	signals, harmless := make(chan os.Signal, 4), make(chan os.Signal, 1)
	signal.Notify(harmless, syscall.SIGPIPE)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) { // as it is under nohup
		signal.Notify(signals, syscall.SIGHUP)
		signal.Notify(harmless, syscall.SIGHUP)
	}
	go func() {
		var first os.Signal
		var firstAt time.Time
		for s := range signals {
			left.signaled.Store(true)
			switch {
			case s == syscall.SIGHUP:
				left.terminalClosed.Store(atTerminal)
			case s == first && time.Since(firstAt) < duplicateWindow:
			case first != nil:
				exit := func() { // by the signal's default action, so that a calling shell stops too
					signal.Stop(signals)
					_ = syscall.Kill(os.Getpid(), s.(syscall.Signal))
				}
				blocked := time.AfterFunc(time.Second, exit)
				_ = left.print(c, "\n")
				blocked.Stop()
				exit()
			default:
				first, firstAt = s, time.Now()
			}
			cancel()
		}
	}()
	return ctx, sync.OnceFunc(func() {
		cancel()
		left.finish(c)
		signal.Stop(harmless)
		signal.Stop(signals)
		close(signals)
	})
}
