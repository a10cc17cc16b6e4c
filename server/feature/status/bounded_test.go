package status

import (
	"testing"
	"testing/synctest"
)

// TestBounded checks that a measurement that hangs is started only once, and that callers get the previous result meanwhile.
func TestBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b bounded[int]
		results := make(chan int, 1)
		measure := func() int { return <-results }
		results <- 1
		for range 3 {
			if got := b.start(measure)(); got != 1 {
				t.Errorf("got %d, want the last result", got)
			}
		}
		wait := b.start(measure)
		results <- 2 // a second hung measurement would outlive the test
		synctest.Wait()
		if got := wait(); got != 2 {
			t.Errorf("got %d after the measurement has completed", got)
		}
	})
}
