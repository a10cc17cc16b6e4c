package headroom

import (
	"math"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

func TestLowestSkipsSourcesWithoutALimit(t *testing.T) {
	failing := func() (uint64, error) { return 1, memlimit.ErrNoLimit }
	if got := lowest(failing, memlimit.Limit(0), memlimit.Limit(math.MaxInt64)); got != 0 {
		t.Errorf("%d bytes without any limit", got)
	}
	if got := lowest(memlimit.Limit(9), failing, memlimit.Limit(5), memlimit.Limit(7)); got != 5 {
		t.Errorf("%d bytes, want 5", got)
	}
}
