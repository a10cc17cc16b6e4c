package status

import (
	"strings"
	"testing"
)

func TestMemoryFindings(t *testing.T) {
	for _, c := range []struct {
		used, observerLimit int64
		codes, text         string
	}{
		{799, 1000, "", ""},
		{800, 1000, "degraded memory_low 3", "80% of the memory limit of server 3 (800 B of 1000 B): at 100%, writes"},
		{1000, 1000, "degraded memory_full 3", "writes that grow the tree are rejected"},
		{500, 400, "degraded memory_full 4", "does not enforce an observer's limit"},
	} {
		w := newWorld(t, "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.4=d:1:2:observer\n")
		for _, answer := range w.answers {
			answer.Facts.TreeMemory = &TreeMemory{UsedBytes: c.used, LimitBytes: 1000, LimitMember: 3}
		}
		if c.observerLimit < 1000 {
			w.facts(4).TreeMemory = &TreeMemory{UsedBytes: c.used, LimitBytes: c.observerLimit, LimitMember: 4}
		}
		if r := w.assess(t); codes(r) != c.codes || c.text != "" && !strings.Contains(r.Findings[0].Text, c.text) {
			t.Errorf("%d bytes: %+v", c.used, r.Findings)
		}
	}
}
