package status

import (
	"testing"

	"github.com/troupekeeper/troupe/server/feature"
)

func TestFindingsForAnUnverifiedCaller(t *testing.T) {
	for code, want := range map[string]string{
		"repeated_elections": "details",
		"backup_failing":     "it cannot save or archive backups (query that server directly for the details)",
		"unknown":            "it has the finding unknown (query that server directly for the details)",
	} {
		if got := withoutDetails(feature.Finding{Code: code, Text: "details"}).Text; got != want {
			t.Errorf("%s: got %q", code, got)
		}
	}
}
