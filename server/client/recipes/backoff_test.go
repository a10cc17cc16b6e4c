package recipes

import (
	"testing"
	"time"
)

func TestBackoffGrowsAtEveryOtherLoss(t *testing.T) {
	for losses, want := range map[int]time.Duration{1: 0, 2: 4 * time.Millisecond, 3: 0, 4: 16 * time.Millisecond, 10: maxBackoff, 11: 0} {
		if got := backoffLimit(losses, time.Millisecond); got != want {
			t.Errorf("after %d losses: got %v, want %v", losses, got, want)
		}
	}
	if got := backoffLimit(100, 24*time.Hour); got != maxBackoff {
		t.Errorf("after a long outage: got %v, want %v", got, maxBackoff)
	}
}
