package wire_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages/jute"
)

// FuzzReplies compares the load generator's parsers with package jute, and its two frame readers with each other.
func FuzzReplies(f *testing.F) {
	f.Add(wire.Greeting())
	f.Add(wire.Greeting()[4:])
	f.Add(jute.AppendStrings(nil, []string{"b", "a"}))
	f.Add(jute.AppendString(jute.AppendInt(jute.AppendInt(nil, wire.EventDeleted), wire.EventStateConnected), "/a"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if body, _, need, err := wire.NextFrame(data); need <= len(data)+4 { // ReadFrame allocates the announced length
			read, readErr := wire.ReadFrame(bytes.NewReader(data))
			if complete := err == nil && need == 0; complete != (readErr == nil) || complete && !bytes.Equal(read, body) {
				t.Errorf("NextFrame returns %x, %v, and ReadFrame %x, %v", body, err, read, readErr)
			}
		}
		d := jute.NewDecoder(data)
		if names, err := wire.ParseNames(data); err == nil && !slices.Equal(names, slices.Sorted(slices.Values(d.Strings()))) {
			t.Errorf("unexpected names %q", names)
		}
		d = jute.NewDecoder(data)
		if kind, state, path, err := wire.ParseEvent(data); err == nil && (kind != d.Int() || state != d.Int() || string(path) != d.String()) {
			t.Errorf("unexpected event %d, %d, %q", kind, state, path)
		}
		d = jute.NewDecoder(data)
		if h, _, err := wire.ParseReplyHeader(data); err == nil && h != (wire.ReplyHeader{Xid: d.Int(), Zxid: d.Long(), Code: d.Int()}) {
			t.Errorf("unexpected header %+v", h)
		}
		d = jute.NewDecoder(data)
		d.Int() // the protocol version
		if c, err := wire.ParseConnectResponse(data); err == nil && (c.TimeoutMS != d.Int() || c.SessionID != d.Long()) {
			t.Errorf("unexpected handshake %+v", c)
		}
	})
}
