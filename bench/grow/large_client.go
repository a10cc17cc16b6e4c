//go:build unix

package grow

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/wire"
)

const (
	largeSessions = 4 // each has one multi outstanding
	callTimeout   = 30 * time.Second
	// dialTimeout limits one attempt to reach a server that is starting. Such a server may accept a connection and never reply to it.
	dialTimeout = 2 * time.Second
)

// createSkeleton creates the znodes above the batches.
func createSkeleton(address string) error {
	c, err := client.Dial(address, callTimeout)
	if err != nil {
		return err
	}
	defer c.Close()
	for _, path := range skeleton() {
		if err := c.Mkdir(path, callTimeout); err != nil {
			return err
		}
	}
	return nil
}

// sendMultis sends the multis with the numbers from 0 to count-1 on several sessions, and counts the acknowledged ones in done. It
// returns early, without an error, when ctx is canceled.
func sendMultis(ctx context.Context, address string, count int, done *atomic.Int64, record func(b []byte, n int) []byte) error {
	var next atomic.Int64
	var sessions sync.WaitGroup
	failed := make([]error, largeSessions)
	for i := range failed {
		sessions.Go(func() {
			c, err := client.Dial(address, callTimeout)
			if failed[i] = err; err != nil {
				return
			}
			defer c.Close()
			var buf []byte
			for n := int(next.Add(1)) - 1; n < count && ctx.Err() == nil && failed[i] == nil; n = int(next.Add(1)) - 1 {
				buf = record(buf[:0], n)
				if failed[i] = callMulti(c, buf); failed[i] == nil {
					done.Add(1)
				}
			}
		})
	}
	sessions.Wait()
	return errors.Join(failed...)
}

func callMulti(c *client.Client, record []byte) error {
	code, reply, err := c.Call(wire.OpMulti, callTimeout, func(b []byte) []byte { return append(b, record...) })
	switch {
	case err != nil:
		return err
	case code != wire.CodeOK:
		return fmt.Errorf("the server refused a multi: %s", wire.Refusal(code, reply))
	case len(reply) < 4 || be.Uint32(reply) != be.Uint32(record): // in a failed multi, every result has the type of an error
		return errors.New("a multi failed; the server may have reached its memory limit")
	}
	return nil
}

// checkWide returns nil if the server serves, and the wide node has the given number of children.
func checkWide(address string, children int) error {
	c, err := client.Dial(address, dialTimeout)
	if err != nil {
		return err
	}
	defer c.Close()
	code, stat, err := c.Call(wire.OpExists, callTimeout, func(b []byte) []byte { return append(wire.AppendString(b, widePath()), 0) })
	if err != nil {
		return err
	}
	found := 0
	if code == wire.CodeOK && len(stat) == wire.StatBytes {
		found = int(be.Uint32(stat[wire.StatChildrenOffset:]))
	}
	if found != children {
		return fmt.Errorf("%w: %s has %d children, want %d", wire.ErrWrongAnswer, widePath(), found, children)
	}
	return nil
}
