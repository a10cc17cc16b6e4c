//go:build unix

package cli

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/bench/internal/workload"
)

// This file lets `bench run NAME` run a built-in scenario, by passing the flags on to the scenario's own command.

// bindScenarios adds the flags that only scenarios have, as hidden flags.
func (f *runFlags) bindScenarios(set *pflag.FlagSet) {
	f.scenarioFlags = []string{"keys", "size"}
	for _, s := range f.scenarios {
		s.Flags().VisitAll(func(flag *pflag.Flag) {
			if set.Lookup(flag.Name) != nil {
				return
			}
			short := flag.Shorthand
			if set.ShorthandLookup(short) != nil {
				short = ""
			}
			set.StringP(flag.Name, short, "", flag.Usage)
			set.Lookup(flag.Name).NoOptDefVal = flag.NoOptDefVal
			f.scenarioFlags = append(f.scenarioFlags, flag.Name)
		})
	}
	for _, name := range f.scenarioFlags {
		set.Lookup(name).Hidden = true
	}
}

// scenario returns the built-in scenario with the given name, or nil.
func (f *runFlags) scenario(name string) *cobra.Command {
	if i := slices.IndexFunc(f.scenarios, func(s *cobra.Command) bool { return s.Name() == name }); i >= 0 {
		return f.scenarios[i]
	}
	return nil
}

// isWorkload reports whether name is a bundled workload or a file. Both take precedence over a scenario.
func isWorkload(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir() || slices.Contains(workload.Names(), name)
}

// rejectScenarioFlags returns an error if a workload was given a flag that only scenarios have.
func (f *runFlags) rejectScenarioFlags(c *cobra.Command, name string) error {
	i := slices.IndexFunc(f.scenarioFlags, c.Flags().Changed)
	if i < 0 {
		return nil
	}
	remedy := "edit its file, or use --scale"
	if f.scenario(name) != nil {
		remedy += "; the scenario of the same name is `troupe bench " + name + "`"
	}
	return fmt.Errorf("--%s does not apply to a workload: %s", f.scenarioFlags[i], remedy)
}

// runScenario runs the scenario with the flags that were given to c.
func runScenario(c, scenario *cobra.Command) error {
	var err error
	c.Flags().Visit(func(flag *pflag.Flag) {
		target := scenario.Flags().Lookup(flag.Name)
		if target == nil {
			target = scenario.Flags().ShorthandLookup(flag.Shorthand)
		}
		if target == nil {
			err = errors.Join(err, fmt.Errorf("--%s does not apply to the scenario %s; see troupe bench %[2]s --help", flag.Name, scenario.Name()))
			return
		}
		values := []string{flag.Value.String()}
		if list, ok := flag.Value.(cobra.SliceValue); ok {
			values = list.GetSlice()
		}
		for _, value := range values {
			err = errors.Join(err, scenario.Flags().Set(target.Name, value))
		}
	})
	if err != nil {
		return wrongUse(err)
	}
	scenario.SetContext(c.Context())
	return scenario.RunE(scenario, nil)
}
