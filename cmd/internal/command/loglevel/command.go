package loglevel

import (
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/loglevel"
)

// New returns the log-level command.
func New() *cobra.Command {
	c := &cobra.Command{
		Use: "log-level LEVEL", Short: "Make the logs of running members more verbose for a while",
		ValidArgs: []string{"trace", "debug", "info", "warn", "error"}, Args: cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs),
		Long: "Sets the log level to trace, debug, info, warn or error, without a restart. A member returns to its log.level when the time is\n" +
			"over or when it restarts. It never logs less than that setting, so the level error ends the change early. Stages keep their level.\n" +
			"The command requires the admin role, and exits with 1 if a member was not changed.",
		Example: "  troupe log-level debug\n  troupe log-level debug --for 1h --member 2",
	}
	f := operate.Add(c, false)
	duration := c.Flags().Duration("for", 10*time.Minute, "how long the level lasts, at most 24h")
	member := c.Flags().Uint8("member", 0, "change only the server with this `ID`")
	c.RunE = func(c *cobra.Command, args []string) error {
		q := loglevel.Request{Level: args[0], For: *duration}
		if c.Flags().Changed("member") {
			q.Member = new(messages.ServerID(*member))
		}
		ctx, cancel := operate.Context(c)
		defer cancel()
		port, err := f.Port(ctx, c)
		if err != nil {
			return err
		}
		r, err := port.Call(ctx, loglevel.Raise, q)
		if err != nil {
			return err
		}
		if err := f.Print(c, &r, func(w io.Writer) { printResponse(w, r, args[0], *duration) }); err != nil {
			return err
		}
		if r.Failed() {
			return operate.ExitCode(1)
		}
		return nil
	}
	return c
}

func printResponse(w io.Writer, r loglevel.Response, level string, duration time.Duration) {
	for _, m := range r.Members {
		name := "server " + strconv.Itoa(int(m.Member))
		if m.Member == 0 {
			name = "the server"
		}
		switch {
		case m.Problem != "":
			fmt.Fprintf(w, "%s was not changed: %s\n", name, text.Printable(m.Problem))
		case m.Level == level:
			fmt.Fprintf(w, "%s logs at the level %s for %v\n", name, level, duration)
		default:
			fmt.Fprintf(w, "%s logs at its configured level, %s\n", name, text.Printable(m.Level))
		}
	}
}
