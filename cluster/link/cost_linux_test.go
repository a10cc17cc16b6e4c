package link_test

import (
	"fmt"
	"os"
	"runtime/metrics"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
)

// processCosts returns the number of goroutines that this process has created, and of its reading and writing system calls.
func processCosts(t *testing.T) (goroutines, calls uint64) {
	t.Helper()
	text, err := os.ReadFile("/proc/self/io")
	if err != nil {
		t.Skip("the kernel does not count system calls: ", err)
	}
	var bytes, reads, writes uint64
	if _, err := fmt.Sscanf(string(text), "rchar: %d\nwchar: %d\nsyscr: %d\nsyscw: %d", &bytes, &bytes, &reads, &writes); err != nil {
		t.Fatal(err)
	}
	created := []metrics.Sample{{Name: "/sched/goroutines-created:goroutines"}}
	metrics.Read(created)
	return created[0].Value.Uint64(), reads + writes
}

// connectEnds returns the dialed end of a new connection, and calls start with the accepted end.
func connectEnds(t *testing.T, n link.Network, start func(engine.Transport)) engine.Transport {
	t.Helper()
	acceptor, err := n.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(acceptor.Close)
	acceptor.Start(start, func(err error) { t.Error(err) })
	var dialed engine.Transport
	done := make(chan error)
	n.Dial(acceptor.Addr(), time.Minute, func(transport engine.Transport, err error) {
		dialed = transport
		done <- err
	})
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	return dialed
}

// exchangeCosts returns the costs of `count` writes, with which the two ends of a connection reply to each other on one loop.
func exchangeCosts(t *testing.T, n link.Network, count int) (goroutines, calls uint64) {
	t.Helper()
	host, _ := realHost(t, n, 1, link.DefaultListenerOptions())
	loop, left, done := host.Rt.Dispatchers.Conn(0), 0, make(chan error, 4)
	write := func(end engine.Transport) {
		if written, err := end.TryWrite(make([]byte, 100)); written != 100 {
			done <- fmt.Errorf("an idle connection accepted %d of 100 bytes immediately (error: %w)", written, err)
		}
	}
	start := func(end engine.Transport) engine.Transport {
		end = host.Rt.OnConnLoop(0, end)
		received := 0
		end.Start(func(chunk []byte, err error) {
			if len(chunk) == 0 {
				done <- fmt.Errorf("the connection has ended (error: %w)", err)
				return
			}
			// The check for a SASL login delivers the first bytes of a connection as a chunk of their own.
			received += len(chunk)
			if received%100 != 0 {
				return
			}
			left--
			if left == 0 {
				done <- nil
				return
			}
			write(end)
		})
		return end
	}
	dialed := connectEnds(t, n, func(end engine.Transport) { loop.Schedule(func() { start(end) }) })
	loop.Schedule(func() { dialed = start(dialed) })
	exchange := func(count int) {
		loop.Schedule(func() {
			left = count
			write(dialed)
		})
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
	exchange(2) // completes the handshake
	goroutinesBefore, callsBefore := processCosts(t)
	exchange(count)
	goroutines, calls = processCosts(t)
	return goroutines - goroutinesBefore, calls - callsBefore
}

// With TLS, SASL and port unification, a message costs what it costs in plaintext: one write, one read and no goroutine.
func TestWriteCostsTwoSystemCalls(t *testing.T) {
	const writes = 2000
	tls := newAuthority(t).issue("both", soon(), "127.0.0.1")
	for login, s := range map[string]*link.SASL{"no SASL": nil, "optional SASL": saslFor("", false), "SASL": saslFor("secret", true)} {
		networks := saslNetworks(t, tls, s)
		either := tls
		either.AcceptPlain, either.DialPlain, either.TCP.SASL = true, true, s
		networks["either, dialed in plaintext"] = mustTLS(t, either)
		for name, n := range networks {
			t.Run(login+"/"+name, func(t *testing.T) {
				goroutines, calls := exchangeCosts(t, n, writes)
				// The margin is for a loop that goes to sleep, which starts a goroutine.
				if goroutines > writes/4 || calls < 2*writes || calls > 2*writes+writes/4 {
					t.Errorf("%d writes cost %d goroutines and %d system calls", writes, goroutines, calls)
				}
			})
		}
	}
}
