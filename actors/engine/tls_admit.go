package engine

import "time"

// arrivalsPerSlot is how many admitted connections may wait for each handshake slot. They keep it busy while the loop does other work.
const arrivalsPerSlot = 16

// Admit is like Wrap, but holds the connection back until the server can start its handshake soon. It then calls accepted, on any
// goroutine, or closes the connection if that is gone or too old.
//
// A waiting connection is only a socket, so it costs the loop no time. Otherwise a herd would saturate the loop with actors that never get
// a handshake, and the backlog would move to the kernel's queue, which delivers the oldest connection first.
//
// A connection holds a slot of Handshakes.arrivals until the loop has sent the reply to its first bytes. A connection that has sent nothing
// yet holds none, so a slow client cannot delay the others.
func (p *TLSPort) Admit(t Transport, accepted func(Transport)) {
	h, since := p.Handshakes, time.Now()
	socket, ok := t.(interface{ peek() (input, ended bool) })
	if !ok {
		accepted(p.Wrap(t))
		return
	}
	admit := func(err error) {
		secure := p.Wrap(t).(*tlsTransport)
		secure.arriving = err == nil
		input, ended := socket.peek()
		switch {
		case ended && !p.AcceptPlain && time.Since(since) >= overloadWait: // a plaintext client may still read
			secure.Close()
		case err != nil:
			secure.Close()
			secure.fail(err)
		default:
			if !input {
				secure.endArrival()
			}
			accepted(secure)
		}
	}
	h.arrivals.enter(func(err error) { h.admitting.run(func() { admit(err) }) })
}

// endArrival releases the connection's slot of Handshakes.arrivals, if it has one.
func (t *tlsTransport) endArrival() {
	if t.arriving {
		t.arriving = false
		t.port.Handshakes.arrivals.leave()
	}
}
