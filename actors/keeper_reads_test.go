package actors_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestOrderedListingsAreAnsweredAfterSorting(t *testing.T) {
	p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.SetKeeper(stage.NewKeeper(true)) }})
	c, other := p.connect(nil), p.connect(nil)
	for _, parent := range []string{"/a", "/b"} {
		ops := []jute.MultiOp{{Op: messages.OpCreate, Record: jute.CreateRequest{Path: parent, ACL: messages.WorldACL(messages.PermAll)}}}
		for i := 3999; i > 999; i-- {
			child := jute.CreateRequest{Path: fmt.Sprint(parent, "/", i), ACL: messages.WorldACL(messages.PermAll)}
			ops = append(ops, jute.MultiOp{Op: messages.OpCreate, Record: child})
		}
		c.call(messages.OpMulti, jute.AppendMulti(nil, ops))
	}
	for _, parent := range []string{"/a", "/b"} {
		q := jute.ListRequest{Version: jute.ListOrdered, Path: []byte(parent), StartAfter: "2000", Limit: 2}
		c.ask(messages.OpListWithOptions, q.Append(nil, messages.OpListWithOptions))
	}
	if f := other.call(messages.OpExists, getRequest("/a", true)); f.err != messages.ErrOK || len(c.take()) > 0 {
		t.Fatalf("another client got %v, and must be served before the listings", f)
	}
	p.pass(100 * time.Millisecond)
	replies := c.take()
	if len(replies) != 2 {
		t.Fatalf("got %v, want two replies", replies)
	}
	for _, f := range replies {
		d := jute.NewDecoder(f.body)
		if got := jute.DecodeListReply(&d, f.op); !slices.Equal(got.Names, []string{"2001", "2002"}) || !got.Truncated {
			t.Errorf("got %+v", got)
		}
	}
}
