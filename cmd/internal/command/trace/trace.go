package trace

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/msgpack"
	"github.com/troupekeeper/troupe/server/feature/trace"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

// maxEventBytes limits one event of a saved trace. The steps of a request on 254 members take less than 4 MiB.
const maxEventBytes = 16 << 20

// forwarded lists the flags that are parameters of the route.
var forwarded = []string{"path", "session", "user", "address", "errors", "slower", "actors"}

type options struct {
	*operate.Flags
	duration   time.Duration
	save, from string
}

// New returns the trace command.
func New() *cobra.Command {
	var o options
	c := &cobra.Command{
		Use: "trace", Short: "Print the live requests of all members", Args: cobra.NoArgs,
		Long: "Prints each new request when it is answered, and also after a second without a reply, until Ctrl-C. A request must meet all\n" +
			"filters, which run on the servers. Values never appear, and ACLs hide paths. Notices go to standard error.\n" +
			"See `troupe help tracing`.",
		Example: "  troupe trace --path /app\n  troupe trace --slower 50ms --actors\n  troupe trace --errors --for 1m --save errors.msgpack",
		RunE:    func(c *cobra.Command, _ []string) error { return o.run(c) },
	}
	o.Flags = operate.Add(c, false)
	f := c.Flags()
	f.String("path", "", "only requests that name `PATH` or a node below it")
	f.String("session", "", "only the session with this hexadecimal `ID`")
	f.String("user", "", "only clients that have logged in as `NAME` or SCHEME:NAME, or anonymous")
	f.String("address", "", "only clients at an `IP` address or in a CIDR block")
	f.Bool("errors", false, "only failed requests")
	f.Duration("slower", 0, "only requests that take at least this long, such as 50ms")
	f.Bool("actors", false, "also print each actor's time for the request, on every member")
	f.DurationVar(&o.duration, "for", 0, "stop after this time; 0 means at Ctrl-C")
	f.StringVar(&o.save, "save", "", "also write the trace to this new `FILE` as a msgpack stream; - prints only that")
	f.StringVar(&o.from, "from", "", "print the saved trace in this `FILE` instead; - reads standard input")
	return c
}

func (o *options) run(c *cobra.Command) error {
	query := url.Values{}
	for _, name := range forwarded {
		if flag := c.Flags().Lookup(name); flag.Changed {
			query.Set(name, flag.Value.String())
		}
	}
	filter, err := trace.ParseFilter(query)
	switch {
	case err != nil:
		return cmdline.UsageError{Err: err}
	case o.duration < 0:
		return cmdline.Usagef("--for must not be negative")
	case o.from != "" && o.duration > 0:
		return cmdline.Usagef("--for applies only to a live trace, not to --from")
	}
	ctx, cancel := operate.Context(c)
	defer cancel()
	context.AfterFunc(ctx, cancel)                       // a second signal ends the process, even if its output is blocked
	if o.save != "" && !signal.Ignored(syscall.SIGHUP) { // a terminal that closes must not cost the file
		var stop context.CancelFunc
		ctx, stop = signal.NotifyContext(ctx, syscall.SIGHUP)
		defer stop()
	}
	p := &printer{out: bufio.NewWriter(c.OutOrStdout()), notices: c.ErrOrStderr(), json: o.JSON, steps: query.Get("actors") == "true"}
	produce := func() error {
		if o.from != "" {
			return o.read(ctx, c, filter, p)
		}
		return o.follow(ctx, c, query, p)
	}
	switch {
	case o.save == "":
		return produce()
	case userfile.IsStdout(o.save):
		p.saveTo(c.OutOrStdout())
		p.out.Reset(io.Discard)
		return produce()
	}
	target := userfile.Target{Name: o.save, Mode: 0o600, Existing: userfile.Refuse, Remedy: "choose another name"}
	if userfile.IsStream(o.save) {
		return target.Write(ctx, func(w io.Writer) error {
			p.saveTo(w)
			return produce()
		})
	}
	// An interrupt is the normal end of a trace, and the events before a failure are worth keeping.
	var failure error
	err = target.Write(context.WithoutCancel(ctx), func(w io.Writer) error {
		p.saveTo(w)
		failure = produce()
		if p.requests == 0 {
			return failure
		}
		return p.file.Flush()
	})
	if err != nil {
		return err
	}
	return failure
}

// read prints the requests of a saved trace that match the filter, and its notices.
func (o *options) read(ctx context.Context, c *cobra.Command, filter trace.Filter, p *printer) error {
	var failure error
	err := userfile.Source{Name: o.from, Stdin: c.InOrStdin()}.Stream(ctx, func(in io.Reader) { failure = o.replay(in, filter, p) })
	return cmp.Or(ctx.Err(), err, failure)
}

// replay prints each event as it arrives.
func (o *options) replay(in io.Reader, filter trace.Filter, p *printer) error {
	events := msgpack.NewStream(in, maxEventBytes)
	events.Tag = "json"
	for p.flush() == nil { // the next event may wait for the writer of a pipe
		var e trace.Event
		offset := events.Offset()
		switch err := events.Decode(&e); {
		case errors.Is(err, io.EOF):
			return nil
		case errors.As(err, new(*fs.PathError)):
			return err
		case err != nil || e.Type == "":
			return fmt.Errorf("read %s: no valid event at byte %d: it is truncated, or not from troupe trace --save", o.from, offset)
		case !isRequest(&e) || filter.Matches(&e):
			p.print(&e)
		}
	}
	return p.err
}
