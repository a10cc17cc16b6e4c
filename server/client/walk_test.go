package client_test

import (
	"context"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

func walkInBackground(ctx context.Context, c *client.Client) <-chan error {
	return inBackground(func() error {
		return c.Walk(ctx, "/a", client.WalkOptions{}, func(*client.Walked) error { return nil })
	})
}

// A server keeps the state of 16 walks per connection, so further walks must wait.
func TestWalksBeyondTheLimitWait(t *testing.T) {
	const limit, walks = 16, 40
	c, conn := open(t, newFakeServer(t), client.Options{})
	var results []<-chan error
	for range walks {
		results = append(results, walkInBackground(testContext(t), c))
	}
	for running, finished := 0, 0; finished < walks; {
		h, body := conn.expect(messages.OpWalk)
		d, reply := jute.NewDecoder(body), jute.WalkReply{Cursor: 1}
		switch {
		case jute.DecodeWalkRequest(&d).Cursor == 0:
			if running++; running > limit {
				t.Fatalf("%d concurrent walks", running)
			}
		case running == min(limit, walks-finished):
			running, finished, reply.Cursor = running-1, finished+1, 0
		}
		conn.reply(h.Xid, 1, messages.ErrOK, walkReply(reply))
	}
	for _, done := range results {
		waitFor(t, done, nil)
	}
}

func TestWalkCanceledInItsFirstStepIsEnded(t *testing.T) {
	c, conn := open(t, newFakeServer(t), client.Options{})
	ctx, cancel := context.WithCancel(testContext(t))
	done := walkInBackground(ctx, c)
	h, _ := conn.expect(messages.OpWalk)
	cancel()
	waitFor(t, done, context.Canceled)
	conn.reply(h.Xid, 1, messages.ErrOK, walkReply(jute.WalkReply{Cursor: 5}))
	_, body := conn.expect(messages.OpWalk)
	d := jute.NewDecoder(body)
	if q := jute.DecodeWalkRequest(&d); !q.End || q.Cursor != 5 || q.Path != "/a" {
		t.Errorf("request after the cancellation: %+v", q)
	}
}
