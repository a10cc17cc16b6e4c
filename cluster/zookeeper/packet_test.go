package zookeeper

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// TestObserverInfo checks the bytes that leaders of ZooKeeper 3.4 to 3.9 are known to accept.
func TestObserverInfo(t *testing.T) {
	const want = "00000010" + "0000000000000000" + "00000014" + "0000000000000078" + "00010000" + "0000000000000000" + "ffffffff"
	p := observerInfo(120)
	if got := hex.EncodeToString(p.Append(nil)); got != want {
		t.Errorf("OBSERVERINFO is %s, want %s", got, want)
	}
}

func TestPacketBounds(t *testing.T) {
	broken := func(hexadecimal string, want error) {
		t.Helper()
		b, err := hex.DecodeString(hexadecimal)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := ReadPacket(bytes.NewReader(b)); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", hexadecimal, err, want)
		}
	}
	const inform = "00000008" + "0000000100000001"
	broken("", io.EOF)
	broken("00000008", io.ErrUnexpectedEOF)
	broken("00000000"+"0000000100000001"+"ffffffff"+"ffffffff", ErrPacket)
	broken("16030100"+"0000000100000001"+"ffffffff"+"ffffffff", ErrPacket) // the other side uses TLS
	broken(inform+"fffffffe", ErrPacket)
	broken(inform+"7fffffff", ErrPacket)
	broken(inform+"0effffff"+"00", io.ErrUnexpectedEOF) // 240 MB are announced but never sent
	broken(inform+"00000002"+"00", io.ErrUnexpectedEOF)
	broken(inform+"00000000"+"7fffffff", ErrPacket)
	broken(inform+"00000000"+"00000001"+"00000001"+"61", io.ErrUnexpectedEOF)
}

// FuzzReadPacket checks that no input makes the packet, transaction and snapshot readers panic, and that packets round-trip.
func FuzzReadPacket(f *testing.F) {
	for _, p := range []Packet{
		{Type: PacketLeaderInfo, Zxid: messages.MakeZxid(2, 0), Data: []byte{0, 1, 0, 0}},
		{Type: PacketDiff, Zxid: messages.MakeZxid(1, 9)},
		{Type: PacketUpToDate, Zxid: noZxid},
		{Type: PacketInform, Zxid: messages.MakeZxid(2, 1), Data: []byte("x"), Identities: []messages.Identity{{Scheme: "ip", ID: "::1"}}},
	} {
		f.Add(p.Append(nil))
	}
	snap := Packet{Type: PacketSnap, Zxid: messages.MakeZxid(1, 9)}
	f.Add(append(snap.Append(nil), make([]byte, 100)...))
	f.Fuzz(func(t *testing.T, b []byte) {
		for s := NewStream(bufio.NewReader(bytes.NewReader(b))); ; {
			if _, err := s.Next(); err != nil {
				break
			}
		}
		p, err := ReadPacket(bytes.NewReader(b))
		if err != nil {
			return
		}
		again, err := ReadPacket(bytes.NewReader(p.Append(nil)))
		same := again.Type == p.Type && again.Zxid == p.Zxid && bytes.Equal(again.Data, p.Data) && (again.Data == nil) == (p.Data == nil)
		if err != nil || !same {
			t.Errorf("%+v became %+v, %v", p, again, err)
		}
	})
}
