//go:build unix

package socket

import (
	"strings"
	"testing"
)

// A low open file limit must be reported as such, not as a server failure.
func TestTooManyConnectionsForThisProcess(t *testing.T) {
	if err := EnoughFiles(1); err != nil {
		t.Error(err)
	}
	if err := EnoughFiles(1 << 40); err != nil && !strings.Contains(err.Error(), "ulimit -n") {
		t.Error(err)
	}
}
