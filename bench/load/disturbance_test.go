//go:build unix

package load

import (
	"strings"
	"testing"
	"time"
)

func TestJudgeConditions(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		conditions
		disturbed bool
		warning   string
	}{
		"quiet":              {conditions{elapsed: s, foreign: 0.3, busiestLoop: 0.6}, false, ""},
		"unknown":            {conditions{elapsed: s, foreign: -1}, false, ""},
		"too short to judge": {conditions{elapsed: s / 50, foreign: 1, busiestLoop: 1}, false, ""},
		"other processes":    {conditions{elapsed: s, foreign: 1.66, idle: 4}, true, "disturbed: other processes used 1.66 CPU cores"},
		"steal":              {conditions{elapsed: s, foreign: 0.6, steal: 0.5, remote: true, idle: 4}, true, "hypervisor withheld 0.50"},
		"remote, cores idle": {conditions{elapsed: s, foreign: 1.66, remote: true, idle: 4}, false, ""},
		"remote, cores busy": {conditions{elapsed: s, foreign: 1.66, remote: true}, true, "disturbed"},
		"saturated":          {conditions{elapsed: s, busiestLoop: 0.99}, false, "raise --threads"},
	} {
		disturbed, warnings := c.judge()
		text := (&Result{Warnings: warnings}).Notes()
		if disturbed != c.disturbed || (len(warnings) == 0) != (c.warning == "") || !strings.Contains(text, c.warning) {
			t.Errorf("%s: got %v and %q, want %v and %q", name, disturbed, warnings, c.disturbed, c.warning)
		}
	}
}
