package client_test

import (
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// TestDeleteTreeLeavesRoomForOthers checks that few deletions are in flight at a time, because all other clients wait for them.
func TestDeleteTreeLeavesRoomForOthers(t *testing.T) {
	const batches, ahead = 9, 3
	s := newFakeServer(t)
	var sent atomic.Int64 // batches in flight
	c, conn := open(t, s, client.Options{BeforeWrite: func(messages.OpCode) error {
		if n := sent.Add(1); n > ahead {
			t.Errorf("%d batches are on their way", n)
		}
		return nil
	}})
	paths := []string{"/a"}
	for i := range batches*client.DefaultBatch - 1 {
		paths = append(paths, fmt.Sprintf("/a/%d", i))
	}
	done := inBackground(func() error {
		n, err := c.DeleteTree(testContext(t), "/a", client.DeleteTreeOptions{})
		if n != len(paths) {
			t.Errorf("%d nodes are deleted, not %d", n, len(paths))
		}
		return err
	})
	h, _ := conn.expect(messages.OpWalk)
	conn.reply(h.Xid, 1, messages.ErrOK, walkReply(jute.WalkReply{}, paths...))
	var waiting []int32
	for n := range batches {
		h, _ = conn.expect(messages.OpMulti)
		waiting = append(waiting, h.Xid)
		for len(waiting) == ahead || n == batches-1 && len(waiting) > 0 {
			sent.Add(-1)
			conn.reply(waiting[0], 1, messages.ErrOK, jute.AppendMultiEnd(nil))
			waiting = waiting[1:]
		}
	}
	waitFor(t, done, nil)
}
