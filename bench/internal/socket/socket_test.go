//go:build unix

package socket_test

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/socket"
)

// A low open file limit must be reported as such, not as a server failure.
func TestTooManyConnectionsForThisProcess(t *testing.T) {
	if err := socket.EnoughFiles(1); err != nil {
		t.Error(err)
	}
	if err := socket.EnoughFiles(1 << 40); err != nil && !strings.Contains(err.Error(), "ulimit -n") {
		t.Error(err)
	}
}
