package client

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Usage is the size of a subtree.
type Usage = messages.Usage

// UsageOptions selects the subtrees that Usage lists.
type UsageOptions struct {
	Depth    int // maximum depth of a listed subtree's root below the node; 0 means unlimited
	Most     int // maximum length of each list; 0 means DefaultUsage; capped at MostUsage
	Progress func(seen int)
}

// The default and the maximum length of each list in a UsageReport.
const (
	DefaultUsage = 20
	MostUsage    = 1000
)

// UsageReport shows how a subtree's nodes and bytes are distributed.
type UsageReport = messages.UsageReport

// Usage measures a subtree on the server, which works in small steps and serves other clients in between. Nodes that the user may not
// read are not counted. If ctx is done early, Usage returns a partial report together with the error, unless the server does not
// respond.
//
// Usage is an operator call.
func (c *Client) Usage(ctx context.Context, path string, o UsageOptions) (*UsageReport, error) {
	limit := min(cmp.Or(o.Most, DefaultUsage), MostUsage)
	var report *UsageReport
	q := jute.WalkRequest{Usage: true, Depth: int32(o.Depth), Most: int32(limit)}
	err := c.steps(ctx, path, &q, func(_ bool, r *jute.WalkReply) error {
		if o.Progress != nil {
			o.Progress(int(r.Seen))
		}
		report = r.Usage
		return nil
	})
	if errors.Is(err, errPlain) {
		counter := messages.NewUsageCounter(o.Depth, limit)
		w := plainWalk{c: c, o: WalkOptions{Progress: o.Progress, Denied: func(string) { counter.Deny() }}, f: func(n *Walked) error {
			counter.Add([]byte(strings.TrimSuffix(n.Path, messages.RootPath)), &n.Stat)
			return nil
		}}
		err = w.run(ctx, path)
		return counter.Report(), err
	}
	if err == nil && report == nil { // the node was deleted in the meantime
		err = &Error{Op: messages.OpWalk, Path: path, Err: messages.ErrNoNode}
	}
	if report == nil {
		return nil, err
	}
	report.Total.Path = c.clientPath(report.Total.Path)
	for _, list := range [][]Usage{report.Largest, report.Widest} {
		for i := range list {
			list[i].Path = c.clientPath(list[i].Path)
		}
	}
	return report, err
}
