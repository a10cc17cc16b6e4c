package engine

// Transport is one peer's byte stream: a TCP socket, or a stream of the simulation.
type Transport interface {
	// Remote is the address of the other side, ip:port.
	Remote() string
	// Start begins to read. received gets each chunk that arrives, and owns it. Its last call has no chunk and tells of the
	// end of the stream; err is nil if the other side has closed it. received runs on a goroutine of the transport.
	Start(received func(chunk []byte, err error))
	// TryWrite writes what fits at once and never blocks. n < len(b) means that the rest has to wait.
	TryWrite(b []byte) (n int, err error)
	// WriteRest writes b without blocking its caller, then calls done.
	WriteRest(b []byte, done func(err error))
	// Pause stops or resumes reading. A read that is under way may still deliver its chunk.
	Pause(stop bool)
	// Close ends the stream in both directions; received hears of it.
	Close()
}

// Acceptor accepts the connections that peers open.
type Acceptor interface {
	// Start begins to accept. accepted gets each connection, on a goroutine of the acceptor. failed is called when accepting
	// has failed; it is tried again.
	Start(accepted func(Transport), failed func(error))
	// Addr is where clients connect to: host:port.
	Addr() string
	// Close stops accepting.
	Close()
}

// TryWriteParts is TryWrite of several pieces of memory, with one system call where that is possible.
func TryWriteParts(t Transport, parts [][]byte) (n int, err error) {
	if t, ok := t.(interface {
		tryWriteParts(parts [][]byte) (n int, err error)
	}); ok {
		return t.tryWriteParts(parts)
	}
	for _, part := range parts {
		m, err := t.TryWrite(part)
		if n += m; m < len(part) || err != nil {
			return n, err
		}
	}
	return n, nil
}

// NextTurn calls fn when the loop that waits for the transport's socket has looked after its other sockets. It returns false, and
// calls nothing, if no loop does.
func NextTurn(t Transport, fn func()) bool {
	waits, ok := t.(interface{ nextTurn(fn func()) bool })
	return ok && waits.nextTurn(fn)
}

// nextTurn is for NextTurn. TLS needs a loop for that, too.
func (t *tlsTransport) nextTurn(fn func()) bool { return t.loop != nil && NextTurn(t.inner, fn) }

// LocalAddress returns the ip:port of this side of a transport, or "" if it is unknown. The transport's actor calls it.
func LocalAddress(t Transport) string {
	if socket, ok := t.(interface{ local() string }); ok {
		return socket.local()
	}
	return ""
}

func (t *tlsTransport) local() string { return LocalAddress(t.inner) }

func (t *tcpTransport) local() string { return t.conn.LocalAddr().String() }
