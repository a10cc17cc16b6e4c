package e2e_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/servertest"
)

func setRootData(size int) []byte {
	return jute.AppendInt(jute.AppendBuffer(jute.AppendString(nil, "/"), bytes.Repeat([]byte{'x'}, size)), -1)
}

func TestOversizedRequestIsAnsweredInOrderAndLogged(t *testing.T) {
	t.Parallel()
	s := startSecure(t, "oversizedRequests=error")
	w := servertest.SessionWire(t, s.Address(), servertest.Timeout)
	for xid, size := range []int{1, 2 << 20, 2} {
		w.Send(jutetest.Request(int32(xid), messages.OpSetData, setRootData(size)))
	}
	for xid, want := range []messages.ErrCode{messages.ErrOK, messages.ErrBadArguments, messages.ErrOK} {
		if h, err := w.Next(); err != nil || h.Xid != int32(xid) || h.Err != want {
			t.Fatalf("reply %d: got %+v, %v; want the code %v", xid, h, err, want)
		}
	}
	if want := `"op":"setData","path":"/","size":2097173,"limit":1048575`; !strings.Contains(s.Log(), want) {
		t.Errorf("the log lacks %s", want)
	}
}

// TestClickHouseSendsLargeRequestsOverTLS uses 64-bit xids and tracing, and more input than a connection translates in one turn.
func TestClickHouseSendsLargeRequestsOverTLS(t *testing.T) {
	t.Parallel()
	const xid, size = 1<<40 + 7, 3 << 20
	s := startSecure(t, "keeper.compatible=true")
	w, err := dialSecure(t, s.Server().SecureClientAddress(), s.settings(s.by, "clickhouse"))
	if err != nil {
		t.Fatal(err)
	}
	request := func(xid int64, op messages.OpCode, body []byte) []byte {
		header := jute.AppendInt(jute.AppendLong(jute.AppendInt(nil, int32(12+len(body))), xid), int32(op))
		return slices.Concat(header, body, []byte("\x01id\n1\n\n0\n"))
	}
	connect := jute.ConnectRequest{ProtocolVersion: 12, Timeout: 30_000, Password: make([]byte, 16), HasReadOnly: true, ReadOnly: true}
	w.Send(slices.Concat(slices.Insert(jute.AppendBuffer(nil, connect.Append(nil)), 8, 1, 0),
		request(xid, messages.OpSetData, setRootData(size)),
		request(xid+1, messages.OpGetData, (&jute.PathWatch{Path: []byte("/")}).Append(nil))))
	if _, err := w.Frame(); err != nil {
		t.Fatal(err)
	}
	for i, minSize := range []int{0, size} {
		frame, err := w.Frame()
		d := jute.NewDecoder(frame)
		if got, _, code := d.Long(), d.Long(), d.Int(); err != nil || got != xid+int64(i) || code != 0 || len(frame) < minSize {
			t.Fatalf("reply %d: xid %#x, code %d, %d bytes, %v", i, got, code, len(frame), err)
		}
	}

	plain := servertest.SessionWire(t, s.Address(), servertest.Timeout)
	plain.Send(jutetest.Request(1, messages.OpSetData, setRootData(size)))
	plain.MustEnd("a large request from a ZooKeeper client")
}
