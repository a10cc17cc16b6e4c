//go:build unix

package benchtest

import (
	"encoding/binary"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
)

var be = binary.BigEndian

// Fake speaks just enough of the protocol, and answers wrongly when it is told to.
type Fake struct {
	listener net.Listener // of the first address
	Mu       sync.Mutex
	Nodes    map[string][]byte
	versions map[string]int32
	zxid     int64
	Requests int
	Pings    int
	Sessions int64
	Watchers map[string][]net.Conn
	// EventKind is the type in each watch event.
	EventKind int32
	// Forgetful says that sessions have expired when they are resumed.
	Forgetful bool
	// Spoil changes or withholds the answer to request number n (from 1, over
	// all sessions). It returns nil to hang up.
	Spoil func(n int, op int32, answer []byte) []byte
}

// StartFake starts a fake server that spoils answers, unless that is nil.
func StartFake(t *testing.T, spoil func(n int, op int32, answer []byte) []byte) *Fake {
	t.Helper()
	f := &Fake{Nodes: make(map[string][]byte), Watchers: make(map[string][]net.Conn), EventKind: wire.EventDataChanged, Spoil: spoil}
	f.versions = make(map[string]int32)
	f.listener, _ = f.Listen(t)
	return f
}

// Listen opens one more address of the server, as if it were one of an ensemble.
// The function returned shuts it with all its connections, as a kill does.
func (f *Fake) Listen(t *testing.T) (l net.Listener, shut func()) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var open []net.Conn
	closed := false
	var wait sync.WaitGroup
	wait.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			mu.Lock()
			open = append(open, c)
			if closed { // it was accepted just before shut
				c.Close()
			}
			mu.Unlock()
			wait.Go(func() {
				defer c.Close()
				f.serve(c)
			})
		}
	})
	shut = func() {
		l.Close()
		mu.Lock()
		defer mu.Unlock()
		closed = true
		for _, c := range open {
			c.Close()
		}
	}
	t.Cleanup(func() {
		l.Close()
		wait.Wait()
	})
	return l, shut
}

// Address is where clients find the server.
func (f *Fake) Address() string { return f.listener.Addr().String() }

// Config is a short run against the fake.
func (f *Fake) Config() load.Config { return Config(f.Address()) }

// Paths returns the number of nodes below a prefix.
func (f *Fake) Paths(prefix string) (n int) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	for path := range f.Nodes {
		if strings.HasPrefix(path, prefix) {
			n++
		}
	}
	return n
}

func (f *Fake) serve(c net.Conn) {
	connect, err := wire.ReadFrame(c)
	if err != nil {
		return
	}
	if _, err := c.Write(f.greeting(connect)); err != nil {
		return
	}
	for {
		body, err := wire.ReadFrame(c)
		if err != nil || len(body) < 8 {
			return
		}
		if op := int32(be.Uint32(body[4:])); !f.handle(c, int32(be.Uint32(body)), op, body[8:]) || op == wire.OpClose.Code() {
			return
		}
	}
}

// handle answers one request and fires the watches that it sets off, in one
// order for all connections. It reports false when the connection is to end.
func (f *Fake) handle(c net.Conn, xid, op int32, record []byte) bool {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	answer := f.answer(xid, op, record)
	if answer == nil {
		return false
	}
	if _, err := c.Write(append(be.AppendUint32(nil, uint32(len(answer))), answer...)); err != nil {
		return false
	}
	if len(record) < 5 {
		return true
	}
	path := string(record[4 : 4+be.Uint32(record)])
	switch {
	case op == wire.OpWatch.Code() && record[len(record)-1] == 1:
		f.Watchers[path] = append(f.Watchers[path], c)
	case op == wire.OpSet.Code():
		event := f.event(path)
		for _, watcher := range f.Watchers[path] {
			_, _ = watcher.Write(event)
		}
		delete(f.Watchers, path)
	}
	return true
}

// event is the frame that tells a watcher of a set.
func (f *Fake) event(path string) []byte {
	b := be.AppendUint32(nil, uint32(wire.ReplyHeaderBytes+12+len(path)))
	b = be.AppendUint32(b, ^uint32(0))
	b = be.AppendUint64(b, ^uint64(0))
	b = be.AppendUint32(b, wire.CodeOK)
	b = be.AppendUint32(b, uint32(f.EventKind))
	return wire.AppendString(be.AppendUint32(b, wire.EventStateConnected), path)
}

// greeting opens a session, or resumes one for whoever knows its password.
func (f *Fake) greeting(connect []byte) []byte {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	id := int64(be.Uint64(connect[16:]))
	if id == 0 {
		f.Sessions++
		id = f.Sessions
	} else if zxid := int64(be.Uint64(connect[4:])); zxid > f.zxid || int64(be.Uint64(connect[28:])) != id || f.Forgetful {
		id = 0
	}
	b := wire.Greeting()
	copy(b[8:12], connect[12:16]) // the timeout is granted as asked for
	if id == 0 {
		be.PutUint32(b[8:], 0) // no timeout: refused
	}
	be.PutUint64(b[12:], uint64(id))
	be.PutUint64(b[24:], uint64(id)) // the first half of the password
	return b
}

// answer executes one request.
func (f *Fake) answer(xid, op int32, record []byte) []byte {
	f.Requests++
	if op == wire.OpPing.Code() {
		f.Pings++
	}
	f.zxid++
	code, out := f.execute(op, record)
	b := be.AppendUint32(nil, uint32(xid))
	b = be.AppendUint64(b, uint64(f.zxid))
	b = append(be.AppendUint32(b, uint32(code)), out...)
	if f.Spoil != nil {
		b = f.Spoil(f.Requests, op, b)
	}
	return b
}

func (f *Fake) execute(op int32, record []byte) (code int32, out []byte) {
	switch op {
	case wire.OpPing.Code(), wire.OpClose.Code():
		return wire.CodeOK, nil
	case wire.OpSync.Code():
		return wire.CodeOK, record
	}
	n := int(be.Uint32(record))
	path, rest := string(record[4:4+n]), record[4+n:]
	data, exists := f.Nodes[path]
	switch {
	case op == wire.OpCreate.Code() && exists:
		return wire.CodeNodeExists, nil
	case op != wire.OpCreate.Code() && !exists:
		return wire.CodeNoNode, nil
	case op == wire.OpSet.Code():
		if want := int32(be.Uint32(rest[len(rest)-4:])); want != -1 && want != f.versions[path] {
			return int32(messages.ErrBadVersion), nil
		}
		f.versions[path]++
	}
	if op == wire.OpCreate.Code() || op == wire.OpSet.Code() {
		data = append([]byte(nil), rest[4:4+int(be.Uint32(rest))]...)
		f.Nodes[path] = data
	}
	switch op {
	case wire.OpCreate.Code():
		return wire.CodeOK, wire.AppendString(nil, path)
	case wire.OpDelete.Code():
		delete(f.Nodes, path)
		delete(f.versions, path)
		return wire.CodeOK, nil
	case wire.OpGet.Code():
		stat := f.stat(path)
		if string(data) == owned.Marker { // counting is too slow for every key
			be.PutUint32(stat[wire.StatChildrenOffset:], uint32(len(f.children(path))))
		}
		return wire.CodeOK, append(wire.AppendString(nil, string(data)), stat...)
	case int32(messages.OpGetChildren):
		return wire.CodeOK, NamesRecord(f.children(path)...)
	default:
		return wire.CodeOK, f.stat(path)
	}
}

func (f *Fake) children(parent string) (names []string) {
	for path := range f.Nodes {
		if name, ok := strings.CutPrefix(path, parent+"/"); ok && !strings.Contains(name, "/") {
			names = append(names, name)
		}
	}
	return names
}

// stat returns a node's encoded Stat, with its data length and its version.
func (f *Fake) stat(path string) []byte {
	const versionOffset = 32
	b := StatRecord(len(f.Nodes[path]))
	be.PutUint32(b[versionOffset:], uint32(f.versions[path]))
	return b
}
