//go:build full

package subject

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/servertest"
)

// connect returns both ends of a relayed connection.
func connect(t testing.TB, roundTrip time.Duration) (near, far *net.TCPConn, stop func()) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	near, stop = dialThrough(t, listener.Addr().String(), roundTrip)
	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return near, conn.(*net.TCPConn), stop
}

func dialThrough(t testing.TB, target string, roundTrip time.Duration) (near *net.TCPConn, stop func()) {
	t.Helper()
	address := freeAddress(t)
	stop, err := StartRelay(address, target, roundTrip)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn.(*net.TCPConn), stop
}

func freeAddress(t testing.TB) string {
	return "127.0.0.1:" + strconv.Itoa(servertest.FreePorts(t, 1)[0])
}

func echo(conn *net.TCPConn) {
	_, _ = io.Copy(conn, conn)
	_ = conn.Close()
}

func ping(t testing.TB, conn net.Conn) {
	t.Helper()
	b := []byte{1}
	_, errWrite := conn.Write(b)
	_, errRead := conn.Read(b)
	if err := errors.Join(errWrite, errRead); err != nil {
		t.Fatal(err)
	}
}

func TestReplyIsNeverEarly(t *testing.T) {
	const roundTrip = 30 * time.Millisecond
	near, far, _ := connect(t, roundTrip)
	go echo(far)
	began := time.Now()
	ping(t, near)
	if took := time.Since(began); took < roundTrip {
		t.Errorf("the reply arrived after %v, want at least %v", took, roundTrip)
	}
}

func TestDataLargerThanTheBufferArrivesBeforeTheEnd(t *testing.T) {
	near, far, _ := connect(t, time.Millisecond)
	go echo(far)
	sent := make([]byte, 4*spareBlocks*blockBytes+1)
	_, _ = rand.Read(sent)
	go func() {
		_, _ = near.Write(sent)
		_ = near.CloseWrite()
	}()
	if got, err := io.ReadAll(near); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("received %d bytes that differ from the %d sent: %v", len(got), len(sent), err)
	}
}

// A pipe has no buffer, so the writes succeed only if the relay reads while nothing is delivered.
func TestReadingContinuesUpToTheLimit(t *testing.T) {
	const limit = 3
	sender, from := net.Pipe()
	chunks := make(chan chunk, maxChunks)
	inUse := make(chan struct{}, limit)
	go receive(from, time.Hour, chunks, inUse)
	if _, err := sender.Write(make([]byte, limit*blockBytes)); err != nil {
		t.Fatal(err)
	}
	_ = sender.SetWriteDeadline(time.Now().Add(50 * time.Millisecond))
	if _, err := sender.Write([]byte{1}); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a write beyond the limit returned %v, want it to block", err)
	}
	_ = sender.Close()
	<-inUse
}

func TestRefusedConnectionEnds(t *testing.T) {
	near, _ := dialThrough(t, freeAddress(t), 100*time.Millisecond)
	if _, err := near.Read(make([]byte, 1)); err == nil {
		t.Error("the connection has delivered data")
	}
}

func TestStopEndsABlockedConnection(t *testing.T) {
	near, far, stop := connect(t, time.Millisecond)
	ended := make(chan error)
	go func() {
		_, err := io.Copy(near, rand.Reader)
		ended <- err
	}()
	if _, err := far.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	stop()
	if err := <-ended; err == nil {
		t.Error("the endless copy has ended without an error")
	}
}

func BenchmarkRoundTrip(b *testing.B) {
	for _, roundTrip := range []time.Duration{time.Millisecond, 20 * time.Millisecond, 200 * time.Millisecond} {
		b.Run(roundTrip.String(), func(b *testing.B) {
			near, far, _ := connect(b, roundTrip)
			go echo(far)
			for b.Loop() {
				ping(b, near)
			}
		})
	}
}
