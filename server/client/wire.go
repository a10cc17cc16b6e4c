package client

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"time"

	"github.com/troupekeeper/troupe/messages/jute"
)

const (
	lengthSize      = 4  // of a frame's length prefix
	replyHeaderSize = 16 // of jute.ReplyHeader
	readBuffer      = 64 << 10
	// writeBatch is the size at which the writer stops adding requests to one write. The remaining requests can still be withdrawn if that
	// write blocks.
	writeBatch = 64 << 10
	keepOutMax = 1 << 20 // a larger write buffer is not kept for the next write
)

// write sends the queued requests. A write that takes longer than limit breaks the connection.
func (c *Client) write(conn net.Conn, limit time.Duration, quit <-chan struct{}) {
	var buf []byte
	for !isClosed(quit) {
		c.yieldToCallers()
		if buf = c.nextBatch(buf); len(buf) == 0 {
			select {
			case <-c.wake:
				continue
			case <-quit:
				return
			}
		}
		err := conn.SetWriteDeadline(time.Now().Add(limit))
		if err == nil {
			_, err = conn.Write(buf)
		}
		if err != nil {
			_ = conn.Close() // the reader reports the loss
			return
		}
		if cap(buf) > keepOutMax {
			buf = nil
		}
	}
}

// maxYields limits how often the writer lets other goroutines run before a write.
const maxYields = 2

// yieldToCallers lets the callers run that have received a reply but have not resumed yet, so that their next requests share one write.
// Otherwise the scheduler runs the writer directly after the first of them, and system calls for single requests dominate the CPU time.
func (c *Client) yieldToCallers() {
	for range maxYields {
		c.mu.Lock()
		resuming := int(c.callers.Load()) - c.calls.calls - c.calls.waiters
		worthwhile := resuming > 1 && c.queue.head != nil && c.calls.bytes < writeBatch && len(c.out) == 0 // pings and probes do not wait
		c.mu.Unlock()
		if !worthwhile {
			return
		}
		runtime.Gosched()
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

// readLength reads the length prefix of a frame into prefix and decodes it.
func readLength(r io.Reader, prefix []byte) (int, error) {
	if _, err := io.ReadFull(r, prefix); err != nil {
		if errors.Is(err, io.EOF) {
			return 0, ErrClosedByServer
		}
		return 0, err
	}
	if string(prefix) == "HTTP" {
		return 0, ErrHTTP
	}
	n := int32(binary.BigEndian.Uint32(prefix))
	if n < 0 {
		return 0, fmt.Errorf("%w: frame of %d bytes", ErrProtocol, n)
	}
	return int(n), nil
}

// readFrame reads one frame of a handshake, without its length prefix.
func readFrame(r io.Reader, limit int) ([]byte, error) {
	n, err := readLength(r, make([]byte, lengthSize))
	if err != nil {
		return nil, err
	}
	if n > limit {
		return nil, replyTooLarge(n, limit)
	}
	buf := make([]byte, n)
	_, err = io.ReadFull(r, buf)
	return buf, err
}

func replyTooLarge(n, limit int) error {
	return fmt.Errorf("reply %w: %d bytes, but Options.MaxReply is %d", ErrTooLarge, n, limit)
}

// read handles replies and events until the connection breaks.
func (c *Client) read(conn io.Reader) error {
	r := bufio.NewReaderSize(conn, readBuffer)
	prefix := make([]byte, lengthSize)
	for {
		n, err := readLength(r, prefix)
		if err != nil {
			return err
		}
		if n > max(c.opts.MaxReply, replyHeaderSize) {
			err = c.readOversized(r, n)
		} else {
			err = c.readBody(r, n)
		}
		if err != nil {
			return err
		}
	}
}

// readBody reads and handles a frame of n bytes. The frame gets its own buffer, which passes to the caller of the request.
func (c *Client) readBody(r *bufio.Reader, n int) error {
	frame := make([]byte, n)
	if _, err := io.ReadFull(r, frame); err != nil {
		return err
	}
	return c.receive(frame)
}

// readOversized handles a frame of n bytes that exceeds Options.MaxReply. A reply fails only its own call and is skipped. An event is read
// regardless, because discarding it would lose a change silently.
func (c *Client) readOversized(r *bufio.Reader, n int) error {
	header, err := r.Peek(replyHeaderSize)
	if err != nil {
		return err
	}
	d := jute.NewDecoder(header)
	h := jute.DecodeReplyHeader(&d)
	if h.Xid < 0 {
		if n > DefaultMaxReply {
			return fmt.Errorf("%w: notification of %d bytes", ErrProtocol, n)
		}
		return c.readBody(r, n)
	}
	if err := c.reply(h, nil, replyTooLarge(n, c.opts.MaxReply)); err != nil {
		return err
	}
	_, err = r.Discard(n)
	return err
}
