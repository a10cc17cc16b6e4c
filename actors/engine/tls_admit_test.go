package engine

import (
	"testing"
	"testing/synctest"
	"time"
)

// arrival is an accepted socket that nothing reads.
type arrival struct {
	idleTransport
	input, ended, closed bool
}

func (a *arrival) peek() (input, ended bool) { return a.input, a.ended }
func (a *arrival) Close()                    { a.closed = true }

func TestAdmissionHoldsBackAHerd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		port, overloaded := testPort(), false
		port.Handshakes.arrivals.free = 1
		port.Handshakes.OnOverload(func() { overloaded = true })
		var last *tlsTransport
		arrive := func(a arrival) *arrival {
			port.Admit(&a, func(t Transport) { last = t.(*tlsTransport) })
			return &a
		}
		arrive(arrival{}) // a silent client takes no slot
		first, old, newer := arrive(arrival{input: true}), arrive(arrival{input: true}), arrive(arrival{input: true})
		gone := arrive(arrival{input: true, ended: true})
		if last.inner != first || overloaded {
			t.Fatalf("admitted %+v instead of the first connection with input; overloaded: %v", last.inner, overloaded)
		}
		<-time.After(overloadWait)
		last.Close()
		if last.inner != newer || !gone.closed || !overloaded {
			t.Fatalf("the newest live connection is admitted: %v, closed the gone one: %v", last.inner == newer, gone.closed)
		}
		<-time.After(maxHandshakeWait)
		last.asleep()
		if last.inner != newer || !old.closed || port.Handshakes.arrivals.free != 1 {
			t.Errorf("closed the old connection: %v, free slots: %d", old.closed, port.Handshakes.arrivals.free)
		}
	})
}

func TestBlockedVerificationHoldsBackNoConnection(t *testing.T) {
	synctest.Test(t, blockedVerification)
}

func blockedVerification(t *testing.T) {
	port := testPort()
	port.Handshakes.arrivals.free = 1
	var admitted []Transport
	for range 3 {
		port.Admit(&arrival{input: true}, func(t Transport) { admitted = append(admitted, t) })
	}
	expect := func(n int) {
		t.Helper()
		if len(admitted) != n {
			t.Fatalf("admitted %d connections, want %d", len(admitted), n)
		}
	}
	_ = port.Handshakes.Outside(func() error {
		expect(2)
		return nil
	})
	admitted[0].Close()
	expect(2)
	admitted[1].Close()
	expect(3)
}

func TestAbortedHandshakeCountsAsOverload(t *testing.T) {
	port, overloaded := &TLSPort{Handshakes: NewHandshakes(1)}, false
	port.Handshakes.OnOverload(func() { overloaded = true })
	for i, want := range []bool{false, true} {
		side := port.Wrap(idleTransport{}).(*tlsTransport)
		side.phase, side.received = tlsHandshaking, func([]byte, error) {}
		side.asleep()
		if overloaded != want {
			t.Errorf("overloaded is %v with %d waiting handshakes", overloaded, i+1)
		}
	}
}
