package e2e_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// One client sends syncs, each followed by a read and a create of the same node, while another client deletes the node. The read and the
// create must agree, and the zxid of each reply must be on the side of the delete that its result shows.
func TestRejectionAgreesWithTheReadBeforeIt(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	const attempts, triples = 20, 4
	e := servertest.Start(t, servertest.Options{Voters: 3, Observers: 1})
	other := servertest.SessionWire(t, e.Leader().Address(), servertest.Timeout)
	reply := func(w *servertest.Wire, xid int32) jute.ReplyHeader {
		h, err := w.Reply(xid)
		if err != nil {
			t.Fatal(err)
		}
		return h.ReplyHeader
	}
	for _, m := range e.Members {
		c := servertest.SessionWire(t, m.Address(), servertest.Timeout)
		for i := range attempts {
			path := fmt.Sprintf("/lock-%d-%d", m.ID, i)
			create := jutetest.Request(3, messages.OpCreate, actortest.CreateRequest(path, actortest.OpenACL(), 0))
			other.Send(create)
			reply(other, 3)
			c.Send(slices.Repeat(slices.Concat(
				jutetest.Request(1, messages.OpSync, jute.AppendString(nil, path)),
				jutetest.Request(2, messages.OpExists, (&jute.PathWatch{Path: []byte(path)}).Append(nil)),
				create,
			), triples))
			other.Send(jutetest.Request(4, messages.OpDelete, (&jute.PathVersion{Path: path, Version: -1}).Append(nil)))
			deleted, recreated := reply(other, 4).Zxid, false
			for range triples {
				exists, created := reply(c, 2), reply(c, 3)
				if created.Err == messages.ErrOK {
					recreated = true
				} else if !recreated && (exists.Err != messages.ErrOK || created.Zxid >= deleted) {
					t.Fatalf("%v: %s is deleted at %v, but exists returns %+v and then create returns %+v", m, path, deleted, exists, created)
				}
			}
		}
	}
}
