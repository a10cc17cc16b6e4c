package startup

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
)

// TestScenarios runs the files in testdata. The arguments of a command are facts, to which each line of its input adds more.
func TestScenarios(t *testing.T) {
	conditions := []string{"intact", "missing", "damaged", "unreadable", "denied", "exhausted"}
	datadriven.Walk(t, "testdata", func(t *testing.T, file string) {
		datadriven.RunTest(t, file, func(_ *testing.T, d *datadriven.TestData) string {
			var out strings.Builder
			for line := range strings.SplitSeq(d.Input, "\n") {
				var f Facts
				facts := reflect.ValueOf(&f).Elem()
				for _, arg := range d.CmdArgs {
					facts.FieldByName(arg.Key).SetBool(true)
				}
				for word := range strings.FieldsSeq(line) {
					name, value, _ := strings.Cut(word, "=")
					if i := slices.Index(conditions, value); i >= 0 {
						facts.FieldByName(name).SetInt(int64(i))
					} else {
						facts.FieldByName(name).SetBool(value != "no")
					}
				}
				verdict, reason := Decide(f)
				fmt.Fprintln(&out, strings.TrimSuffix(fmt.Sprintf("%s -> %s: %s", line, verdict, reason), ": "))
			}
			return out.String()
		})
	})
}
