//go:build full && unix

package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestDiffFailsOnRegressionOnlyOnRequest(t *testing.T) {
	t.Chdir(t.TempDir())
	for file, rate := range map[string]int{"a.json": 900, "b.json": 300} {
		if err := os.WriteFile(file, fmt.Appendf(nil, `[{"scenario":"read","answers":900,"per_second":%d}]`, rate), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for args, want := range map[string]string{
		"":                         "",
		"--fail-on-regression=70%": "",
		"--fail-on-regression":     "throughput from 900 to 300",
		"--fail-on-regression=NaN": "specify a percentage",
		"--fail-on-regression=":    "specify a percentage",
		"--fail-on-regression 5%":  "write a tolerance as",
	} {
		_, err := execute(strings.Fields("diff a.json b.json " + args)...)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", args, err, want)
		}
	}
}
