package link

import (
	"errors"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/messages"
)

// fixedGate presents the same credentials to every server.
type fixedGate struct {
	Gate
	own messages.Credentials
}

func (g *fixedGate) Credentials() *messages.Credentials { return &g.own }

// noNetwork is never dialed.
type noNetwork struct{ Network }

func TestServerAtALastKnownAddress(t *testing.T) {
	ours := messages.Roster{Ensemble: 1, Confirmed: true}
	for name, c := range map[string]struct {
		other   messages.Credentials
		refused bool
	}{
		"a member":                         {messages.Credentials{Roster: ours, Member: true}, false},
		"a member without an ensemble id":  {messages.Credentials{Member: true}, false},
		"a member of another ensemble":     {messages.Credentials{Roster: messages.Roster{Ensemble: 2, Confirmed: true}, Member: true}, true},
		"an empty server":                  {messages.Credentials{Empty: true}, true},
		"an empty server that is starting": {messages.Credentials{}, true},
	} {
		addresses, failure := []string{"10.0.0.1"}, error(nil)
		clock := actortest.NewClock()
		network := Resolving(noNetwork{}, clock, func(_ string, done func([]string, error)) { done(addresses, failure) })
		Names(network).Refresh("zk")
		d := &Dial{Network: network}
		d.Address, d.Gate = "zk:1", &fixedGate{own: messages.Credentials{Roster: ours}}
		if err := d.checkStaleAddress(&c.other); err != nil {
			t.Errorf("%s is refused although the name resolves: %v", name, err)
		}
		addresses, failure = nil, errors.New("no such host")
		clock.Advance(time.Minute, func() {})
		Names(network).Refresh("zk")
		if err := d.checkStaleAddress(&c.other); (err != nil) != c.refused {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
