package trace

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/trace"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

const (
	// silenceTimeout gives up a server that sends nothing. It sends an event every second, but a member that hangs delays one by two more.
	silenceTimeout    = 6 * time.Second
	reconnectInterval = 500 * time.Millisecond
)

var errSilent = fmt.Errorf("no response within %v", silenceTimeout)

// live is a trace that continues through another member if its server fails.
type live struct {
	printer *printer
	query   url.Values
	length  time.Duration // 0 if it is unlimited
	began   time.Time     // zero until the first server has responded
	broken  bool          // the interruption has been reported
}

// follow prints the live events until the duration is over or ctx is canceled.
func (o *options) follow(ctx context.Context, c *cobra.Command, query url.Values, p *printer) error {
	ensemble := operate.Ensemble{Flags: o.Flags, Command: c}
	l := &live{printer: p, query: query, length: o.duration}
	for {
		err := ensemble.Call(ctx, func(port *adminport.Port) error { return l.stream(ctx, port) })
		denied := errors.Is(err, messages.ErrAuthFailed) || adminport.Denied(err)
		switch {
		case p.err != nil:
			return p.err
		case err == nil || ctx.Err() != nil:
			return p.flush()
		case l.began.IsZero() || denied:
			return err
		case l.length > 0 && time.Since(l.began) >= l.length:
			return fmt.Errorf("the end of the trace is missing: %w", err)
		case !l.broken:
			l.broken = true
			text := fmt.Sprintf("the trace is interrupted until one of the named servers responds: %v", err)
			p.print(&trace.Event{Type: trace.Missing, Time: time.Now().UnixMilli(), Text: text})
		}
		_ = sleep.For(ctx, reconnectInterval)
	}
}

// stream prints the events of one server. It returns nil at the end of the duration.
func (l *live) stream(ctx context.Context, port *adminport.Port) error {
	if l.length > 0 {
		left := l.length
		if !l.began.IsZero() {
			left -= time.Since(l.began)
		}
		l.query.Set("for", max(left, time.Millisecond).String())
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watchdog := time.AfterFunc(silenceTimeout, func() { cancel(errSilent) })
	defer watchdog.Stop()
	response, err := port.Do(ctx, http.MethodGet, "/trace", l.query, nil)
	if err != nil {
		if errors.Is(context.Cause(ctx), errSilent) {
			return fmt.Errorf("%s: %w", port, errSilent)
		}
		return err
	}
	defer func() { _ = response.Body.Close() }()
	for lines := bufio.NewReaderSize(response.Body, 64<<10); ; {
		var e trace.Event
		watchdog.Reset(silenceTimeout)
		line, err := lines.ReadBytes('\n')
		watchdog.Stop() // a full pipe on standard output is no fault of the server
		if err == nil {
			err = json.Unmarshal(line, &e)
		}
		if err != nil {
			if cause := context.Cause(ctx); cause != nil {
				err = cause
			}
			return errors.Join(fmt.Errorf("%s: %w", port, err), l.printer.flush())
		}
		l.announce(port)
		if e.Type == trace.End {
			return nil
		}
		l.printer.print(&e)
		if lines.Buffered() == 0 && l.printer.flush() != nil {
			return l.printer.err
		}
	}
}

// announce reports that the trace has started or continues.
func (l *live) announce(port *adminport.Port) {
	if l.began.IsZero() {
		l.began = time.Now()
		fmt.Fprintf(l.printer.notices, "tracing through %s; Ctrl-C stops. For requests that are already waiting, see troupe who\n", port)
	} else if l.broken {
		l.broken = false
		l.printer.print(&trace.Event{Type: trace.Resumed, Time: time.Now().UnixMilli(), Text: "the trace continues through " + port.String()})
	}
}
