package process

import (
	"cmp"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/troupekeeper/troupe/actors/custom"
)

// DescribeStages returns the table that the version command prints for a program that adds the given stages, or "" if the table would be
// empty. It includes the registered stages, but the built-in ones only if builtIn is true, because scripts expect one line from a
// plain build.
func DescribeStages(stages []custom.Spec, builtIn bool) string {
	var rows string
	add := func(s *custom.Spec, runs string) {
		rows += strings.Join([]string{s.ID, cmp.Or(s.Version, "-"), s.Place.String(), s.Policy.String(), runs}, "\t") + "\n"
	}
	for i := range stages {
		add(&stages[i], "always")
	}
	for _, s := range custom.Registered() {
		listed := slices.ContainsFunc(stages, func(own custom.Spec) bool { return own.ID == s.ID })
		if !listed && (builtIn || !custom.IsBuiltIn(s.ID)) {
			add(&s, "if listed in stages")
		}
	}
	if rows == "" {
		return ""
	}
	var table strings.Builder
	t := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	_, _ = io.WriteString(t, "\nstage\tversion\thook point\tpolicy\tenabled\n"+rows) // a strings.Builder does not fail
	_ = t.Flush()
	return table.String()
}
