package memory

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
)

func TestFindingsBlameAClientOnlyIfItIsTheCause(t *testing.T) {
	const kib = 1 << 10
	address := func(sessions, bytes int64) *stage.MemoryHolder {
		return &stage.MemoryHolder{Address: "10.0.0.1", Count: sessions, Bytes: bytes, Full: true}
	}
	for name, c := range map[string]struct {
		used       int64
		largest    *stage.MemoryHolder
		code, text string
	}{
		"one leak":           {500 * kib, address(900, 490*kib), "session_memory_full", "10.0.0.1 has opened 900 sessions"},
		"after a failover":   {500 * kib, address(0, 490*kib), "session_memory_full", "10.0.0.1 has resumed sessions"},
		"several leaks":      {990 * kib, address(900, 490*kib), "session_memory_full", "new sessions from every address are refused"},
		"many clients":       {990 * kib, address(1, 9*kib), "session_memory_full", "the sessions of all clients take"},
		"many clients, soon": {920 * kib, nil, "session_memory_low", "new sessions will soon be refused"},
		"on other members":   {1000 * kib, nil, "session_memory_full", "new sessions are refused"},
		"the leak has ended": {250 * kib, address(400, 240*kib), "", ""},
	} {
		m := &stage.ClientMemory{Limit: 1000 * kib}
		m.Sessions.Bytes.Store(c.used)
		m.Sessions.Largest.Store(c.largest)
		switch got := ClientFindings(m, 0); {
		case c.code == "" && len(got) == 0:
		case len(got) != 1 || got[0].Code != c.code || !strings.Contains(got[0].Text, c.text):
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestDisconnectedWatcherIsReportedForAWhile(t *testing.T) {
	m := &stage.ClientMemory{Limit: 1 << 20}
	m.Evicted.Store(&stage.WatchEviction{Client: stage.MemoryHolder{Address: "10.0.0.1:5", Session: 7}, Setting: "maxClientMemory", At: 100})
	if got := ClientFindings(m, 101); len(got) != 1 || !got[0].Degraded || !strings.Contains(got[0].Text, "10.0.0.1:5 (session 0x7)") {
		t.Errorf("got %+v", got)
	}
	if got := ClientFindings(m, 100+evictionShown.Microseconds()); len(got) != 0 {
		t.Errorf("later: %+v", got)
	}
}
