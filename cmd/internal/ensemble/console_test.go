//go:build full

package ensemble

import (
	"os"
	"strings"
	"testing"
)

func TestIntroductionNamesTheFirstConsole(t *testing.T) {
	l, err := planEnsemble(t.TempDir(), 2, 0, 2181, allFree)
	if err != nil {
		t.Fatal(err)
	}
	if err := l.write(); err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"console  http://127.0.0.1:8080/\n", "console  http://127.0.0.1:8081/\n"} {
		var out strings.Builder
		(&ensemble{layout: l, out: &out}).introduce()
		if !strings.Contains(out.String(), want) {
			t.Errorf("the introduction lacks %q:\n%s", want, out.String())
		}
		text, err := os.ReadFile(l.configFile(i + 1))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(l.configFile(i+1), append(text, "console.enabled=false\n"...), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if address := l.consoleAddress(); address != "" {
		t.Errorf("got %s, although no server has a console", address)
	}
}
