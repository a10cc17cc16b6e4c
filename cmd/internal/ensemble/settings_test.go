//go:build full

package ensemble

import (
	"fmt"
	"strings"
	"testing"
)

func TestSettingsAreChecked(t *testing.T) {
	l, err := planEnsemble(t.TempDir(), 3, 0, 2181, allFree)
	if err != nil {
		t.Fatal(err)
	}
	if err := l.write(); err != nil {
		t.Fatal(err)
	}
	for pairs, want := range map[string]string{
		"tickTime=500":               "",
		"stages=mine stage.mine.a=b": "",
		"tickTime":                   "expected key=value",
		"tickTime=x":                 "not an integer",
		"tikTime=500":                "warning: command line: tikTime: unknown key",
		"clientPort=1":               "cannot --set clientPort",
		"data-log-dir=a":             "cannot --set data-log-dir",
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
