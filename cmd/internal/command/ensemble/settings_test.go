//go:build full

package ensemble

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
)

func TestSettingsAreChecked(t *testing.T) {
	l, err := planEnsemble(t.TempDir(), 3, 0, 2181, allFree)
	if err != nil {
		t.Fatal(err)
	}
	if err := l.write(); err != nil {
		t.Fatal(err)
	}
	l.Stages = []custom.Spec{{
		ID: "mine", Place: custom.BeforePrep, Keys: []custom.Key{{Name: "a", Kind: custom.KeyPath, Default: "/", Help: "A path."}},
		New: func(*custom.Env) (custom.Stage, error) {
			return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
		},
	}}
	for pairs, want := range map[string]string{
		"tickTime=500":                "",
		"stages=mine stage.mine.a=/b": "",
		"stage.mine.a=/b":             "",
		"stage.mine.a=b":              "stage.mine.a",
		"stage.mine.b=/b":             "stage.mine.b",
		"stage.mien.a=/b":             "warning: command line: stage.mien.a",
		"stages.mine.a=/b":            "warning: command line: stages.mine.a",
		"stage.audit.file=a":          "stage audit is not listed",
		"stages=mien":                 `unknown stage "mien"`,
		"tickTime":                    "expected key=value",
		"tickTime=x":                  "not an integer",
		"tikTime=500":                 "warning: command line: tikTime: unknown key",
		"clientPort=1":                "cannot --set clientPort",
		"data-log-dir=a":              "cannot --set data-log-dir",
	} {
		var out strings.Builder
		l.Settings, err = parseSettings(strings.Fields(pairs))
		if err == nil {
			err = l.checkSettings(&out)
		}
		if err != nil {
			fmt.Fprint(&out, err)
		}
		if got := out.String(); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", pairs, got, want)
		}
	}
}
