package moving

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/cmd/troupe/shell/terminal"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/compare"
)

const compareLong = `Reads the trees of two services, of Troupe or of ZooKeeper from 3.4 on, and tells where they differ. A and B are
connection strings, host:port[,host:port…][/chroot], or names of contexts ("troupe help clients").

A line tells what differs of a node: "path: what: value in A ≠ value in B". Of a node that only one side has, those below it aren't
listed. Services may be in use meanwhile: a node that differs is looked at again after a second, and one that is changed between all
looks counts as "still changing". One that you may not read counts as "unreadable".

Each service's own nodes may differ: /zookeeper/config, and what quotas have counted. A copy that a client has made node by node has
versions, zxids and times of its own: --only data,acl compares the rest. Clients can't see containers and times to live.

Only reads are sent, over one connection a side, for at most --rate nodes a second; 16 KiB of data count as one more node. The default
keeps a ZooKeeper's server busy with a fifth of one core, and takes 17 minutes for a million nodes. Ctrl-C ends it at any time; with
--resume FILE the same command goes on from there.

Flags for TLS, logins and credentials hold for both sides, and with a- or b- in front for one: --a-auth-file, --b-tls-trust-store. So do
variables: $TROUPE_AUTH, $TROUPE_A_AUTH.

Exit code: 0 the same; 1 they differ; 2 used wrongly; 3 not finished, or no difference but nodes that couldn't be compared; 130 Ctrl-C.`

const compareExample = `  troupe compare zk1:2181,zk2:2181 troupe1:2181
  troupe compare old new --only data,acl --ignore /app/locks --ignore '/services/*/heartbeat'
  troupe compare zk1:2181/app troupe1:2181/copy/app --resume app.resume
  troupe compare old new --json | jq -r 'select(.what == "data").path'`

// exitUnfinished is the exit code of a comparison that could not determine whether the sides are identical.
const exitUnfinished = operate.ExitCode(3)

// compareRun holds the state of one invocation of `troupe compare`.
type comparing struct {
	cmd        *cobra.Command
	access     *bothSides
	comparison *compare.Comparison
	names      [2]string // the arguments A and B as given
	path       string
	only       []string
	ignore     []string
	rate       int
	limit      int64
	resume     string
	json       bool
	terminal   *terminal.Progress
	keepAt     time.Time // when to write the --resume file next
	broken     error     // the first error from writing the output
	stop       context.CancelFunc
	begun      float64 // fraction completed by earlier invocations
}

// NewCompare returns the compare command.
func NewCompare() *cobra.Command {
	c := &comparing{}
	c.cmd = &cobra.Command{
		Use:     "compare A B",
		Short:   "Tell where the data of two services differ, of Troupe or ZooKeeper",
		Long:    compareLong,
		Example: compareExample,
		Args:    cobra.ExactArgs(2),
		RunE: func(_ *cobra.Command, args []string) error {
			c.names = [2]string(args)
			return c.run()
		},
	}
	set := c.cmd.Flags()
	set.StringVar(&c.path, "path", "/", "compare only the node at this `PATH`, and all below it")
	set.StringSliceVar(&c.only, "only", nil, "compare only these `THINGS`, and whether a node is there: "+
		strings.Join(compare.WhatNames(), ", "))
	set.StringArrayVar(&c.ignore, "ignore", nil, "what may differ: a `PATH` with all below it, in which a name * stands for any; "+
		"or things as for --only; may be given several times")
	set.IntVar(&c.rate, "rate", compare.DefaultRate, "`NODES` a second at most; 0: as fast as both answer")
	set.Int64Var(&c.limit, "limit", 1000, "end after this `NUMBER` of differences; 0: find all")
	set.StringVar(&c.resume, "resume", "", "`FILE` that keeps how far this is; if it is there, go on from that point")
	set.BoolVar(&c.json, "json", false, "print JSON, a document a line; the last one is the summary")
	c.access = addBothSides(c.cmd)
	return c.cmd
}

func (c *comparing) run() error {
	o, err := c.options()
	if err != nil {
		return operate.UsageError{Err: fmt.Errorf("compare: %w", err)}
	}
	if o.From, err = c.earlier(); err != nil {
		return operate.UsageError{Err: fmt.Errorf("compare: %w", err)}
	}
	if o.From != nil {
		c.begun = o.From.Done
	}
	for i, side := range []*client.Options{&o.A, &o.B} {
		if *side, err = c.access.options(c.cmd, i, c.names[i]); err != nil {
			return err
		}
	}
	if isatty.IsTerminal(os.Stderr.Fd()) {
		c.terminal = terminal.NewProgress(c.cmd.ErrOrStderr())
	} else {
		c.terminal = terminal.NewProgress(nil)
	}
	ctx, stop := operate.Context(c.cmd)
	defer stop()
	ctx, c.stop = context.WithCancel(ctx)
	defer c.stop()
	if c.comparison, err = compare.Connect(ctx, o); err != nil {
		return c.unfinished(c.access.maybeProfile(err))
	}
	defer c.comparison.Close()
	return c.walk(ctx)
}

func (c *comparing) options() (o compare.Options, err error) {
	o = compare.Options{Path: c.path, What: compare.Everything, Rate: c.rate, Limit: c.limit, Found: c.found, Progress: c.progress}
	o.Lost = func(side string, err error) { c.say("%s: %v; trying again", side, err) }
	if len(c.only) > 0 {
		if o.What, err = compare.ParseWhat(strings.Join(c.only, ",")); err != nil {
			return o, fmt.Errorf("--only: %w", err)
		}
	}
	for _, text := range c.ignore {
		if strings.HasPrefix(text, "/") {
			o.Ignore = append(o.Ignore, text)
			continue
		}
		what, err := compare.ParseWhat(text)
		if err != nil {
			return o, fmt.Errorf("--ignore: %w; a path begins with /", err)
		}
		o.What &^= what
	}
	o.What |= compare.Existence
	return o, o.Check()
}

// walk runs the comparison and prints the result.
func (c *comparing) walk(ctx context.Context) error {
	if err := c.keep(); err != nil { // fail now rather than after an hour of work
		return operate.UsageError{Err: fmt.Errorf("compare: --resume: %w", err)}
	}
	err := c.comparison.Run(ctx)
	c.terminal.Done()
	p := c.comparison.Progress()
	switch {
	case err == nil:
		if c.resume != "" {
			err = os.Remove(c.resume)
		}
		c.summary(&p, true)
		if err != nil {
			return c.unfinished(err)
		}
		return outcome(&p)
	case errors.Is(err, compare.ErrNothing):
		return operate.UsageError{Err: fmt.Errorf("compare: %w", errors.Join(err, c.forget()))}
	}
	kept := c.keep()
	if errors.Is(err, compare.ErrLimit) {
		c.summary(&p, false)
		c.say("ended after %s, as --limit says; --limit 0 finds all%s", operate.Count(p.Differences, "difference"), c.goOn(kept))
		return outcome(&p)
	}
	if c.broken != nil { // the pipe was closed, or the disk is full
		return c.unfinished(fmt.Errorf("the output can't be written: %w", c.broken))
	}
	c.summary(&p, false)
	if ctx.Err() != nil {
		c.say("interrupted after %s, about %.0f %%%s", operate.Count(p.Nodes, "node"), 100*p.Done, c.goOn(kept))
		return operate.Interrupted
	}
	return c.unfinished(fmt.Errorf("%w; this was after %s%s", err, operate.Count(p.Nodes, "node"), c.goOn(kept)))
}

func outcome(p *compare.Progress) error {
	switch {
	case p.Different > 0:
		return operate.ExitCode(1)
	case p.Changing+p.Unreadable > 0:
		return exitUnfinished
	}
	return nil
}

// unfinished prints err and returns the exit code for an unfinished comparison.
func (c *comparing) unfinished(err error) error {
	if errors.Is(err, context.Canceled) {
		return operate.Interrupted
	}
	c.say("%v", err)
	return exitUnfinished
}

// notify prints a human-readable message to standard error.
func (c *comparing) say(format string, args ...any) {
	c.terminal.Done()
	fmt.Fprintln(c.cmd.ErrOrStderr(), "troupe:", messages.PrintableLines(fmt.Sprintf(format, args...)))
}
