//go:build unix

package baseline

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/workload"
	"github.com/troupekeeper/troupe/bench/keyspace"
)

func TestBareServerPassesTheStandardWorkloads(t *testing.T) {
	cfg := bareConfig(t, keyspace.Keyspace{Root: "/bench"})
	for name := range strings.FieldsSeq("registry-start registry-rollout reconnect large-state multi wide-list sessions-end cache-load") {
		w, err := workload.Load(name)
		if err == nil {
			w, err = w.Scaled(0.05)
		}
		if err != nil {
			t.Fatal(err)
		}
		if r, err := workload.Run(t.Context(), cfg, w); err != nil || len(r.Warnings) > 0 || r.Results[0].Answers == 0 {
			t.Errorf("%s: %v, %+v", name, err, r)
		}
	}
}

// Values and lists change while replies that share them are unsent, watches are set twice, and clients miss events while they reconnect.
func TestBareServerUnderConcurrentChanges(t *testing.T) {
	w, err := workload.Read(t.Context(), "-", strings.NewReader(`
tree: {big: {size: 200kB}, wide: {children: 50, name-length: 600, size: 0}}
clients: {all: {count: 4}}
phases:
  - name: mixed
    run:
      - clients: all
        repeat: 5
        window: 50
        steps:
          - {op: get, tree: big, watch: true, count: 20}
          - {op: set, tree: big}
          - {op: create, tree: wide, mode: ephemeral, count: 2}
          - {op: list, tree: wide, watch: true, count: 2}
          - {op: delete, tree: wide}
          - {op: list, tree: wide, watch: true}
          - {op: set-acl, tree: big}
          - {op: get-acl, tree: big}
          - reconnect
  - {name: close, run: [{clients: all, steps: [close]}]}
`))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := workload.Run(t.Context(), bareConfig(t, keyspace.Keyspace{Root: "/bench"}), w); err != nil {
		t.Error(err)
	}
}
