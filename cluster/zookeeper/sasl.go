package zookeeper

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Each step of the SASL exchange is a packet that consists of saslMagic, a status and a token.
const (
	saslMagic = 0x5f2435013501edcc

	saslContinue int32 = 0
	saslDone     int32 = 1
	saslRefused  int32 = -1

	maxSASLTokenSize = 64 << 10
)

// authenticate authenticates this server to the ZooKeeper server on conn, before the first packet. host is that server's host name.
func authenticate(conn io.ReadWriter, login sasl.Mechanism, host string) error {
	return sasl.Authenticate(login, host, func(token []byte) ([]byte, bool, error) {
		packet := binary.BigEndian.AppendUint64(nil, saslMagic)
		if _, err := conn.Write(jute.AppendBuffer(jute.AppendInt(packet, saslContinue), token)); err != nil {
			return nil, false, err
		}
		state, next, err := readSASL(conn)
		return next, state == saslDone, err
	})
}

func readSASL(r io.Reader) (state int32, token []byte, err error) {
	var head [12]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, fmt.Errorf("no SASL response from the other side, which may not have quorum.auth.enableSasl=true: %w", unexpectedEOF(err))
	}
	if binary.BigEndian.Uint64(head[:]) != saslMagic {
		return 0, nil, errors.New("the other side does not use SASL: it does not have quorum.auth.enableSasl=true")
	}
	if state = int32(binary.BigEndian.Uint32(head[8:])); state == saslRefused {
		return state, nil, fmt.Errorf("%w by the other side: check the user and the password", sasl.ErrRefused)
	}
	token, err = readBuffer(r, maxSASLTokenSize)
	return state, token, err
}
