package operate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

const (
	// PollInterval is the usual time between requests for the ensemble's state.
	PollInterval = 500 * time.Millisecond
	// ReportInterval is the time between reports of the reason for a long wait.
	ReportInterval = 15 * time.Second
)

// FinalError wraps an error that Poller.Until must return immediately instead of retrying.
type FinalError struct{ Err error }

func (e FinalError) Error() string { return e.Err.Error() }

// Poller waits for a change in the ensemble.
type Poller struct {
	Timeout  time.Duration
	Interval time.Duration
	Now      func() time.Time
	Waits    io.Writer // receives the reasons for long waits
}

// Until calls attempt repeatedly, and stops when it succeeds or the timeout has elapsed. Only the last error is returned.
func (p Poller) Until(ctx context.Context, attempt func() error) error {
	for begun, reported := p.Now(), p.Now(); ; {
		err := attempt()
		if err == nil || errors.As(err, &FinalError{}) || p.Now().Sub(begun) > p.Timeout {
			return err
		}
		if now := p.Now(); now.Sub(reported) >= ReportInterval {
			fmt.Fprintln(p.Waits, "still waiting:", text.PrintableLines(err.Error()))
			reported = now
		}
		if err := sleep.For(ctx, p.Interval); err != nil {
			return err
		}
	}
}
