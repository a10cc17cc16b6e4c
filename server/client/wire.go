package client

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const (
	readBuffer = 64 << 10
	keepOutMax = 1 << 20 // a larger write buffer is not kept for the next time
)

// failAll ends all calls without reply, and forgets what has not been written.
func (c *Client) failAll(err error) {
	c.mu.Lock()
	if c.final != nil {
		err = c.final
	}
	pending, authing := c.pending, c.authing
	c.pending, c.authing, c.out = nil, nil, nil
	c.mu.Unlock()
	for _, call := range pending {
		call.finish(err)
	}
	for _, call := range authing {
		if call.refused != messages.ErrOK {
			call.finish(call.refused)
			continue
		}
		call.finish(err)
	}
}

// write sends what collects in out, and a ping when nothing was sent for the time idle.
func (c *Client) write(conn net.Conn, idle time.Duration, quit <-chan struct{}) {
	ping := time.NewTimer(idle)
	defer ping.Stop()
	var spare []byte
	for {
		c.mu.Lock()
		buf := c.out
		c.out = spare[:0]
		c.mu.Unlock()
		if spare = buf; cap(spare) > keepOutMax {
			spare = nil
		}
		if len(buf) > 0 {
			conn.SetWriteDeadline(time.Now().Add(2 * idle))
			if _, err := conn.Write(buf); err != nil {
				conn.Close() // the reader notices
				return
			}
			ping.Reset(idle)
			continue
		}
		select {
		case <-c.wake:
		case <-ping.C:
			c.mu.Lock()
			c.out = appendRequest(c.out, jute.RequestHeader{Xid: messages.XidPing, Op: messages.OpPing}, nil)
			c.mu.Unlock()
		case <-quit:
			return
		}
	}
}

// deadlineReader fails a read that brings nothing for so long that the peer must be dead: it would have answered a
// ping by then.
type deadlineReader struct {
	conn    net.Conn
	silence time.Duration
}

func (r *deadlineReader) Read(p []byte) (int, error) {
	if err := r.conn.SetReadDeadline(time.Now().Add(r.silence)); err != nil {
		return 0, err
	}
	return r.conn.Read(p)
}

// readFrame reads one frame without its length prefix.
func readFrame(r io.Reader, limit int) ([]byte, error) {
	var prefix [4]byte
	if _, err := io.ReadFull(r, prefix[:]); err != nil {
		if errors.Is(err, io.EOF) {
			return nil, ErrClosedByServer
		}
		return nil, err
	}
	if string(prefix[:]) == "HTTP" {
		return nil, ErrHTTP
	}
	n := int32(binary.BigEndian.Uint32(prefix[:]))
	if n < 0 {
		return nil, fmt.Errorf("%w: frame of %d bytes", ErrProtocol, n)
	}
	if int(n) > limit {
		return nil, fmt.Errorf("%w: %d bytes, but MaxReply is %d", errTooLarge, n, limit)
	}
	buf := make([]byte, n)
	_, err := io.ReadFull(r, buf)
	return buf, err
}

// read takes replies and events until the connection breaks.
func (c *Client) read(conn io.Reader) error {
	r := bufio.NewReaderSize(conn, readBuffer)
	for {
		frame, err := readFrame(r, c.opts.MaxReply)
		if err != nil {
			return err
		}
		if err := c.receive(frame); err != nil {
			return err
		}
	}
}
