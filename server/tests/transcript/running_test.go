package transcript

import (
	"flag"
	"strings"
	"testing"
)

var (
	serversFlag = flag.String("servers", "", "client address of a running standalone server, or of three members separated by commas")
	adminFlag   = flag.String("admin", "", "address of the standalone server's admin server")
)

// TestRunningServers plays the recordings against servers that the caller has started with the settings in testdata/README.md.
func TestRunningServers(t *testing.T) {
	if *serversFlag == "" {
		t.Skip("needs running servers: pass -servers, as the step transcripts does")
	}
	player, features := &Player{Servers: strings.Split(*serversFlag, ","), Admin: *adminFlag}, standalone
	if len(player.Servers) > 1 {
		features = ensemble
	}
	playAll(t, player, features)
}

// TestEveryScenarioIsPlayed fails if a scenario needs features that none of TestStandalone, TestEnsemble and TestReadOnly provides.
func TestEveryScenarioIsPlayed(t *testing.T) {
	scenarios, err := Scenarios()
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range scenarios {
		if s.Lacks(standalone...) != "" && s.Lacks(ensemble...) != "" && s.Topic != "readonly" {
			t.Errorf("no test plays %s/%s, which needs %q", s.Topic, s.Name, s.Needs)
		}
	}
}
