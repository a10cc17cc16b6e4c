package engine

import (
	"testing"
	"testing/synctest"
	"time"
)

// synctest.Test fails if a goroutine is still blocked when the function returns.
func TestDeadLetterLeavesNoGoroutine(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		rt := NewRuntime(World{})
		rt.System.Root.Send(rt.System.NewLocalPID("stopped"), "message")
		rt.System.Shutdown()
		<-time.After(10 * time.Millisecond) // on the simulated clock
	})
}
