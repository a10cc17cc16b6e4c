package e2e_test

import (
	"fmt"
	"runtime"
	"strconv"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestReadsSeeEventsFirst covers connections with their own goroutines, which serve reads directly while the final stage changes the
// tree on another goroutine. A client that watches a node must still receive the event before any reply shows the change, and no reply
// may be older than the previous one.
func TestReadsSeeEventsFirst(t *testing.T) {
	was := runtime.GOMAXPROCS(9)
	s := servertest.Standalone(t)
	runtime.GOMAXPROCS(was)

	ctx, writer := servertest.Context(t), s.Connect()
	if _, err := writer.Create(ctx, "/n", []byte("0"), client.Persistent); err != nil {
		t.Fatal(err)
	}
	const changes, readers = 300, 4
	failed := make(chan error, readers)
	for range readers {
		w := servertest.SessionWire(t, s.Address(), servertest.Timeout)
		go func() { failed <- followCounter(w, "/n", changes) }()
	}
	for i := range changes {
		if _, err := writer.Set(ctx, "/n", []byte(strconv.Itoa(i+1)), -1); err != nil {
			t.Fatal(err)
		}
	}
	for range readers {
		if err := <-failed; err != nil {
			t.Error(err)
		}
	}
}

// followCounter reads a node repeatedly until its value is last. It sets a new watch whenever the previous one has fired.
func followCounter(w *servertest.Wire, path string, last int) error {
	seen, watched := -1, false
	for xid := int32(1); seen < last; xid++ {
		w.Send(jutetest.Request(xid, messages.OpGetData, (&jute.PathWatch{Path: []byte(path), Watch: !watched}).Append(nil)))
		value, told, err := readValue(w, xid)
		if err != nil {
			return err
		}
		if value < seen {
			return fmt.Errorf("a reply shows %d after %d", value, seen)
		}
		if watched && !told && value != seen {
			return fmt.Errorf("a reply shows %d after %d, and the event hasn't come", value, seen)
		}
		watched = !watched || !told
		seen = value
	}
	return nil
}

// value returns the number in the reply with this xid, and whether a watch event preceded the reply.
func readValue(w *servertest.Wire, xid int32) (value int, told bool, err error) {
	for {
		switch h, err := w.Next(); {
		case err != nil:
			return 0, false, err
		case h.Xid == messages.XidWatchEvent:
			told = true
		case h.Xid != xid || h.Err != messages.ErrOK:
			return 0, false, fmt.Errorf("reply %+v to request %d", h.ReplyHeader, xid)
		default:
			value, err := strconv.Atoi(string(h.Decoder().Buffer()))
			return value, told, err
		}
	}
}
