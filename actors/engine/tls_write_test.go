package engine

import (
	"bytes"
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
