package memory

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
)

func TestUnreadOutputScalesWithTheMemory(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct {
		available     int64
		configured    bool
		budget, limit int64
	}{
		{0, false, 64, 256}, {128, false, 8, 32}, {512, false, 16, 64}, {512, true, 64, 64}, {64 << 10, false, 64, 256},
	} {
		o := stage.DefaultOptions()
		scaleBuffers(&o, c.available*mib, c.configured)
		if o.Conn.OutputBudget != c.budget*mib || int64(o.Conn.OutputLimit) != c.limit*mib {
			t.Errorf("%+v: the budget is %d bytes, and the limit %d", c, o.Conn.OutputBudget, o.Conn.OutputLimit)
		}
	}
}

func TestOneConnectionMayUseARaisedBudget(t *testing.T) {
	o := stage.DefaultOptions()
	o.Conn.OutputBudget = 200 << 20
	scaleBuffers(&o, 512<<20, true)
	if o.Conn.OutputLimit != 200<<20 {
		t.Errorf("the limit is %d bytes, want the budget", o.Conn.OutputLimit)
	}
}
