package machine

import (
	"strings"
	"testing"
	"time"
)

func TestJudgeConditions(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		Conditions
		disturbed bool
		warning   string
	}{
		"quiet":              {Conditions{Elapsed: s, Foreign: 0.3, BusiestLoop: 0.6}, false, ""},
		"unknown":            {Conditions{Elapsed: s, Foreign: -1}, false, ""},
		"too short to judge": {Conditions{Elapsed: s / 50, Foreign: 1, BusiestLoop: 1}, false, ""},
		"other processes":    {Conditions{Elapsed: s, Foreign: 1.66, Idle: 4}, true, "disturbed: other processes used 1.66 CPU cores"},
		"steal":              {Conditions{Elapsed: s, Foreign: 0.6, Steal: 0.5, Remote: true, Idle: 4}, true, "hypervisor withheld 0.50"},
		"remote, cores idle": {Conditions{Elapsed: s, Foreign: 1.66, Remote: true, Idle: 4}, false, ""},
		"remote, cores busy": {Conditions{Elapsed: s, Foreign: 1.66, Remote: true}, true, "disturbed"},
		"saturated":          {Conditions{Elapsed: s, BusiestLoop: 0.99}, false, "raise --threads"},
	} {
		disturbed, warnings := c.Judge()
		text := strings.Join(warnings, "\n")
		if disturbed != c.disturbed || (len(warnings) == 0) != (c.warning == "") || !strings.Contains(text, c.warning) {
			t.Errorf("%s: got %v and %q, want %v and %q", name, disturbed, warnings, c.disturbed, c.warning)
		}
	}
}
