package fixturetest

import (
	"encoding/binary"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/messages"
)

// Packet is a quorum packet that a leader sent to an observer.
type Packet struct {
	Kind int32
	Zxid messages.Zxid
	Data []byte
}

// The packet types that are needed to build a tree.
const (
	Proposal = 2
	Inform   = 8
	UpToDate = 12
	Snapshot = 15 // followed by the raw snapshot, which ends with the string "BenWasHere"
)

// ReadPacket reads the next packet. It returns io.EOF at the end of the stream.
func ReadPacket(r io.Reader) (Packet, error) {
	var head struct {
		Kind int32
		Zxid int64
		Size int32
	}
	if err := binary.Read(r, binary.BigEndian, &head); err != nil {
		return Packet{}, err
	}
	p := Packet{Kind: head.Kind, Zxid: messages.Zxid(head.Zxid), Data: make([]byte, max(head.Size, 0))}
	if _, err := io.ReadFull(r, p.Data); err != nil {
		return Packet{}, err
	}
	var identities int32
	err := binary.Read(r, binary.BigEndian, &identities)
	if err == nil && identities > 0 {
		err = fmt.Errorf("unexpected %d identities in a packet from the leader", identities)
	}
	return p, err
}
