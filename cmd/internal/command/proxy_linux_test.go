package command

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// The proxy runs as the server's user, and its connections come from loopback. Its clients must not get that user's rights.
func TestProxyToTheClientPortIsNotTheOwner(t *testing.T) {
	t.Parallel()
	address := servertest.Standalone(t).Address()
	save := func(address string) string {
		return cmdtest.Self(t, "backup", "save", filepath.Join(t.TempDir(), "backup"), "--server", address).Run().Output
	}
	if out := save(address); !strings.Contains(out, "saved and verified") {
		t.Errorf("directly: %s", out)
	}
	if out := save(servertest.NewProxy(t, address).Address()); !strings.Contains(out, "does not come directly from a troupe command") {
		t.Errorf("through the proxy: %s", out)
	}
}
