package servertest

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

// Wire is a connection on which a test sends frames of its own, such as those of package jutetest. It never pings or reconnects.
type Wire struct {
	net.Conn
	T testing.TB
}

// DialWire returns a connection without a session. Its deadline is Timeout from now, and it is closed when the test ends.
func DialWire(t testing.TB, address string) *Wire {
	t.Helper()
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	if err := c.SetDeadline(time.Now().Add(Timeout)); err != nil {
		t.Fatal(err)
	}
	return &Wire{Conn: c, T: t}
}

// SessionWire is like DialWire, but opens a new session with the given timeout.
func SessionWire(t testing.TB, address string, timeout time.Duration) *Wire {
	t.Helper()
	w := DialWire(t, address)
	if r, err := w.Open(timeout); err != nil || r.Session == 0 {
		t.Fatalf("handshake: %+v, %v", r, err)
	}
	return w
}

// Open requests a new session and returns the response.
func (w *Wire) Open(timeout time.Duration) (jute.ConnectResponse, error) {
	return w.Handshake(timeout, 0, make([]byte, messages.PasswordLength))
}

// Handshake requests the given session, or a new one if id is 0, and returns the response.
func (w *Wire) Handshake(timeout time.Duration, id messages.SessionID, password []byte) (jute.ConnectResponse, error) {
	r := jute.ConnectRequest{Timeout: int32(timeout.Milliseconds()), Session: id, Password: password, HasReadOnly: true}
	w.Send(jutetest.Frame(r.Append(nil)))
	response, err := w.Frame()
	if err != nil {
		return jute.ConnectResponse{}, err
	}
	return jute.DecodeConnectResponse(response)
}

// Send writes b. It ignores errors, because the next read reports a closed connection.
func (w *Wire) Send(b []byte) { _, _ = w.Write(b) }

// Frame reads one frame, and returns it without its length prefix.
func (w *Wire) Frame() ([]byte, error) { return jutetest.ReadFrame(w, jutetest.MaxFrame) }

// Next reads the next reply or watch event.
func (w *Wire) Next() (jutetest.Reply, error) {
	frame, err := w.Frame()
	if err != nil {
		return jutetest.Reply{}, err
	}
	return jutetest.DecodeReply(frame)
}

// Reply skips frames up to the reply with the given xid, and returns that reply.
func (w *Wire) Reply(xid int32) (jutetest.Reply, error) {
	for {
		if r, err := w.Next(); err != nil || r.Xid == xid {
			return r, err
		}
	}
}

// MustEnd fails the test unless the server closes the connection. It discards all frames until then.
func (w *Wire) MustEnd(why string) {
	w.T.Helper()
	if _, err := io.Copy(io.Discard, w); errors.Is(err, os.ErrDeadlineExceeded) {
		w.T.Errorf("%s: the server did not close the connection within %v", why, Timeout)
	}
}

// MustServe fails the test unless a request on the connection succeeds.
func (w *Wire) MustServe(why string) {
	w.T.Helper()
	const xid = 77
	w.Send(jutetest.Request(xid, messages.OpExists, (&jute.PathWatch{Path: []byte("/")}).Append(nil)))
	if r, err := w.Reply(xid); err != nil || r.Err != messages.ErrOK {
		w.T.Errorf("%s: exists / returned %v, %v", why, r.Err, err)
	}
}
