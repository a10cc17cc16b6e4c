package engine

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"
)

// A handshake that the peer does not complete times out, and its goroutine exits when the connection is closed.
func TestNegotiationTimesOut(t *testing.T) {
	exited, ended := make(chan error, 1), make(chan error, 1)
	negotiate := func(wire net.Conn, _ byte) (*tls.Conn, []byte, error) {
		_, err := io.ReadFull(wire, make([]byte, 2))
		exited <- err
		return nil, nil, err
	}
	acceptor, err := ListenTCPFor("the test", "127.0.0.1:0", NewTCPTransport)
	if err != nil {
		t.Fatal(err)
	}
	defer acceptor.Close()
	acceptor.Start(func(inner Transport) {
		side := Negotiation{FirstByte: time.Hour, Timeout: time.Millisecond}.Accept(inner, negotiate)
		side.Start(func(_ []byte, err error) {
			side.Close()
			ended <- err
		})
	}, func(err error) { t.Error(err) })
	peer, err := net.Dial("tcp", acceptor.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer peer.Close()
	if _, err := peer.Write([]byte{1}); err != nil {
		t.Fatal(err)
	}
	if err := <-ended; !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the connection ended with %v", err)
	}
	if err := <-exited; !errors.Is(err, net.ErrClosed) {
		t.Errorf("the handshake read %v", err)
	}
}
