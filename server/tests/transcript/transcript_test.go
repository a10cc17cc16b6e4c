package transcript

import (
	"context"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

// standalone are the features of the server that startServer starts.
var standalone = []string{"standalone", "4lw", "admin", "tick500", "ttl", "fastcontainer", "quota", "super"}

// profile adds the settings under which the conversations were recorded.
func profile(keys map[string]string) map[string]string {
	for key, value := range map[string]string{
		"tickTime": "500", "minSessionTimeout": "", "maxSessionTimeout": "",
		"extendedTypesEnabled": "true", "reconfigEnabled": "true", "znode.container.checkIntervalMs": "500",
		"DigestAuthenticationProvider.superDigest": "super:lK75jTNcA+U9vtVEw5vB51mj/w4=",
	} {
		keys[key] = value
	}
	return keys
}

// startServer starts one server alone.
func startServer(t *testing.T) *Player {
	t.Helper()
	m := servertest.Start(t, servertest.Options{OnDisk: true, Keys: profile(map[string]string{})}).Members[0]
	return &Player{Servers: []string{m.Address()}, Admin: m.AdminAddress()}
}

// TestStandalone plays every recording that one server alone can play, several at a time.
func TestStandalone(t *testing.T) {
	t.Parallel()
	playAll(t, startServer(t), standalone)
}

// playAll plays every recording that needs only these features, several at a time.
func playAll(t *testing.T, player *Player, features []string) {
	scenarios, err := Scenarios()
	if err != nil {
		t.Fatal(err)
	}
	for i := range scenarios {
		s := &scenarios[i]
		if s.Lacks(features...) != "" {
			continue // TestEveryScenarioIsPlayed checks that another test plays it
		}
		if s.Name == "reattach" && len(player.Servers) > 1 {
			expectStoredTimeout(s)
		}
		if s.Name == "quota-hard-count" {
			expectQuotaInHeader(s)
		}
		t.Run(s.Topic+"/"+s.Name, func(t *testing.T) {
			t.Parallel()
			if err := player.Play(context.Background(), s); err != nil {
				t.Errorf("%s: %v", s.Desc, err)
			}
		})
	}
}

// expectStoredTimeout applies a documented difference to a recording: an ensemble grants a reconnect the 6,000 ms of its session, where
// ZooKeeper grants the requested 8,000 ms.
func expectStoredTimeout(s *Scenario) {
	for i := range s.Events {
		if e := &s.Events[i]; e.As == "connect" {
			e.Hex = strings.Replace(e.Hex, "000000250000000000001f40", "000000250000000000001770", 1)
		}
	}
}

// expectQuotaInHeader applies a documented difference to a recording: a multi that a quota refuses has QuotaExceeded in its header, where
// ZooKeeper has it only in the results.
func expectQuotaInHeader(s *Scenario) {
	const codeAt, quotaExceeded = 2 * 16, "ffffff83" // the code follows the length, the xid and the zxid
	for i := range s.Events {
		if e := &s.Events[i]; e.As == "reply:multi" && strings.Contains(e.Hex, quotaExceeded) {
			e.Hex = e.Hex[:codeAt] + quotaExceeded + e.Hex[codeAt+len(quotaExceeded):]
		}
	}
}
