package wire_test

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/troupekeeper/troupe/bench/wire"
)

func TestConnectFrameIsByteExact(t *testing.T) {
	want := []byte{
		0, 0, 0, 45, // length
		0, 0, 0, 0, // protocol version
		0, 0, 0, 0, 0, 0, 0, 0, // last zxid seen
		0, 0, 0x75, 0x30, // 30,000 ms
		0, 0, 0, 0, 0, 0, 0, 0, // new session
		0, 0, 0, 16, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, // password
		0, // not read-only
	}
	if got := wire.AppendReconnectRequest(nil, 30_000, 0, wire.ConnectResponse{}); !bytes.Equal(got, want) {
		t.Errorf("got  %x\nwant %x", got, want)
	}
}

func TestParseConnectedTellsRefusal(t *testing.T) {
	greeting := wire.Greeting()
	body, rest, need, err := wire.NextFrame(greeting)
	if err != nil || need != 0 || len(rest) != 0 {
		t.Fatalf("greeting is no frame: need %d, %d bytes left, %v", need, len(rest), err)
	}
	if c, err := wire.ParseConnectResponse(body); err != nil || c.TimeoutMS != 30_000 || c.SessionID != 1 {
		t.Errorf("got %+v, %v", c, err)
	}
	refused := append([]byte(nil), body...)
	copy(refused[4:16], make([]byte, 12))
	if _, err := wire.ParseConnectResponse(refused); err == nil {
		t.Error("a timeout of 0 was taken for a session")
	}
	if _, err := wire.ParseConnectResponse(body[:19]); err == nil {
		t.Error("a short answer was accepted")
	}
}

func TestNextFrameRefusesNonsense(t *testing.T) {
	for _, length := range []uint32{0xFFFFFFFF, 0x80000000, 64<<20 + 1} {
		if _, _, _, err := wire.NextFrame(binary.BigEndian.AppendUint32(nil, length)); err == nil {
			t.Errorf("a length of %#x was accepted", length)
		}
	}
}
