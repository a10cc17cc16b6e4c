package rebalance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/probes"
	"github.com/troupekeeper/troupe/server/feature/rebalance"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const long = `Disconnects clients of the fullest members, which turn each away once, so that it tries another member. Its session gets up to
30 s more. Requests in progress fail with ConnectionLoss. A client that keeps returning to a full member is left alone for 10 minutes.

Use --skip-user where a disconnect does harm. Flink restarts its jobs (see troupe help flink). aiozk can stall for a session timeout, and
again at each later refused multi.

ClickHouse, local sessions and timeouts below 6 s are always skipped. All voters must be in sync. It exits with 1 if a client does
not reconnect, or a member ends up over 10% from the mean.`

const (
	// maxFutile is the number of clients that may return to full members in a row, or of steps without effect, before the command gives up.
	maxFutile = 30
	// A step waits up to 45 s for its clients.
	stepTimeout, surveyTimeout = time.Minute, 15 * time.Second
)

// result is the latest plan with the totals of all steps, and the output of --json.
type result struct{ rebalance.Plan }

var skipReasons = map[string]string{
	"ephemerals": "with ephemeral nodes (see --ephemerals)", "clickhouse": "of ClickHouse", "local_session": "with a local session",
	"short_timeout": "with a session timeout below 6 s", "returned": "that returned to a full member in the last 10 minutes",
	"user": "because of --only-user or --skip-user",
}

// New returns the rebalance command.
func New() *cobra.Command {
	c := &cobra.Command{
		Use: "rebalance", Short: "Spread the clients evenly over the members", Long: long, Args: cobra.NoArgs,
		Example: "  troupe rebalance --dry-run\n  troupe rebalance --rate 50",
	}
	f := operate.Add(c, true)
	dry := c.Flags().Bool("dry-run", false, "print the plan; change nothing")
	rate := c.Flags().Int("rate", 10, "disconnects per second, up to 1000")
	owners := c.Flags().Bool("ephemerals", false, "also move owners of ephemeral nodes; Curator's LeaderLatch then resigns")
	observers := c.Flags().Bool("observers", false, "include observers, if the clients list them")
	only := c.Flags().StringArray("only-user", nil, "move only this `user`: ann, sasl:ann or ip:10.0.0.5; repeatable")
	omit := c.Flags().StringArray("skip-user", nil, "never move this `user`; repeatable")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if *rate < 1 || *rate > 1000 {
			return cmdline.Usagef("invalid --rate %d: must be between 1 and 1000", *rate)
		}
		ctx, stop := operate.Context(c)
		defer stop()
		e := &operate.Ensemble{Flags: f, Command: c}
		query := rebalance.Selection{Ephemerals: *owners, Observers: *observers, Only: *only, Omit: *omit}
		var r result
		err := r.survey(ctx, e, query)
		if err != nil {
			return err
		}
		if len(r.Unmatched) > 0 { // a mistyped name would not protect its clients
			return fmt.Errorf("--skip-user %q matches no client: give one name per flag, as troupe top shows it", r.Unmatched[0])
		}
		if !*dry && !r.Even && r.Moves > 0 {
			question := fmt.Sprintf("The members have %s clients. Disconnect about %d of them briefly?", r.spread(), r.Moves)
			if err := f.Confirm(c, question); err != nil {
				return err
			}
			announce := context.AfterFunc(ctx, func() {
				stop()
				fmt.Fprintln(c.ErrOrStderr(), "interrupted: waiting for the disconnected clients; the leader does that too if you press Ctrl-C again")
			})
			defer announce()
			err = r.move(ctx, e, query, *rate)
			if err != nil && r.Moved+r.Returned+len(r.Missing) == 0 {
				return err
			}
		}
		if err == nil && !*dry && !r.Even {
			err = errors.New("the spread is still uneven: the clients of the full members were skipped, or do not connect to the emptier members")
		}
		return cmp.Or(f.Print(c, &r, func(w io.Writer) { r.print(w, *dry) }), err)
	}
	return c
}

// Suggest recommends the command on standard error if the spread is uneven. It prints nothing if the ensemble cannot be rebalanced.
func Suggest(ctx context.Context, e *operate.Ensemble) {
	var r result
	if r.survey(ctx, e, rebalance.Selection{}) == nil && !r.Even {
		text := "the clients are spread unevenly (" + r.spread() + "); to plan their moves, run troupe rebalance --dry-run"
		fmt.Fprintln(e.Command.ErrOrStderr(), operate.Suggest(e.Command, text))
	}
}

// survey updates the plan. It returns an error unless all members in the plan can take clients.
func (r *result) survey(ctx context.Context, e *operate.Ensemble, query rebalance.Selection) error {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	return e.Call(ctx, func(p *adminport.Port) error {
		plan, err := p.Call(ctx, rebalance.Survey, query)
		if err != nil {
			return err
		}
		r.Plan = *plan
		health, err := p.Call(ctx, probes.GetPlan, adminport.None{})
		if err != nil {
			return err
		}
		for _, l := range r.Members {
			i := slices.IndexFunc(health.Members, func(m probes.Planned) bool { return m.ID == l.Member && (!m.Ready || !m.InStep) })
			if i >= 0 {
				return fmt.Errorf("cannot rebalance with server %d: %s", l.Member, cmp.Or(health.Members[i].NotReady, health.Error, "it is lagging"))
			}
		}
		return nil
	})
}

// move requests steps until no move is left. Ctrl-C lets the current step finish.
func (r *result) move(interrupt context.Context, e *operate.Ensemble, query rebalance.Selection, rate int) error {
	ctx := context.WithoutCancel(interrupt)
	for futile, fewest := 0, r.Moves; r.Moves > 0 && futile < maxFutile; {
		if interrupt.Err() != nil {
			return operate.Interrupted
		}
		step, err := requestStep(ctx, e, rebalance.Request{Count: rate, Selection: query})
		if err != nil {
			return err
		}
		moved, returned := r.Moved+step.Moved, r.Returned+step.Returned
		err = r.survey(ctx, e, query)
		r.Moved, r.Returned, r.Missing = moved, returned, step.Missing
		if len(r.Missing) > 0 {
			return fmt.Errorf("stopped, because these sessions have not reconnected and may have expired: %s", strings.Join(r.Missing, ", "))
		}
		if err != nil {
			return err
		}
		futile += max(step.Returned, 1) // a client that has closed its session is in neither count
		if step.Moved > 0 || r.Moves < fewest {
			futile = 0
			fewest = min(fewest, r.Moves)
		}
		fmt.Fprintf(e.Command.ErrOrStderr(), "%d moved, about %d to go: %s\n", r.Moved, r.Moves, r.spread())
	}
	return nil
}

// requestStep makes the leader take one step.
func requestStep(ctx context.Context, e *operate.Ensemble, q rebalance.Request) (*rebalance.Plan, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	step, err := e.Send(ctx, rebalance.Move, q)
	if err != nil && !errors.As(err, new(*adminport.Error)) {
		return nil, fmt.Errorf("no response from %w; check troupe status, and then run the command again", err)
	}
	return step, err
}

// spread returns the numbers of clients, as in 97/53/0.
func (r *result) spread() string {
	var counts []string
	for _, m := range r.Members {
		counts = append(counts, fmt.Sprint(m.Clients))
	}
	return strings.Join(counts, "/")
}

func (r *result) print(w io.Writer, dry bool) {
	for _, m := range r.Members {
		fmt.Fprintf(w, "server %d has %s", m.Member, text.Plural(m.Clients, "client"))
		if dry && !r.Even {
			fmt.Fprintf(w, ", and would have %d", m.Planned)
		}
		fmt.Fprintln(w)
	}
	for _, reason := range slices.Sorted(maps.Keys(r.Skipped)) {
		fmt.Fprintf(w, "skipped %s %s\n", text.Plural(r.Skipped[reason], "client"), cmp.Or(skipReasons[reason], text.Printable(reason)))
	}
	switch {
	case r.Even && r.Moved+r.Returned+len(r.Missing) == 0:
		fmt.Fprintln(w, "the spread is even: no client needs to move")
	case dry:
		fmt.Fprintf(w, "would move %s\n", text.Plural(r.Moves, "client"))
	default:
		fmt.Fprintf(w, "moved %s; %d returned to a full member\n", text.Plural(r.Moved, "client"), r.Returned)
	}
}
