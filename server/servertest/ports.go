package servertest

import (
	"testing"

	"github.com/troupekeeper/troupe/server/tool/freeport"
)

// FreePorts returns n loopback ports that belong to the test until it ends.
func FreePorts(t testing.TB, n int) []int {
	t.Helper()
	ports, release, err := freeport.Reserve(n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return ports
}
