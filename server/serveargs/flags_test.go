package serveargs

import (
	"strings"
	"testing"
)

func TestRestartDropsRestore(t *testing.T) {
	for _, line := range []string{
		"troupe serve --restore a.backup zoo.cfg", "troupe serve zoo.cfg --restore=a.backup",
		"troupe serve --restore s3://b/p --restore-at 0x5 zoo.cfg --restore-ensemble=1f",
	} {
		if got := strings.Join(withoutRestore(strings.Fields(line)), " "); got != "troupe serve zoo.cfg" {
			t.Errorf("%s restarts as %s", line, got)
		}
	}
}
