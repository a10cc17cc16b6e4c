package cmdtest

import (
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/config"
)

// StartServer starts an in-process server with an in-memory disk and returns its client address. The server stops when the test ends.
func StartServer(t *testing.T) string {
	t.Helper()
	conf, _, err := config.Load("", nil, map[string]string{
		"clientPort": "0", "clientPortAddress": "127.0.0.1", "dataDir": "data", "admin.enableServer": "false",
		"tickTime": "500",
	})
	if err != nil {
		t.Fatal(err)
	}
	s, err := server.New(server.Options{Config: conf, FS: disk.NewMemFS()})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Stop)
	return s.ClientAddress()
}
