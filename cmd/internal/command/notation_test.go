package command

import (
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func TestAllNumericFlagsShareOneNotation(t *testing.T) {
	t.Parallel()
	valid := map[string][2]string{
		"duration": {"7d", "168h0m0s"}, "int": {"010", "10"}, "int64": {"010", "10"}, "uint64": {"010", "10"}, "float64": {"1_000", "1000"},
	}
	var visit func(c *cobra.Command)
	visit = func(c *cobra.Command) {
		c.Flags().VisitAll(func(f *pflag.Flag) {
			example, numeric := valid[f.Value.Type()]
			if !numeric {
				return
			}
			if err := f.Value.Set(example[0]); err != nil || f.Value.String() != example[1] {
				t.Errorf("%s --%s %s: got %s, %v", c.CommandPath(), f.Name, example[0], f.Value, err)
			}
			for _, text := range []string{"10,000", "10.000", "10.000ms"} {
				if f.Value.Set(text) == nil {
					t.Errorf("%s --%s %s is accepted", c.CommandPath(), f.Name, text)
				}
			}
		})
		for _, below := range c.Commands() {
			visit(below)
		}
	}
	visit(Program{}.NewRoot())
}
