//go:build full

package servertest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"
)

// echoAt starts an echo server on a member's host, and returns a connection to it from the clients' host.
func echoAt(t *testing.T, m *Member) net.Conn {
	t.Helper()
	var l net.Listener
	var err error
	if m.OnHost(func() { l, err = net.Listen("tcp", m.Address()) }); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		if conn, err := l.Accept(); err == nil {
			defer conn.Close()
			_, _ = io.Copy(conn, conn)
		}
	}()
	conn, err := m.e.Dial(Context(t), m.Address())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// TestNetwork checks that separate hosts drop and delay the selected packets, and no others.
func TestNetwork(t *testing.T) {
	t.Parallel()
	e := New(t, Options{Voters: 2, Program: TroupeAt("never started"), Faults: true})
	e.needSeparateHosts()
	near, far := e.Members[0], e.Members[1]
	a, b := echoAt(t, near), echoAt(t, far)
	echo := func(conn net.Conn, limit time.Duration) error {
		conn.SetDeadline(time.Now().Add(limit))
		if _, err := conn.Write([]byte{1}); err != nil {
			return err
		}
		_, err := io.ReadFull(conn, make([]byte, 1))
		return err
	}
	if err := errors.Join(echo(a, Timeout), echo(b, Timeout)); err != nil {
		t.Fatalf("without faults: %v", err)
	}
	e.DropClients(near, false, true)
	if err := echo(a, 300*time.Millisecond); err == nil {
		t.Error("a reply arrived over a link that drops all packets")
	}
	if err := echo(b, Timeout); err != nil {
		t.Errorf("the other link: %v", err)
	}
	e.Heal()
	if err := echo(a, Timeout); err != nil {
		t.Errorf("after Heal: %v", err)
	}
	e.network.slow(nil, far, 50*time.Millisecond)
	e.network.slow(far, nil, 50*time.Millisecond)
	start := time.Now()
	if err := echo(b, Timeout); err != nil || time.Since(start) < 100*time.Millisecond { // load can only lengthen this time
		t.Errorf("over a link with a delay of 50 ms in each direction: %v after %v", err, time.Since(start))
	}
	e.Heal()
	e.DropClients(far, true, true)
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if conn, err := e.Dial(ctx, far.Address()); err == nil {
		_ = conn.Close()
		t.Error("a connection was opened over a link that drops all packets")
	}
}

// skipRecorder records the reason of a skip and lets the test continue.
type skipRecorder struct {
	testing.TB
	reason string
}

func (r *skipRecorder) Skipf(format string, args ...any) { r.reason = fmt.Sprintf(format, args...) }

func TestNetworkFaultWithoutSeparateHostsSkips(t *testing.T) {
	t.Parallel()
	r := &skipRecorder{TB: t}
	e := New(r, Options{Voters: 2, Program: TroupeAt("never started"), Faults: true})
	e.notSeparate = errors.New("not root")
	if e.Partition(e.Members[0], e.Members[1]); !strings.Contains(r.reason, "not root") {
		t.Errorf("the reason for the skip is %q", r.reason)
	}
}
