package orphan

import (
	"testing"
	"time"
)

// A server has no guard for a moment after its start, or if the guard has been killed too.
func TestProcessWithoutAGuardStops(t *testing.T) {
	t.Setenv(withoutShell, "1")
	if got := killCaller(t, "echo started; read -r line; echo survived", time.Minute); got != "" {
		t.Errorf("the script printed %q instead of being stopped", got)
	}
}
