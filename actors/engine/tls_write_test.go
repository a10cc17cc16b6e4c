package engine

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"testing"
)

// Parts of any size arrive intact, even if the socket fills up and WriteRest gets only a few of the bytes that TryWriteParts has left.
func TestTransportWritesParts(t *testing.T) {
	transports(t, func(t *testing.T, c *transportTest) {
		all := make([]byte, 12<<20)
		_, _ = rand.NewChaCha8([32]byte{}).Read(all)
		sizes := []int{20, 100_000, 68, 0, 1, sealSize, 24, sealBatch + 1, 5000}
		received, reading := make(chan []byte, 1), false
		startReading := func() {
			if !reading {
				reading = true
				go func() { got, _ := readFull(c.client, len(all)); received <- got }()
			}
		}
		for left := all; len(left) > 0; {
			var parts [][]byte
			offered := 0
			for _, size := range sizes {
				size = min(size, len(left)-offered)
				parts, offered = append(parts, left[offered:offered+size]), offered+size
			}
			written := make(chan error, 1)
			c.do(func() {
				n, err := TryWriteParts(c.side, parts)
				if left = left[n:]; err != nil || n == offered {
					written <- err
					return
				}
				startReading()
				rest := left[:min(len(left), 20)]
				if c.loop.poll == nil { // without a poller, TLS writes nothing directly
					rest = left[:offered-n]
				}
				left = left[len(rest):]
				c.side.WriteRest(rest, func(err error) { written <- err })
			})
			if err := <-written; err != nil {
				t.Fatal(err)
			}
		}
		startReading()
		if !bytes.Equal(<-received, all) {
			t.Error("the client received other bytes than were written")
		}
	})
}

// The last record of a write has bytes of only one frame, even if the write starts within a frame or within its length, has several
// parts, or fills the socket.
func TestLastFrameHasItsOwnRecord(t *testing.T) {
	transports(t, func(t *testing.T, c *transportTest) {
		secure, ok := c.side.(*tlsTransport)
		if !ok {
			return
		}
		c.do(func() { secure.port.Framed = true })
		random := rand.New(rand.NewPCG(1, 2))
		for round := range 200 {
			var frames []byte
			if round%100 == 0 {
				frames = bytes.Repeat(append([]byte{0, 0, 0, 96}, make([]byte, 96)...), 120_000)
			}
			size := 0
			for range 1 + random.IntN(5) {
				size = []int{0, 16, 84, sealSize - 6, sealBatch + 1}[random.IntN(5)]
				frames = append(binary.BigEndian.AppendUint32(frames, uint32(size)), make([]byte, size)...)
			}
			cut := random.IntN(min(len(frames), 30))
			c.writeAndRead(t, frames[:cut])
			if last := c.writeAndRead(t, frames[cut:]); last > 4+size {
				t.Fatalf("the last record has %d bytes, but the last frame has only %d", last, 4+size)
			}
		}
	})
}

// writeAndRead writes b as a connection's actor does, and returns the size of the last record that the client receives.
func (c *transportTest) writeAndRead(t *testing.T, b []byte) (last int) {
	t.Helper()
	written := make(chan error, 1)
	c.do(func() {
		n, err := TryWriteParts(c.side, [][]byte{b[:len(b)/3], b[len(b)/3:]})
		if err != nil || n == len(b) {
			written <- err
			return
		}
		c.side.WriteRest(b[n:], func(err error) { written <- err })
	})
	record := make([]byte, sealSize)
	for left := len(b); left > 0; left -= last {
		var err error
		if last, err = c.client.Read(record); err != nil { // a call returns at most one record
			t.Fatal(err)
		}
	}
	if err := <-written; err != nil {
		t.Fatal(err)
	}
	return last
}
