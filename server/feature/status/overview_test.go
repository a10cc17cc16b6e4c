package status

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestOverviewOmitsDetails(t *testing.T) {
	r := &Report{
		Verdict: Degraded, Summary: "secret", EnsembleID: "secret",
		Members: []Member{{ID: 2, ClientAddress: "zk2:2181", Problem: "secret", Addresses: []string{"secret"}, Facts: &Facts{Host: "secret"}}},
	}
	for _, code := range []string{DiskLow, Expires, MemberExcluded, "a_future_code"} {
		r.Findings = append(r.Findings, Finding{Code: code, Severity: Degraded, Member: 2, Text: "secret", Next: "df -h /secret"})
	}
	text, err := json.Marshal(r.Overview())
	if err != nil || strings.Contains(string(text), "secret") || !strings.Contains(string(text), "server 2 (zk2:2181) is low on disk space") {
		t.Fatalf("%v: %s", err, text)
	}
	var decoded Report
	if err := json.Unmarshal(text, &decoded); err != nil || !decoded.Reduced || decoded.Verdict != Degraded || len(decoded.Findings) != 4 {
		t.Errorf("%v: %+v", err, decoded)
	}
}

func TestFindingsOfFeaturesHavePublicTexts(t *testing.T) {
	for _, code := range []string{
		"backup_failing", "client_limits", "limits_unreadable", "users_unreadable", "watch_memory_full", "watcher_disconnected", MemoryLow,
		MemoryFull,
	} {
		f := new(Report).public(Finding{Code: code, Member: 1, Text: "secret", Next: "troupe cli who 0x1000a"})
		if f.Text == "secret" || strings.Contains(f.Text, code) || strings.Contains(f.Next, "1000a") {
			t.Errorf("%s is shown as %+v", code, f)
		}
	}
}
