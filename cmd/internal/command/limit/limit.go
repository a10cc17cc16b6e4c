package limit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/limits"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// New returns the limit command.
func New() *cobra.Command {
	c := &cobra.Command{
		Use: "limit", Short: "Slow down or block clients, without a restart",
		Long: "Manages the limits that the ensemble stores. A limit delays the requests of the clients that it selects, on all members.\n" +
			"Their sessions stay alive, and admins are exempt. Changes require the operator role. See `troupe help client-limits`.",
		Example: "  troupe limit add --address 10.0.0.5 --rate 100 --for 1h\n  troupe limit list\n  troupe limit remove --address 10.0.0.5",
	}
	c.AddCommand(newAdd(), newList(), newRemove())
	return c
}

// once is a flag that must be neither empty nor repeated. Otherwise an unset shell variable would widen a limit, and a second value would
// silently replace the first.
type once string

// String implements pflag.Value.
func (o *once) String() string { return string(*o) }

// Type implements pflag.Value.
func (*once) Type() string { return "string" }

// Set implements pflag.Value.
func (o *once) Set(value string) error {
	if *o != "" {
		return errors.New("specify one value; each limit needs its own command")
	}
	*o = once(value)
	return nil
}

func addSelector(c *cobra.Command, s *limits.Setting) {
	c.Flags().Var((*once)(&s.Address), "address", "select the clients at an `IP` address or in a CIDR block")
	c.Flags().Var((*once)(&s.User), "user", "select the clients that have logged in as `NAME` or SCHEME:NAME")
	c.Flags().Var((*once)(&s.Path), "path", "select the requests for `PATH` and the nodes below it")
}

// selector describes the selected requests. It is empty if there is no selector.
func selector(s limits.Setting) string {
	var parts []string
	for _, field := range [][2]string{{"address", s.Address}, {"user", s.User}, {"path", s.Path}} {
		if field[1] != "" {
			parts = append(parts, field[0]+" "+text.Printable(field[1]))
		}
	}
	return strings.Join(parts, " and ")
}

func formatRate(s limits.Setting) string {
	if s.Block {
		return "blocked"
	}
	return strconv.FormatFloat(s.Rate, 'f', -1, 64) + "/s"
}

func newAdd() *cobra.Command {
	c := &cobra.Command{
		Use: "add", Short: "Add a limit, or replace the limit with the same selector", Args: cobra.NoArgs,
		Example: "  troupe limit add --address 10.0.0.0/24 --rate 100 --for 1h\n  troupe limit add --user batch --path /queue --block",
	}
	add := limits.Change{Action: "add"}
	addSelector(c, &add.Setting)
	c.Flags().Float64Var(&add.Rate, "rate", 0, "allow `N` requests per second on each member, for all selected clients together")
	c.Flags().BoolVar(&add.Block, "block", false, "hold the selected requests until the limit ends; sessions stay alive")
	c.Flags().BoolVar(&add.KeepAlive, "keep-alive", false,
		"keep waiting clients connected with ping replies that they have not requested; unsafe for Rust's clients")
	c.Flags().BoolVar(&add.Force, "force", false, "add a limit that seems to have no effect")
	duration := c.Flags().Duration("for", 0, "remove the limit after this time, such as 30m or 1h; by default it does not expire")
	f := operate.Add(c, true)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		switch add.ForMs = duration.Milliseconds(); {
		case selector(add.Setting) == "":
			return cmdline.Usagef("select clients with --address, --user or --path")
		case cmd.Flags().Changed("rate") == add.Block:
			return cmdline.Usagef("specify either --rate N or --block")
		case !add.Block && (add.Rate <= 0 || math.IsNaN(add.Rate) || math.IsInf(add.Rate, 0)):
			return cmdline.Usagef("invalid --rate: use a positive number of requests per second, or --block")
		case cmd.Flags().Changed("for") && add.ForMs <= 0:
			return cmdline.Usagef("invalid --for: use a positive duration, such as 30m or 1h")
		}
		done := "limited " + selector(add.Setting) + " to " + formatRate(add.Setting) + " on each member"
		until := "until `troupe limit remove`"
		if add.Block {
			done = "blocked " + selector(add.Setting)
		}
		if add.KeepAlive {
			done += ", with keep-alive"
		}
		if add.ForMs > 0 {
			until = "for " + duration.String()
		}
		return send(cmd, f, &add, done+", "+until)
	}
	return c
}

func newRemove() *cobra.Command {
	c := &cobra.Command{
		Use: "remove", Short: "Remove a limit, and release the requests that wait for it", Args: cobra.NoArgs,
		Example: "  troupe limit remove --address 10.0.0.0/24\n  troupe limit remove --all",
	}
	remove := limits.Change{Action: "remove"}
	addSelector(c, &remove.Setting)
	c.Flags().BoolVar(&remove.All, "all", false, "remove all limits")
	f := operate.Add(c, true)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		switch {
		case remove.All != (selector(remove.Setting) == ""):
			return cmdline.Usagef("specify either the limit's --address, --user and --path, or --all")
		case remove.All:
			return send(cmd, f, &remove, "removed all limits")
		}
		return send(cmd, f, &remove, "removed the limit for "+selector(remove.Setting))
	}
	return c
}

func newList() *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the limits that are in effect", Example: "  troupe limit list --json", Args: cobra.NoArgs}
	f := operate.Add(c, false)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		r, err := request(cmd, f, limits.List, adminport.None{})
		if err != nil {
			return err
		}
		var table bytes.Buffer
		w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
		if len(r.Limits) == 0 {
			fmt.Fprintln(w, "no limits")
		} else {
			fmt.Fprintln(w, "ADDRESS\tUSER\tPATH\tRATE\tLEFT\tDELAYED\tWAITING")
		}
		cell := func(s string) string { return cmp.Or(text.Printable(s), "-") }
		for _, l := range r.Limits {
			left := "-"
			if l.UntilMs != 0 {
				left = (time.Duration((l.LeftMs+999)/1000) * time.Second).String()
			}
			if l.PathHidden {
				l.Path = "[hidden by an ACL]"
			}
			rate := formatRate(l.Setting)
			if l.KeepAlive {
				rate += ",keep-alive"
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%d\t%d\n", cell(l.Address), cell(l.User), cell(l.Path), rate, left, l.Delayed, l.Waiting)
		}
		return errors.Join(w.Flush(), f.Print(cmd, r, func(w io.Writer) { fmt.Fprint(w, table.String()) }))
	}
	return c
}

func send(cmd *cobra.Command, f *operate.Flags, c *limits.Change, done string) error {
	r, err := request(cmd, f, limits.Apply, *c)
	if err != nil {
		return err
	}
	return f.Print(cmd, r, func(w io.Writer) { fmt.Fprintln(w, done) })
}

// request calls the route and prints the warnings in its response.
func request[Q any](cmd *cobra.Command, f *operate.Flags, e adminport.Endpoint[Q, limits.Report], q Q) (r limits.Report, err error) {
	ctx, stop := operate.Context(cmd)
	defer stop()
	o, err := f.HTTP(cmd)
	if err != nil {
		return r, err
	}
	r, err = operate.Call(ctx, o, "limits", e, q)
	for _, warning := range r.Warnings {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", text.Printable(warning))
	}
	return r, err
}
