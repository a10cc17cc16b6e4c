package zookeeper

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// PacketType is the type of a packet between a ZooKeeper leader and its observer.
type PacketType int32

// The packet types that an observer sends or receives.
const (
	PacketRequest           PacketType = 1
	PacketProposal          PacketType = 2 // a transaction that PacketCommit commits
	PacketAck               PacketType = 3
	PacketCommit            PacketType = 4
	PacketPing              PacketType = 5
	PacketRevalidate        PacketType = 6
	PacketSync              PacketType = 7
	PacketInform            PacketType = 8 // a committed transaction
	PacketCommitAndActivate PacketType = 9 // commits a reconfiguration of ZooKeeper
	PacketNewLeader         PacketType = 10
	PacketUpToDate          PacketType = 12
	PacketDiff              PacketType = 13
	PacketTrunc             PacketType = 14
	PacketSnap              PacketType = 15
	PacketObserverInfo      PacketType = 16
	PacketLeaderInfo        PacketType = 17
	PacketAckEpoch          PacketType = 18
	PacketInformAndActivate PacketType = 19 // a committed reconfiguration of ZooKeeper
)

// Packet is ZooKeeper's QuorumPacket. Both sides send packets back to back, without a length prefix.
type Packet struct {
	Type PacketType
	Zxid messages.Zxid
	Data []byte // nil and empty are encoded differently
	// Identities are the client's authenticated identities. They are sent only with requests, and are skipped when a packet is read.
	Identities []messages.Identity
}

// noZxid is the zxid of a packet that does not refer to a transaction.
const noZxid = ^messages.Zxid(0)

// Limits on incoming packets.
const (
	// maxPacket is the maximum size of a packet's data in bytes. This server could not forward a larger transaction.
	maxPacket = messages.MaxTxnBytes
	// maxIdentities and maxIdentity limit the number and size of the skipped identities.
	maxIdentities = 1000
	maxIdentity   = 1 << 20
	// readAhead is the maximum number of bytes that are allocated in advance for data that a packet announces but that has not arrived
	// yet.
	readAhead = 1 << 20
)

// ErrPacket indicates that the input is not a valid packet from a ZooKeeper leader.
var ErrPacket = errors.New("invalid packet from a ZooKeeper leader")

// Append appends the packet's bytes to dst.
func (p *Packet) Append(dst []byte) []byte {
	dst = jute.AppendBuffer(jute.AppendLong(jute.AppendInt(dst, int32(p.Type)), int64(p.Zxid)), p.Data)
	if p.Identities == nil {
		return jute.AppendInt(dst, -1)
	}
	dst = jute.AppendInt(dst, int32(len(p.Identities)))
	for _, id := range p.Identities {
		dst = jute.AppendString(jute.AppendString(dst, id.Scheme), id.ID)
	}
	return dst
}

// ReadPacket reads the next packet. It allocates little more memory than the data that has arrived. An error either comes from r or
// wraps ErrPacket. It returns io.EOF only before the first byte.
func ReadPacket(r io.Reader) (Packet, error) {
	var head [12]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return Packet{}, err
	}
	p := Packet{Type: PacketType(binary.BigEndian.Uint32(head[:])), Zxid: messages.Zxid(binary.BigEndian.Uint64(head[4:]))}
	if p.Type < PacketRequest || p.Type > PacketInformAndActivate {
		return Packet{}, fmt.Errorf("%w: type %d", ErrPacket, p.Type)
	}
	data, err := readBuffer(r, maxPacket)
	if err == nil {
		p.Data = data
		err = skipIdentities(r)
	}
	if err != nil {
		return Packet{}, fmt.Errorf("packet of type %d: %w", p.Type, err)
	}
	return p, nil
}

func readInt(r io.Reader) (int32, error) {
	var b [4]byte
	if _, err := io.ReadFull(r, b[:]); err != nil {
		return 0, unexpectedEOF(err)
	}
	return int32(binary.BigEndian.Uint32(b[:])), nil
}

// readBuffer reads a length and that many bytes. It returns nil for the length -1.
func readBuffer(r io.Reader, limit int) ([]byte, error) {
	n, err := readInt(r)
	switch {
	case err != nil || n == -1:
		return nil, err
	case n < 0 || int(n) > limit:
		return nil, fmt.Errorf("%w: length %d is not between 0 and %d", ErrPacket, n, limit)
	case n <= readAhead:
		b := make([]byte, n)
		_, err = io.ReadFull(r, b)
		return b, unexpectedEOF(err)
	}
	var b bytes.Buffer
	b.Grow(readAhead)
	_, err = io.CopyN(&b, r, int64(n))
	return b.Bytes(), unexpectedEOF(err)
}

func skipIdentities(r io.Reader) error {
	n, err := readInt(r)
	if err == nil && (n < -1 || n > maxIdentities) {
		err = fmt.Errorf("%w: %d identities", ErrPacket, n)
	}
	for range 2 * max(n, 0) {
		if err == nil {
			_, err = readBuffer(r, maxIdentity)
		}
	}
	return err
}

// unexpectedEOF converts io.EOF to io.ErrUnexpectedEOF, for a stream that ends in the middle of a value.
func unexpectedEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
