package main

import (
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

// frozen rejects all writes at and below a path.
var frozen = custom.Spec{
	ID: "frozen", Place: custom.BeforePrep, Policy: custom.Refuse,
	Keys:   []custom.Key{{Name: "path", Kind: custom.KeyPath, Default: "/frozen", Help: "Root of the read-only subtree."}},
	Filter: func(s custom.Settings) custom.Filter { return custom.Filter{Paths: []string{s.Text("path")}} },
	New: func(env *custom.Env) (custom.Stage, error) {
		path := env.Settings.Text("path")
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				for _, a := range batch[i].Accesses() {
					if a.Write && a.Touches(path) {
						batch[i].Reject(messages.ErrNoAuth, path+" is read-only")
					}
				}
			}
			return batch
		}), nil
	},
}
