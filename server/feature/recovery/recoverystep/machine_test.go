package recoverystep

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
)

func TestRetries(t *testing.T) {
	passes, refused := Verdict{Chosen: Member{Self: true}}, errors.New("refused")
	fences := Verdict{Doubters: []Member{{ID: 2}}}
	for name, c := range map[string]struct {
		stored bool
		inputs []any // a Verdict, an error or nil
		want   []Step
	}{
		"between elections": {false, []any{passes, cluster.ErrNotLooking, nil, nil}, []Step{Execute, Pause, Execute, Done}},
		"a timeout":         {false, []any{passes, cluster.ErrNotLooking, context.DeadlineExceeded}, []Step{Execute, Pause, Failed}},
		"checks are consecutive": {
			true, []any{passes, Verdict{Obstacle: refused, Temporary: true}, passes, passes}, []Step{Delayed, Delayed, Delayed, Execute},
		},
		"only an outdated order is withdrawn": {
			true, []any{passes, passes, refused, passes, passes, cluster.ErrOrderOutdated},
			[]Step{Delayed, Execute, Delayed, Delayed, Execute, Failed},
		},
		"a fence precedes the order":     {false, []any{fences, nil, nil}, []Step{Fence, Forward, Done}},
		"a failed fence is not skipped":  {false, []any{fences, cluster.ErrNotLooking}, []Step{Fence, Failed}},
		"an obstacle withdraws an order": {true, []any{Verdict{Obstacle: refused}}, []Step{Failed}},
		"a port stays closed": {
			true, slices.Repeat([]any{Verdict{Obstacle: refused, Starting: true}}, startupChecks+1),
			append(slices.Repeat([]Step{Delayed}, startupChecks), Failed),
		},
	} {
		m := Machine{Request: Request{Stored: c.stored}}
		for i, input := range c.inputs {
			if v, ok := input.(Verdict); ok {
				m.Checked(v)
			} else {
				err, _ := input.(error)
				m.Completed(err)
			}
			if m.Step != c.want[i] || (m.Step == Failed && m.Err == nil) {
				t.Errorf("%s: input %d leads to step %s (%v), want %s", name, i, m.Step, m.Err, c.want[i])
			}
		}
	}
}
