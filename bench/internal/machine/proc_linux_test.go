package machine

import (
	"net"
	"os"
	"testing"
	"time"
)

func TestListeningProcessMayServe(t *testing.T) {
	if mayServe(os.Getpid()) {
		t.Error("a process without a listening socket counts as a server")
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	if !mayServe(os.Getpid()) {
		t.Error("a listening process counts as a bystander")
	}
	if !mayServe(1 << 30) {
		t.Error("a process that cannot be inspected counts as a bystander")
	}
}

func TestParseBystander(t *testing.T) {
	for flags, want := range map[string]bool{"4194304": true, "2129984": false, "4194308": false, "x": false} {
		started, cpu, ok := parseBystander([]byte("42 (a b) c) S 1 42 42 0 -1 " + flags + " 100 0 0 0 250 50 0 0 20 0 9 0 12345 1000000 300"))
		if ok != want || ok && (started != 12345 || cpu != 3*time.Second) {
			t.Errorf("flags %s: got %d, %v, %v", flags, started, cpu, ok)
		}
	}
}
