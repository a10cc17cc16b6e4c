package transcript

import (
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

// ensemble are the features of the servers that startEnsemble starts.
var ensemble = []string{"ensemble", "4lw", "tick500", "ttl", "fastcontainer", "quota", "super"}

// startEnsemble starts three members, and waits until all of them serve.
func startEnsemble(t *testing.T) *Player {
	t.Helper()
	e := servertest.Start(t, servertest.Options{Voters: 3, OnDisk: true, Keys: profile(servertest.Keys("standaloneEnabled=false"))})
	return &Player{Servers: e.Addresses()}
}

// TestEnsemble plays every recording that several servers can play. What was recorded at a server alone goes to the first
// member, whichever part it has.
func TestEnsemble(t *testing.T) {
	t.Parallel()
	playAll(t, startEnsemble(t), ensemble)
}
