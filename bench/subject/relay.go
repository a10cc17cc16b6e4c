package subject

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// A relay delays TCP connections as a long link would, and needs no privileges. Each direction keeps reading while earlier data waits, so
// the delay does not limit the throughput; a full buffer blocks the sender. The end of a stream is delayed like data, and a new connection
// takes one round trip. There is no packet loss or slow start, and a connection that the target refuses is accepted and then reset.

const (
	// A direction holds the data that is in flight at bytesPerSecond, and spareBlocks more.
	bytesPerSecond = 1 << 30
	blockBytes     = 256 << 10
	spareBlocks    = 8
	// maxChunks limits the number of reads in flight. Beyond it, the data collects in the socket, and the reads become larger.
	maxChunks = 1 << 15
)

type block [blockBytes]byte

var blocks = sync.Pool{New: func() any { return new(block) }}

// chunk is the result of one read. The last chunk of a block also carries that block, which is then free.
type chunk struct {
	data []byte
	due  time.Time
	ends *block
}

// StartRelay relays the connections to one address to a target. The function stop closes them all, and waits until they have ended.
func StartRelay(address, target string, roundTrip time.Duration) (stop func(), err error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("start the relay to %s: %w", target, err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			if conn, err := listener.Accept(); err == nil {
				running.Go(func() { relay(ctx, conn.(*net.TCPConn), target, roundTrip) })
			} else {
				_ = sleep.For(ctx, roundTrip) // The process may have run out of file descriptors.
			}
		}
	})
	return func() {
		cancel()
		_ = listener.Close()
		running.Wait()
	}, nil
}

// relay serves one connection. Go sets TCP_NODELAY on both sockets.
func relay(ctx context.Context, near *net.TCPConn, target string, roundTrip time.Duration) {
	defer near.Close()
	_ = sleep.For(ctx, roundTrip) // TCP's handshake
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", target)
	if err != nil {
		_ = near.SetLinger(0)
		return
	}
	far := conn.(*net.TCPConn)
	defer far.Close()
	defer context.AfterFunc(ctx, func() {
		_ = near.Close()
		_ = far.Close()
	})()
	var both sync.WaitGroup
	both.Go(func() { forward(far, near, roundTrip/2) })
	both.Go(func() { forward(near, far, roundTrip/2) })
	both.Wait()
}

// forward copies one direction until its source ends.
func forward(to, from *net.TCPConn, delay time.Duration) {
	chunks := make(chan chunk, maxChunks)
	inUse := make(chan struct{}, spareBlocks+int(delay.Seconds()*bytesPerSecond/blockBytes))
	go receive(from, delay, chunks, inUse)
	timer := newTimer()
	defer timer.close()
	for c := range chunks {
		timer.sleep(time.Until(c.due))
		_, _ = to.Write(c.data) // The opposite direction reports a broken connection, after the data that is still in flight there.
		if c.ends != nil {
			blocks.Put(c.ends)
			<-inUse
		}
	}
	_ = to.CloseWrite()
}

// receive reads into one block after another. It waits while inUse is full.
func receive(from net.Conn, delay time.Duration, chunks chan<- chunk, inUse chan<- struct{}) {
	defer close(chunks)
	for {
		inUse <- struct{}{}
		b := blocks.Get().(*block)
		for free := b[:]; len(free) > 0; {
			n, err := from.Read(free)
			c := chunk{data: free[:n], due: time.Now().Add(delay)}
			if n == len(free) {
				c.ends = b
			}
			chunks <- c
			if err != nil {
				return
			}
			free = free[n:]
		}
	}
}
