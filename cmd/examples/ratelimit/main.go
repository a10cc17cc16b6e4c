package main

import (
	"fmt"
	"os"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cmd"
	"github.com/troupekeeper/troupe/messages"
)

func main() { os.Exit(cmd.Main(os.Args[1:], stage)) }

var stage = custom.Spec{
	ID:     "tenants",
	Help:   "Limits the writes per second of each tenant.",
	Place:  custom.BeforeRequest,
	Policy: custom.PassOn, // a limit that has failed is no reason to refuse everybody
	// A recursive removal counts as one write, whichever nodes it deletes.
	Subtrees: true,
	Keys: []custom.Key{
		{Name: "writes", Kind: custom.KeyWhole, Default: "3", Min: 1, Max: 1e6, Help: "Maximum writes per second for each tenant."},
	},
	Filter: func(custom.Settings) custom.Filter { return custom.Filter{Ops: custom.WriteOps()} },
	New: func(env *custom.Env) (custom.Stage, error) {
		return &limit{env: env, most: env.Settings.Whole("writes"), used: map[string]int64{}, refused: env.Counter("over_limit")}, nil
	},
}

type limit struct {
	env     *custom.Env
	most    int64
	second  int64
	used    map[string]int64
	refused *engine.Counter
}

// Handle counts by the second, of the clock that it is given: a test moves that one.
func (l *limit) Handle(batch []custom.Item) []custom.Item {
	if now := l.env.Clock.MonoUs() / 1e6; now != l.second {
		l.second = now
		clear(l.used)
	}
	for i := range batch {
		for _, a := range batch[i].Accesses() { // each write of a multi counts, whatever its position
			tenant := messages.Namespace(a.Path)
			if !a.Write || tenant == "" {
				continue
			}
			if l.used[tenant]++; l.used[tenant] > l.most {
				l.refused.Inc()
				batch[i].Reject(messages.ErrThrottledOp, fmt.Sprintf("tenant %q may write %d times per second", tenant, l.most))
			}
		}
	}
	return batch
}
