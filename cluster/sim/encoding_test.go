package sim_test

import (
	"testing"

	"github.com/troupekeeper/troupe/cluster/sim"
)

// An actor that depends on sharing memory with a sender behaves differently when it receives copies, which changes the hash of the run.
// The flags -seeds and -from select further seeds.
func TestEncodingChangesNoRun(t *testing.T) {
	for _, name := range []string{"Abilities", "Failover", "LargeWrites", "Operator", "Stages"} {
		t.Run(name, func(t *testing.T) {
			for i := range max(*seeds, 1) {
				o := modes[name](sim.Options{Seed: *from + i, Moves: 300})
				encoded := sim.Run(sim.WithEncoding(o))
				if encoded.Property != "" {
					report(t, &encoded)
				}
				sameAgain(t, o, &encoded)
			}
		})
	}
}
