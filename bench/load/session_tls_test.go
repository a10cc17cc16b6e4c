//go:build unix

package load

import (
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"testing/iotest"
)

type readerConn struct {
	net.Conn
	in io.Reader
}

func (c readerConn) Read(b []byte) (int, error) { return c.in.Read(b) }

func TestReplyThatArrivesWithTheEndOfTLSIsKept(t *testing.T) {
	s := &Session{secured: readerConn{in: iotest.DataErrReader(strings.NewReader("reply"))}}
	b := make([]byte, 16)
	if n, more, err := s.read(b); string(b[:n]) != "reply" || !more || err != nil {
		t.Fatalf("read %q, more: %v, error: %v", b[:n], more, err)
	}
	if _, _, err := s.read(b); !errors.Is(err, io.EOF) {
		t.Errorf("the second read returned %v, want EOF", err)
	}
}
