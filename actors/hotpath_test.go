package actors_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// wire is an acceptor with one connection, and that connection. The connection's actor gets what the test gives the wire;
// what the actor writes is counted, and kept until the next write. Unlike the network of actortest it allocates nothing
// itself.
type wire struct {
	accepted func(engine.Transport)
	received func([]byte, error)
	written  []byte
	writes   int
}

func (w *wire) Remote() string                       { return "127.0.0.1:10001" }
func (w *wire) Pause(bool)                           {}
func (w *wire) Close()                               {}
func (w *wire) Addr() string                         { return "127.0.0.1:1" }
func (w *wire) WriteRest([]byte, func(error))        { panic("a wire takes everything at once") }
func (w *wire) TryWrite(b []byte) (n int, err error) { w.take(b); return len(b), nil }

func (w *wire) take(b []byte) {
	w.written = append(w.written[:0], b...)
	w.writes++
}

// oneConnection is the wire as an acceptor: its Start is another one.
type oneConnection struct{ *wire }

func (d oneConnection) Start(accepted func(engine.Transport), _ func(error)) { d.accepted = accepted }

// theConn is the wire as a transport.
type theConn struct{ *wire }

func (c theConn) Start(received func([]byte, error)) { c.received = received }

// hotPath is a standalone server on one goroutine and a client that asks it the same again and again.
type hotPath struct {
	*pipeline
	*wire
}

func newHotPath(t testing.TB) *hotPath {
	w := &wire{}
	h := &hotPath{newPipeline(t, pipelineOptions{acceptor: oneConnection{w}}), w}
	h.accepted(theConn{w})
	h.pipeline.settle()
	r := jute.ConnectRequest{Timeout: 10_000, Password: make([]byte, 16), HasReadOnly: true}
	h.send(frameOf(r.Append(nil)))
	for i := range 8 {
		h.send(hotRequest(messages.OpCreate, createRequest(fmt.Sprintf("/n%d", i), 0)))
	}
	h.send(hotRequest(messages.OpSetData, setRequest("/n0", string(make([]byte, 100)), -1)))
	watch := jute.PathMode{Path: "/n2", Mode: int32(messages.WatchPersistent)}
	h.send(hotRequest(messages.OpAddWatch, watch.Append(nil)))
	return h
}

func hotRequest(op messages.OpCode, body []byte) []byte {
	return frameOf(append(jute.AppendRequestHeader(nil, jute.RequestHeader{Xid: 1, Op: op}), body...))
}

// send gives a chunk to the connection, and runs until the answers to everything in it are written at once.
func (h *hotPath) send(chunk []byte) {
	h.writes = 0
	h.received(chunk, nil)
	h.steps.Settle()
	if h.writes != 1 {
		h.t.Fatalf("a chunk of requests was answered by %d writes, want 1", h.writes)
	}
}

// answers checks that so many replies have come, each with this code.
func (h *hotPath) answers(n int, code messages.ErrCode) {
	h.t.Helper()
	split, got := jute.Splitter{}, 0
	if err := split.Feed(bytes.Clone(h.written)); err != nil {
		h.t.Fatal(err)
	}
	for {
		frame, ok := split.Next()
		if !ok {
			break
		}
		d := jute.NewDecoder(frame)
		r := jute.DecodeReplyHeader(&d)
		if r.Xid == messages.XidWatchEvent {
			continue
		}
		if got++; r.Err != code {
			h.t.Fatalf("reply %d has code %v, want %v", got, r.Err, code)
		}
	}
	if got != n {
		h.t.Fatalf("%d replies, want %d", got, n)
	}
}

// hotBatch is how many requests a busy client has on their way at once.
const hotBatch = 64

// hotRequests are the most frequent requests of a busy server, and how many allocations each may cost, from the chunk that
// the connection's actor gets to the bytes of the replies at the socket, for one request and for a batch of hotBatch.
//
// A read has 1, however many there are in the batch: the message with the chunk. One that leaves a watch has another one, with
// the frames from the final stage. The request itself needs none: its path is looked up where it was read, and the reply is written into a
// buffer that is reused, as are the batches.
//
// A write has those two, and in prep its path and its data (which the tree copies), the transaction and its encoded form: 4
// for each write of a batch. The rest are messages between the five stages, prep's list of proposals, which the commit
// processor's deliveries refer to, and what the disk in memory allocates itself. One more of each may be a batch that the
// garbage collector has taken.
var hotRequests = []struct {
	name      string
	op        messages.OpCode
	body      []byte
	code      messages.ErrCode
	one, many float64
}{
	{"ping", messages.OpPing, nil, messages.ErrOK, 2, 2},
	{"get", messages.OpGetData, getRequest("/n0", false), messages.ErrOK, 2, 2},
	{"get-missing", messages.OpGetData, getRequest("/missing", false), messages.ErrNoNode, 2, 2},
	{"get-watch-again", messages.OpGetData, getRequest("/n0", true), messages.ErrOK, 3, 3},
	{"exists", messages.OpExists, getRequest("/n0", false), messages.ErrOK, 2, 2},
	{"children", messages.OpGetChildren2, getRequest("/", false), messages.ErrOK, 2, 2},
	{"set", messages.OpSetData, setRequest("/n1", string(make([]byte, 100)), -1), messages.ErrOK, 14, 60 + 4*hotBatch},
	{"set-watched", messages.OpSetData, setRequest("/n2", string(make([]byte, 100)), -1), messages.ErrOK, 14, 60 + 4*hotBatch},
	{"multi", messages.OpMulti, hotMulti(), messages.ErrOK, 60, 60 + 48*hotBatch},
	{"set-long-acl", messages.OpSetACL, hotLongACL(), messages.ErrOK, 20, 60 + 8*hotBatch},
}

// hotMulti returns a multi that creates five nodes and deletes them.
func hotMulti() []byte {
	ops := make([]jute.MultiOp, 10)
	for i := range 5 {
		path := fmt.Sprintf("/n3/part-%d", i)
		create := jute.CreateRequest{Path: path, Data: make([]byte, 100), ACL: messages.WorldACL(messages.PermAll)}
		ops[i] = jute.MultiOp{Op: messages.OpCreate, Record: create}
		ops[5+i] = jute.MultiOp{Op: messages.OpDelete, Record: jute.PathVersion{Path: path, Version: -1}}
	}
	return jute.AppendMulti(nil, ops)
}

// hotLongACL returns a setACL request whose entries must not cost an allocation each.
func hotLongACL() []byte {
	r := jute.SetACLRequest{Path: "/n4", ACL: messages.WorldACL(messages.PermAll), Version: -1}
	for i := range 20 {
		r.ACL = append(r.ACL, messages.ACL{Perms: messages.PermRead, ID: messages.Identity{Scheme: "digest", ID: fmt.Sprint("user:", i)}})
	}
	return r.Append(nil)
}

func TestAllocationsOfRequests(t *testing.T) {
	if actortest.RaceDetector {
		t.Skip("the race detector allocates on its own account")
	}
	for _, r := range hotRequests {
		for n, most := range map[int]float64{1: r.one, hotBatch: r.many} {
			h := newHotPath(t)
			chunk := bytes.Repeat(hotRequest(r.op, r.body), n)
			for range 100 { // until all buffers have the size that they need
				h.send(chunk)
			}
			got := testing.AllocsPerRun(200, func() { h.send(chunk) })
			h.answers(n, r.code)
			if got > most {
				t.Errorf("%s, %d at once: %v allocations, at most %v are known (see hotRequests; "+
					"go test ./actors -run '^$' -bench HotPath -memprofile shows where they are)", r.name, n, got, most)
			}
		}
	}
}

// BenchmarkHotPath measures the same without sockets, disk and other goroutines, in operations: what the stages cost.
func BenchmarkHotPath(b *testing.B) {
	for _, r := range hotRequests {
		for _, n := range []int{1, hotBatch} {
			b.Run(fmt.Sprintf("%s/%d", r.name, n), func(b *testing.B) {
				h := newHotPath(b)
				chunk := bytes.Repeat(hotRequest(r.op, r.body), n)
				b.ReportAllocs()
				for b.Loop() {
					h.send(chunk)
				}
				h.answers(n, r.code)
			})
		}
	}
}
