package prep

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/commit"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// The rejection of a write must reach the commit processor before the proposals of the same batch reach the log. Otherwise a fast log
// could commit a later write of the same session while the commit processor still expects the rejected write next.
func TestRejectedWritesLeaveFirst(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	var batch []messages.Request
	for i, path := range []string{"/a", "/missing/b", "/c"} {
		batch = append(batch, messages.Request{
			Conn: 1, Session: kitSession, Op: messages.OpCreate, Ticket: messages.RequestID(i + 1), Identities: d.ids,
			Body: actortest.CreateRequest(path, actortest.OpenACL(), 0),
		})
	}
	d.prep.Validate(d.tree, batch, d.now)
	out := d.prep.Flush()
	if len(out) != 2 || out[0].Slot != messages.SlotCommit || out[1].Slot != messages.SlotNext {
		t.Fatalf("the batch leaves as %+v", out)
	}
	if r := out[0].Msg.(*messages.Completions).Items; len(r) != 1 || r[0].Ticket != 2 {
		t.Errorf("rejected: %+v", r)
	}

	// Feed the messages to a commit processor in that order, with the commits arriving as early as possible.
	committer := commit.New(out[1].Msg.(*messages.Proposals).Items[0].Header.Zxid - 1)
	committer.Submit(batch)
	committer.Completed(out[0].Msg.(*messages.Completions).Items)
	committer.Committed(out[1].Msg.(*messages.Proposals).Items)
	var passed []messages.RequestID
	for _, s := range committer.Flush() {
		for _, delivery := range s.Msg.(*messages.Deliveries).Items {
			passed = append(passed, delivery.Request.Ticket)
		}
	}
	if len(passed) != 3 || passed[0] != 1 || passed[1] != 2 || passed[2] != 3 || committer.Waiting() != 0 {
		t.Errorf("commit passed %v, and %d sessions wait", passed, committer.Waiting())
	}
}
