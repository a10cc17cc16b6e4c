package peeruser

import (
	"errors"
	"net"
	"os"
	"testing"
)

func TestOnlyAnnouncedConnectionsHaveAUser(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	dial := func() net.Conn {
		c, err := net.Dial("tcp", listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	lookup := func(c net.Conn) (int, error) {
		return LookupAnnounced(c.LocalAddr().(*net.TCPAddr).AddrPort(), c.RemoteAddr().(*net.TCPAddr).AddrPort())
	}
	own, relayed := Announce(dial()), dial()
	defer own.Close()
	defer relayed.Close()
	if uid, err := lookup(own); err != nil || uid != os.Geteuid() {
		t.Errorf("an announced connection has the user %d, %v", uid, err)
	}
	if uid, err := lookup(relayed); !errors.Is(err, errNotAnnounced) {
		t.Errorf("a proxy's connection has the user %d, %v", uid, err)
	}
}
