package e2e_test

import (
	"net"
	"runtime"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestConnectionLimits: one connection too many is closed at once, also when it has said nothing, and there is room again
// when another one has gone.
func TestConnectionLimits(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"maxClientCnxns", "maxCnxns"} {
		address := servertest.Standalone(t, key+"="+"3").Address()
		var inside []*servertest.Wire
		for range 3 {
			inside = append(inside, servertest.SessionWire(t, address, servertest.Timeout))
		}
		servertest.DialWire(t, address).MustEnd("the fourth connection with " + key)
		for _, w := range inside {
			w.MustServe("a connection within " + key)
		}
		if key == "maxClientCnxns" {
			elsewhere(t, address)
		}
		_ = inside[0].Close()
		servertest.Eventually(t, "room after a connection has gone", func() bool {
			w := servertest.DialWire(t, address)
			r, err := w.Open(servertest.Timeout)
			return err == nil && r.Session != 0
		})
	}
}

// elsewhere connects from another address of the loopback interface, which has a count of its own.
func elsewhere(t *testing.T, address string) {
	t.Helper()
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}
	c, err := d.Dial("tcp", address)
	if err != nil {
		t.Logf("no second loopback address here: %v", err)
		return
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(servertest.Timeout)); err != nil {
		t.Fatal(err)
	}
	w := &servertest.Wire{Conn: c, T: t}
	if r, err := w.Open(servertest.Timeout); err != nil || r.Session == 0 {
		t.Errorf("a client from another address: %+v %v", r, err)
	}
}

// TestSlowReader asks for far more than the server may keep in memory and reads nothing. It is paused, others go on, and
// when it reads at last it gets every answer in order.
func TestSlowReader(t *testing.T) {
	if testing.Short() {
		t.Skip("it measures memory")
	}
	address := servertest.Standalone(t).Address()
	other := servertest.Connect(t, address)
	const size, requests, mostMB = 8 << 10, 40_000, 160 // the answers are 320 MB
	if _, err := other.Create(servertest.Context(t), "/big", make([]byte, size), client.Persistent); err != nil {
		t.Fatal(err)
	}
	slow := servertest.SessionWire(t, address, 2*time.Minute)
	before := heapMB()
	written := make(chan error, 1)
	go func() { written <- pipelineReads(slow, requests) }()

	highest := 0
	progress := func() { _ = slow.SetDeadline(time.Now().Add(servertest.Timeout)) } // the deadline limits each step, not the whole test
	for left := 299; left >= 0; left-- {
		progress()
		if _, err := other.Set(servertest.Context(t), "/big", make([]byte, size), -1); err != nil {
			t.Fatalf("another client beside one that doesn't read: %v", err)
		}
		if left%sized(30, 1) == 0 { // each measurement is a garbage collection
			highest = max(highest, heapMB()-before)
		}
	}
	if highest > mostMB {
		t.Errorf("a client that doesn't read costs %d MB of memory", highest)
	}
	for xid := int32(1); xid <= requests; xid++ {
		progress()
		if r, err := slow.Next(); err != nil || r.Xid != xid || r.Err != messages.ErrOK || len(r.Body) < size {
			t.Fatalf("reply %d is %+v with %d bytes: %v", xid, r.ReplyHeader, len(r.Body), err)
		}
	}
	if err := servertest.Receive(t, "the last request", written); err != nil {
		t.Error(err)
	}
	t.Logf("it cost %d MB", highest)
}

func pipelineReads(w *servertest.Wire, requests int32) error {
	body := (&jute.PathWatch{Path: []byte("/big")}).Append(nil)
	var batch []byte
	for xid := int32(1); xid <= requests; xid++ {
		batch = append(batch, jutetest.Request(xid, messages.OpGetData, body)...)
	}
	_, err := w.Write(batch)
	return err
}

// heapMB is what is alive on the heap.
func heapMB() int {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc >> 20)
}

// TestOutstandingLimit: a flood of writes beyond globalOutstandingLimit is read slower and answered whole, in order.
func TestOutstandingLimit(t *testing.T) {
	address := servertest.Standalone(t, "globalOutstandingLimit=10").Address()
	c := servertest.Connect(t, address)
	if _, err := c.Create(servertest.Context(t), "/n", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	var calls []*client.Call
	for range 5000 {
		calls = append(calls, c.Send(messages.OpSetData, &jute.SetDataRequest{Path: "/n", Data: []byte("x"), Version: -1}))
	}
	for i, call := range calls {
		if err := call.Wait(servertest.Context(t)); err != nil {
			t.Fatalf("write %d: %v", i, err)
		}
		d := call.Decoder()
		if s := jute.DecodeStat(&d); int(s.Version) != i+1 {
			t.Fatalf("write %d made version %d", i, s.Version)
		}
	}
}
