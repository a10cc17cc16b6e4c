package memory

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/headroom"
)

func TestChangedLimitGetsANote(t *testing.T) {
	start := headroom.SystemAtStart()
	if got := append(ChangeFindings(start), ChangeFindings(0)...); got != nil {
		t.Errorf("an unchanged or unknown limit has the findings %v", got)
	}
	for _, now := range []int64{start/2 + 1, start*2 + 1} {
		got := ChangeFindings(now)
		if len(got) != 1 || got[0].Degraded || !strings.Contains(got[0].Text, "to "+text.FormatSize(now)) {
			t.Errorf("from %d to %d: got %v", start, now, got)
		}
	}
}
