//go:build full

package status

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/feature/status"
)

func TestHostsAreNamedBesideIDs(t *testing.T) {
	r := &status.Report{Verdict: status.OK, Members: []status.Member{
		{ID: 1, Addresses: []string{"zk1:2888:3888"}, ClientAddress: "zk1:2281"},
		{ID: 2, Addresses: []string{"zk2:2888:3888"}, ClientAddress: "10.0.0.2:2281"},
		{ID: 3, Addresses: []string{"0.0.0.0:2888:3888"}, ClientAddress: "zk3:2281"},
		{ID: 4, Addresses: []string{"[fd00::4]:2888:3888"}},
		{ID: 5, ClientAddress: "shared:2181"},
		{ID: 6, ClientAddress: "shared:2182"},
	}}
	for sentence, want := range map[string]string{
		"server 1 is the leader":           "server 1 (zk1) is the leader",
		"server 1 (zk1:2281) is away":      "server 1 (zk1:2281) is away",
		"server 2 (10.0.0.2:2281) is away": "server 2 (zk2, 10.0.0.2:2281) is away",
		"server 3 is the leader":           "server 3 (zk3) is the leader",
		"server 4: its disk is full":       "server 4 (fd00::4): its disk is full",
		"server 5 is the leader":           "server 5 is the leader",
		"server 12 is not a member":        "server 12 is not a member",
	} {
		r.Summary = sentence
		r.Findings = []status.Finding{{Severity: status.Note, Text: sentence}}
		var out strings.Builder
		(&command{cmd: New()}).write(&out, r)
		if !strings.HasPrefix(out.String(), "ok: "+want+"\nnote: "+want+"\n") {
			t.Errorf("want %q twice:\n%s", want, &out)
		}
	}
}

func TestTableNamesHostsThatTheAddressesHide(t *testing.T) {
	for address, hidden := range map[string]bool{"zk1:2281": false, "10.0.0.1:2281": true, "": true} {
		var out strings.Builder
		table(&out, &status.Report{Members: []status.Member{{ID: 1, Addresses: []string{"zk1:2888:3888"}, ClientAddress: address}}})
		if strings.Count(out.String(), "zk1") != 1 || strings.Contains(out.String(), "host") != hidden {
			t.Errorf("with the client address %q:\n%s", address, &out)
		}
	}
}
