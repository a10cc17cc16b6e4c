package operate

import (
	"context"
	"io"
	"time"

	"github.com/troupekeeper/troupe/server/tool/screen"
)

// Await shows the elapsed seconds in a format until call returns. It obeys an interrupt even if a network file system hangs.
func Await[T any](ctx context.Context, progress io.Writer, format string, call func() (T, error)) (none T, err error) {
	var result T
	done := make(chan error, 1)
	go func() {
		var err error
		result, err = call()
		done <- err
	}()
	p := screen.ProgressFor(progress, 10*time.Second)
	defer p.Done()
	for seconds := 1; ; seconds++ {
		select {
		case err := <-done:
			return result, err
		case <-ctx.Done():
			return none, Interrupted
		case <-time.After(time.Second):
			p.Show(format, seconds)
		}
	}
}
