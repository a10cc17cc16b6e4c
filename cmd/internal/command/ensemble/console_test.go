//go:build full

package ensemble

import (
	"os"
	"strings"
	"testing"
)

func TestIntroductionNamesEveryMember(t *testing.T) {
	l, err := planEnsemble(t.TempDir(), 2, 0, 2181, allFree)
	if err != nil {
		t.Fatal(err)
	}
	if err := l.write(); err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"console  http://127.0.0.1:8080/ or http://127.0.0.1:8081/\n", "console  http://127.0.0.1:8081/\n"} {
		var out strings.Builder
		(&ensemble{layout: l, out: &out}).introduce()
		if !strings.Contains(out.String(), want) {
			t.Errorf("the introduction lacks %q:\n%s", want, out.String())
		}
		if !strings.Contains(out.String(), "troupe status --server 127.0.0.1:2181,127.0.0.1:2182 ") {
			t.Errorf("the status command depends on one member:\n%s", out.String())
		}
		text, err := os.ReadFile(l.configFile(i + 1))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(l.configFile(i+1), append(text, "console.enabled=false\n"...), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if urls := l.consoleAddresses(); len(urls) > 0 {
		t.Errorf("got %s, although no server has a console", urls)
	}
}
