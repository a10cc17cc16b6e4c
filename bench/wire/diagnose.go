package wire

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// Errors of opening a session, with what to do about them.

// ErrOtherProtocol says that something answers that is no such server.
var ErrOtherProtocol = errors.New("the server does not speak ZooKeeper's protocol")

// ErrNoAnswer says that a server has let the time for an answer pass.
var ErrNoAnswer = errors.New("no reply in time")

// A handshake's answer has 36 or 37 bytes; servers to come may add to it.
const (
	greetingBytesMin = 4 + 4 + 8 + 4
	greetingBytesMax = 1024
)

// CheckGreeting checks the first bytes that arrive on a connection, before a
// length in them is believed and waited for. Fewer than four tell nothing yet.
func CheckGreeting(first []byte) error {
	if len(first) < 4 {
		return nil
	}
	length := be.Uint32(first)
	if length >= greetingBytesMin && length <= greetingBytesMax {
		return nil
	}
	const shown = 16
	what := fmt.Sprintf("its response starts with %q", first[:min(len(first), shown)])
	const settings = 4 // type of an HTTP/2 frame, which every such connection begins with
	switch {
	case bytes.HasPrefix(first, []byte("HTTP")):
		what = "it responds with HTTP, like etcd or an admin port"
	case first[3] == settings && length>>8 <= greetingBytesMax:
		what = "it responds with HTTP/2, like etcd"
	case first[0] == 0x15 || first[0] == 0x16:
		what = "it responds with TLS; try --tls"
	}
	return fmt.Errorf("%w: %s", ErrOtherProtocol, what)
}

// ExplainGreeting says what a connection that ends in the handshake may mean.
func ExplainGreeting(err error) error {
	if ClosedByConnLimit(err) {
		return fmt.Errorf("the server closed the connection during the handshake (%w); it may have no quorum, require TLS (--tls), not be a "+
			"ZooKeeper server, or have reached its limit per client address; to lift the limit, %s", err, ConnLimitRemedy)
	}
	return err
}

// ExplainDial says what to look at when nothing can be connected to.
func ExplainDial(err error) error {
	return fmt.Errorf("%w; is a server running there? Set the address with --servers", err)
}

const (
	// SilenceLimit is how long a server may be silent after the handshake until
	// it is asked whether it is an HTTP server, and httpLimit how long that takes.
	SilenceLimit = 2 * time.Second
	httpLimit    = time.Second
)

// SpeaksHTTP asks whether something is an HTTP server. Such as etcd say nothing
// at all to a handshake, but wait for more.
func SpeaksHTTP(address string) bool {
	conn, err := net.DialTimeout("tcp", address, httpLimit)
	if err != nil {
		return false
	}
	defer conn.Close()
	var first [4]byte
	if err = conn.SetDeadline(time.Now().Add(httpLimit)); err == nil {
		_, err = io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n")
	}
	if err == nil {
		_, err = io.ReadFull(conn, first[:])
	}
	return err == nil && CheckGreeting(first[:]) != nil && string(first[:]) == "HTTP"
}

// ExplainSilence finds out why servers do not answer the handshake.
func ExplainSilence(err error, addresses ...string) error {
	for _, address := range addresses {
		if SpeaksHTTP(address) {
			return fmt.Errorf("%w: %s is an HTTP server, such as etcd or an admin port", ErrOtherProtocol, address)
		}
	}
	return fmt.Errorf("%w; the server may be overloaded, or may not be a ZooKeeper server", err)
}
