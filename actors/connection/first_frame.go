package connection

import (
	"encoding/binary"
	"fmt"

	"github.com/troupekeeper/troupe/actors/engine"
)

// firstFrameMax is the maximum size of the first frame, in bytes. For comparison, a ConnectRequest with a session password has 45
// bytes.
const firstFrameMax = 4 << 10

// notServing is the reason for closing a client's connection while the server has no pipeline.
const notServing = "the server is not serving yet"

// isSessionless reports whether the client has neither sent a request nor completed an operator login.
func (c *Conn) isSessionless() bool {
	return c.phase == phaseFirstBytes || c.phase == phaseConnect || c.operator && (c.phase == phaseLogin || c.phase == phaseProving)
}

// checkFirstFrame validates the first four bytes of a connection, once they are known not to be a four-letter word.
func (c *Conn) checkFirstFrame(first []byte) {
	length := binary.BigEndian.Uint32(first)
	switch {
	case length <= min(firstFrameMax, uint32(c.opts.MaxFrame)):
	case first[0] == engine.RecordHandshake && first[1] == 3:
		c.close("the client uses TLS on a plaintext port: connect it to secureClientPort, or set client.portUnification=true",
			false)
	default:
		c.close(fmt.Sprintf("the first frame is not a ConnectRequest: it has %d bytes, and the maximum is %d",
			length, firstFrameMax), false)
	}
}
