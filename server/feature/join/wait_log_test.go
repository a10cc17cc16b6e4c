package join

import (
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

func TestWaitReasonsAreRateLimited(t *testing.T) {
	var out strings.Builder
	log := zerolog.New(&out)
	var c Calm
	for _, step := range []struct {
		now    int64
		text   string
		logged bool
	}{
		{0, "waiting: a", true}, {29_999, "waiting: a", false}, {30_000, "waiting: a", true},
		{30_001, "waiting: b", true}, {30_002, "waiting: a", true}, {60_001, "waiting: a", false},
		{75_000, "waiting: a", true}, {104_999, "waiting: a", false}, {105_000, "waiting: a", true},
	} {
		out.Reset()
		if c.Say(&log, step.now, step.text); strings.Contains(out.String(), step.text) != step.logged {
			t.Errorf("%+v: logged %q", step, out.String())
		}
	}
}
