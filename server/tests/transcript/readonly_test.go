package transcript

import (
	"context"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

// readOnly are the features of the server that startReadOnly starts.
var readOnly = []string{"readonly", "4lw", "tick500"}

// startReadOnly starts one server of three, and waits until it serves reads for want of the others.
func startReadOnly(t *testing.T) *Player {
	t.Helper()
	keys := servertest.Keys("tickTime=500", "minSessionTimeout=", "maxSessionTimeout=",
		"readonlymode.enabled=true", "localSessionsEnabled=true")
	m := servertest.New(t, servertest.Options{Voters: 3, OnDisk: true, Keys: keys}).Members[0]
	m.Start()
	m.AwaitMode("read-only")
	return &Player{Servers: []string{m.Address()}}
}

// TestReadOnly plays what was recorded at a server that had lost its ensemble.
func TestReadOnly(t *testing.T) {
	t.Parallel()
	scenarios, err := Scenarios()
	if err != nil {
		t.Fatal(err)
	}
	player, played := startReadOnly(t), 0
	for i := range scenarios {
		s := &scenarios[i]
		if s.Topic != "readonly" {
			continue
		}
		played++
		t.Run(s.Name, func(t *testing.T) {
			if need := s.Lacks(readOnly...); need != "" {
				t.Fatalf("needs %s", need)
			}
			if err := player.Play(context.Background(), s); err != nil {
				t.Errorf("%s: %v", s.Desc, err)
			}
		})
	}
	if played == 0 {
		t.Error("there is no recording of such a server")
	}
}
