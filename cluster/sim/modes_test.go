package sim_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/troupekeeper/troupe/cluster/sim"
)

// modes has an entry for each function With… of the package.
var modes = map[string]func(sim.Options) sim.Options{
	"Abilities":    sim.WithAbilities,
	"BusyClients":  sim.WithBusyClients,
	"Damage":       sim.WithDamage,
	"Doubts":       func(o sim.Options) sim.Options { return sim.WithDoubts(o, "") },
	"Encoding":     sim.WithEncoding,
	"Failover":     sim.WithFailover,
	"Growth":       sim.WithGrowth,
	"HeldRequests": sim.WithHeldRequests,
	"Keeper":       sim.WithKeeper,
	"LargeWrites":  sim.WithLargeWrites,
	"Liveness":     func(o sim.Options) sim.Options { return sim.WithLiveness(o, "") },
	"Operator":     sim.WithOperator,
	"Procedures":   sim.WithProcedures,
	"SharedFault":  func(o sim.Options) sim.Options { return sim.WithSharedFault(o, "") },
	"Stages":       sim.WithStages,
	"StatusCheck":  func(o sim.Options) sim.Options { return sim.WithStatusCheck(sim.WithOperator(o)) },
}

// TestOneSeedOfEachMode covers all modes without the build tag "full". Its seed is one that the tests of the modes do not run.
func TestOneSeedOfEachMode(t *testing.T) {
	for _, name := range declaredModes(t) {
		t.Run(name, func(t *testing.T) {
			mode := modes[name]
			if mode == nil {
				t.Fatalf("add With%s to the table of modes", name)
			}
			if r := sim.Run(mode(sim.Options{Seed: 100})); r.Property != "" {
				report(t, &r)
			}
		})
	}
}

func declaredModes(t *testing.T) (names []string) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	declaration := regexp.MustCompile(`(?m)^func With(\w+)\(\w+ Options\b`)
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range declaration.FindAllSubmatch(source, -1) {
			names = append(names, string(match[1]))
		}
	}
	if len(names) < len(modes) {
		t.Fatalf("the source files declare only the modes %v", names)
	}
	return names
}
