package server

import (
	"errors"
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
)

// startingServer returns a server whose start blocks in listen.
func startingServer(t *testing.T, listen func(string) (engine.Acceptor, error)) *Server {
	t.Helper()
	c, _, err := config.Load("", nil, map[string]string{"clientPort": "0", "admin.enableServer": "false"})
	if err != nil {
		t.Fatal(err)
	}
	s, err := New(Options{Config: c, FS: disk.NewMemFS(), Listen: listen})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestStopDuringStart checks that a stop during startup takes effect and is not reported as a failure.
func TestStopDuringStart(t *testing.T) {
	for _, end := range []error{nil, errors.New("can't listen")} {
		stop, inside := make(chan struct{}), make(chan struct{})
		s := startingServer(t, func(address string) (engine.Acceptor, error) {
			close(inside)
			<-stop
			if end != nil {
				return nil, end
			}
			return engine.ClientSockets{}.Listen(address)
		})
		go func() {
			<-inside
			close(stop)
		}()
		if err := s.serveUntil(stop, func() { t.Error("the server is said to serve") }); err != nil {
			t.Errorf("start ends with %v: %v", end, err)
		}
	}
}

// TestStartFails checks that the cause of a failed start reaches the caller.
func TestStartFails(t *testing.T) {
	want := errors.New("can't listen")
	s := startingServer(t, func(string) (engine.Acceptor, error) { return nil, want })
	if err := s.serveUntil(make(chan struct{}), func() { t.Error("the server is said to serve") }); !errors.Is(err, want) {
		t.Errorf("the start fails with %v", err)
	}
}
