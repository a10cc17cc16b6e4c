package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
)

func TestInitUpdatesHostListsAndKeepsOtherLines(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	initOutput(t, dir, "zk1 zk2 zk3")
	want := map[string]string{}
	for name, line := range map[string]string{
		"admin/env": "export TROUPE_BENCH_FROM_ENV=true\n", "admin/prometheus/prometheus.yml": "    scrape_timeout: 5s\n",
	} {
		text := provisionedFiles(t, dir)[name] + line
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		want[name] = strings.ReplaceAll(text, "zk3:", "zk4:")
	}
	if warnings := initWarnings(t, dir, "zk4 --replace zk3"); strings.Contains(warnings, "edited") {
		t.Error(warnings)
	}
	for name, text := range want {
		if got := provisionedFiles(t, dir)[name]; got != text {
			t.Errorf("%s is\n%s\nwant\n%s", name, got, text)
		}
	}
}
