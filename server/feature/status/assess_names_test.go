package status

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestWildcardInOwnLine(t *testing.T) {
	w := newWorld(t, three)
	for id := range w.answers {
		f := w.facts(id)
		f.Membership, f.ClientAddress = strings.ReplaceAll(f.Membership, fmt.Sprint("zk", id), "0.0.0.0"), "0.0.0.0:2181"
	}
	if r := w.assess(t); r.Verdict != OK || r.Members[0].ClientAddress != "zk1:2181" {
		t.Errorf("%s; the leader is at %s", r.Summary, r.Members[0].ClientAddress)
	}
	w.facts(2).Membership = strings.ReplaceAll(w.facts(2).Membership, "zk3", "old")
	if r := w.assess(t); r.Verdict != Degraded || !strings.Contains(r.Summary, "server.3=old:") {
		t.Errorf("with a wrong host: %s", r.Summary)
	}
}

// The cause must also survive in the report for a caller without a role, after a comparison with another server.
func TestOwnNameOnLoopbackIsTheCause(t *testing.T) {
	const cause = "server 2 resolves its own name zk2 to 127.0.1.1"
	w := newWorld(t, three)
	w.silent(1, 3)
	w.looks(2, 600).Loopback = cause
	r := w.assess(t)
	if !strings.Contains(r.Summary, cause) || r.Findings[0].Next == recoverCommand {
		t.Errorf("%+v", r.Findings)
	}
	var reduced Report
	text, _ := json.Marshal(r.Overview())
	if err := json.Unmarshal(text, &reduced); err != nil {
		t.Fatal(err)
	}
	reduced.Reconcile([]View{{Report: &Report{Asked: 3, Members: r.Members}}})
	if !strings.Contains(reduced.Summary, "which this command can reach; "+cause) {
		t.Error(reduced.Summary)
	}
}
