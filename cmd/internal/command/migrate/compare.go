package migrate

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

const compareLong = `Compares the trees of two services, each Troupe or ZooKeeper 3.4 or later, and lists the differences. A and B are
connection strings, host:port[,host:port…][/chroot], or context names (see "troupe help command-line").

Each difference is printed as "path: field: value in A ≠ value in B". If a node exists on only one side, its descendants are not listed.
The services may be in use during the comparison: a node that differs is read again after one second, and a node that changes between all
reads is reported as "still changing". A node that you have no permission to read is reported as "unreadable".

Each service's internal nodes are allowed to differ: /zookeeper/config, /zookeeper/consumers and the quota usage counters. If a client
copied the tree node by node, the versions, zxids and timestamps differ; use --only data,acl to ignore them. Clients cannot see container
types or TTLs, so those are not compared.

The command sends only reads, over one connection per side, for at most --rate nodes per second; every 16 KiB of data counts as one more
node. The default rate takes 17 minutes per million nodes. Ctrl-C stops the comparison at any time; with --resume FILE, running the
same command again resumes it.

Flags for TLS, logins and credentials apply to both sides, or to one side with the prefix a- or b-: --a-auth-file, --b-tls-trust-store.
Environment variables work the same way: $TROUPE_AUTH, $TROUPE_A_AUTH.

Exit codes: 0 identical; 1 different; 2 usage error; 3 unfinished, or no differences but some nodes could not be compared; 130 Ctrl-C.`

const compareExample = `  troupe compare zk1:2181,zk2:2181 troupe1:2181
  troupe compare old new --only data,acl --ignore /app/locks --ignore '/services/*/heartbeat'
  troupe compare zk1:2181/app troupe1:2181/copy/app --resume app.resume
  troupe compare old new --json | jq -r 'select(.what == "data").path'`

// exitUnfinished is the exit code of a comparison that could not determine whether the sides are identical.
const exitUnfinished = operate.ExitCode(3)

// compareRun holds the state of one invocation of `troupe compare`.
type compareRun struct {
	cmd            *cobra.Command
	access         *bothSides
	comparison     *Comparison
	names          [2]string // the arguments A and B as given
	path           string
	only           []string
	ignore         []string
	rate           int
	limit          int64
	resume         string
	json           bool
	terminal       *screen.Progress
	nextCheckpoint time.Time // when to write the --resume file next
	outputErr      error     // the first error from writing the output
	stop           context.CancelFunc
	doneBefore     float64 // fraction completed by earlier invocations
}

// NewCompare returns the compare command.
func NewCompare() *cobra.Command {
	c := &compareRun{}
	c.cmd = &cobra.Command{
		Use:     "compare A B",
		Short:   "Compare the data of two Troupe or ZooKeeper services",
		Long:    compareLong,
		Example: compareExample,
		Args:    cobra.ExactArgs(2),
		RunE: func(_ *cobra.Command, args []string) error {
			c.names = [2]string(args)
			return c.run()
		},
	}
	set := c.cmd.Flags()
	set.StringVar(&c.path, "path", "/", "compare only the subtree at this `PATH`")
	set.StringSliceVar(&c.only, "only", nil, "compare only node existence and these `FIELDS`: "+
		strings.Join(WhatNames(), ", "))
	set.StringArrayVar(&c.ignore, "ignore", nil, "ignore the subtree at this `PATH` (* matches one path element), or ignore a field that "+
		"--only accepts; can be repeated")
	set.IntVar(&c.rate, "rate", DefaultRate, "maximum number of `NODES` per second; 0 means as fast as both sides reply")
	set.Int64Var(&c.limit, "limit", 1000, "stop after this `NUMBER` of differences; 0 means no limit")
	set.StringVar(&c.resume, "resume", "", "save progress in this `FILE`, and resume from it if it exists")
	set.BoolVar(&c.json, "json", false, "print one JSON document per line; the last one is the summary")
	c.access = addBothSides(c.cmd)
	return c.cmd
}

func (c *compareRun) run() error {
	o, err := c.options()
	if err != nil {
		return cmdline.Usagef("compare: %w", err)
	}
	if o.From, err = c.loadCheckpoint(); err != nil {
		return cmdline.Usagef("compare: %w", err)
	}
	if o.From != nil {
		c.doneBefore = o.From.Done
	}
	for i, side := range []*client.Options{&o.A, &o.B} {
		if *side, err = c.access.options(c.cmd, i, c.names[i]); err != nil {
			return err
		}
	}
	c.terminal = screen.ProgressFor(c.cmd.ErrOrStderr(), 0)
	ctx, stop := operate.Context(c.cmd)
	defer stop()
	ctx, c.stop = context.WithCancel(ctx)
	defer c.stop()
	if c.comparison, err = ConnectComparison(ctx, o); err != nil {
		return c.unfinished(c.access.maybeProfile(err))
	}
	defer c.comparison.Close()
	return c.walk(ctx)
}

func (c *compareRun) options() (o Options, err error) {
	o = Options{Path: c.path, What: Everything, Rate: c.rate, Limit: c.limit, Found: c.found, Progress: c.progress}
	o.Lost = func(side string, err error) { c.notify("%s: %v; retrying", side, err) }
	if len(c.only) > 0 {
		if o.What, err = ParseWhat(strings.Join(c.only, ",")); err != nil {
			return o, fmt.Errorf("--only: %w", err)
		}
	}
	for _, text := range c.ignore {
		if strings.HasPrefix(text, "/") {
			o.Ignore = append(o.Ignore, text)
			continue
		}
		what, err := ParseWhat(text)
		if err != nil {
			return o, fmt.Errorf("--ignore: %w; a path must start with /", err)
		}
		o.What &^= what
	}
	o.What |= Existence
	return o, o.Check()
}

// walk runs the comparison and prints the result.
func (c *compareRun) walk(ctx context.Context) error {
	if err := c.saveCheckpoint(); err != nil { // fail now rather than after an hour of work
		return cmdline.Usagef("compare: --resume: %w", err)
	}
	err := c.comparison.Run(ctx)
	c.terminal.Done()
	p := c.comparison.Progress()
	switch {
	case err == nil:
		err = c.removeCheckpoint()
		c.summary(&p, true)
		if err != nil {
			return c.unfinished(err)
		}
		return outcome(&p)
	case errors.Is(err, ErrNothing):
		return cmdline.Usagef("compare: %w", errors.Join(err, c.removeCheckpoint()))
	}
	saveErr := c.saveCheckpoint()
	if errors.Is(err, ErrLimit) {
		c.summary(&p, false)
		c.notify("stopped at the --limit of %s; use --limit 0 to find all%s", text.Plural(p.Differences, "difference"), c.resumeHint(saveErr))
		return outcome(&p)
	}
	if c.outputErr != nil { // the pipe was closed, or the disk is full
		return c.unfinished(fmt.Errorf("failed to write the output: %w", c.outputErr))
	}
	c.summary(&p, false)
	if ctx.Err() != nil {
		c.notify("interrupted after %s, about %.0f%%%s", text.Plural(p.Nodes, "node"), 100*p.Done, c.resumeHint(saveErr))
		return operate.Interrupted
	}
	return c.unfinished(fmt.Errorf("%w; stopped after %s%s", err, text.Plural(p.Nodes, "node"), c.resumeHint(saveErr)))
}

func outcome(p *Progress) error {
	switch {
	case p.Different > 0:
		return operate.ExitCode(1)
	case p.Changing+p.Unreadable > 0:
		return exitUnfinished
	}
	return nil
}

// unfinished prints err and returns the exit code for an unfinished comparison.
func (c *compareRun) unfinished(err error) error {
	if errors.Is(err, context.Canceled) {
		return operate.Interrupted
	}
	c.notify("%v", err)
	return exitUnfinished
}

// notify prints a human-readable message to standard error.
func (c *compareRun) notify(format string, args ...any) {
	c.terminal.Done()
	fmt.Fprintln(c.cmd.ErrOrStderr(), "troupe:", fmt.Sprintf(format, args...))
}
