package mixed

import (
	"encoding/binary"
	"io"
	"net"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// A proxy forwards the connections of one participant, and records the watches that the server has confirmed. The four-letter words
// cannot replace it, because ZooKeeper does not list watches on children.
type proxy struct {
	address string
	watched sync.Map // the keys are paths
}

func startProxy(t *testing.T, server string) *proxy {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	p := &proxy{address: listener.Addr().String()}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go p.serve(conn, server)
		}
	}()
	return p
}

func (p *proxy) serve(client net.Conn, address string) {
	defer client.Close()
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	var requested sync.Map // from xid to path
	go func() {
		defer server.Close()
		forward(server, client, func(xid uint32, request []byte) {
			if path := watchedPath(request); path != "" {
				requested.Store(xid, path)
			}
		})
	}()
	forward(client, server, func(xid uint32, _ []byte) {
		if path, ok := requested.LoadAndDelete(xid); ok {
			p.watched.Store(path, true)
		}
	})
}

// forward copies frames until a connection ends. It passes each frame after the handshake to inspect before it sends the frame.
func forward(to io.Writer, from io.Reader, inspect func(xid uint32, rest []byte)) {
	for handshake := true; ; handshake = false {
		frame := make([]byte, 4)
		if _, err := io.ReadFull(from, frame); err != nil {
			return
		}
		frame = append(frame, make([]byte, binary.BigEndian.Uint32(frame))...)
		if _, err := io.ReadFull(from, frame[4:]); err != nil {
			return
		}
		if !handshake {
			inspect(binary.BigEndian.Uint32(frame[4:]), frame[8:])
		}
		if _, err := to.Write(frame); err != nil {
			return
		}
	}
}

// watchedPath returns the path on which a request sets a watch, or "". The request starts with its operation code.
func watchedPath(request []byte) string {
	switch op := messages.OpCode(binary.BigEndian.Uint32(request)); op {
	case messages.OpExists, messages.OpGetData, messages.OpGetChildren, messages.OpGetChildren2, messages.OpAddWatch:
		end := 8 + binary.BigEndian.Uint32(request[4:])
		if op == messages.OpAddWatch || request[end] != 0 {
			return string(request[8:end])
		}
	}
	return ""
}
