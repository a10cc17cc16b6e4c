package prep

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// A sync waits for the transactions proposed before it. A linearizable read does not, because it only needs committed ones.
func TestPrepPassesLinearizableReadsOn(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	d.prep.Lead(0)
	d.mustCreate("/a")
	d.prep.Validate(d.tree, []messages.Request{
		{Conn: 1, Session: kitSession, Ticket: 1, Op: messages.OpSync},
		{Conn: 1, Session: kitSession, Ticket: 2, Op: messages.OpGetData, Fresh: true},
		{Conn: 1, Session: kitSession, Ticket: 3, Op: messages.OpGetData, Fresh: true, Origin: 2}, // not the session's owner
	}, d.now)
	out := d.prep.Flush()
	syncs := actortest.Sent[*messages.SyncRequests](out, messages.SlotNext)
	if len(syncs) != 1 || len(syncs[0].Items) != 2 || syncs[0].Items[0].After == 0 || syncs[0].Items[1].After != 0 {
		t.Errorf("passed on: %+v", syncs)
	}
	remote := actortest.Sent[*messages.RemoteCompletions](out, messages.SlotNext)
	if len(remote) != 1 || remote[0].Items[0].Err != messages.ErrSessionMoved || remote[0].Items[0].Ticket != 3 {
		t.Errorf("rejected: %+v", remote)
	}
}

func TestPrepTakesTheOriginsWordForALocalSession(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	d.prep.Lead(0)
	const unknown messages.SessionID = 0x999
	for _, c := range []struct {
		name  string
		flags int32
		path  string
		local bool
		want  messages.ErrCode
	}{
		{"ordinary", 0, "/a", true, messages.ErrOK},
		{"ephemeral", stage.FlagEphemeral, "/b", true, messages.ErrEphemeralOnLocalSession},
		{"ephemeral and sequential", stage.FlagEphemeralSequential, "/b", true, messages.ErrEphemeralOnLocalSession},
		{"before a missing parent", stage.FlagEphemeral, "/none/b", true, messages.ErrEphemeralOnLocalSession},
		{"behind an unknown flag", 9, "/b", true, messages.ErrBadArguments},
	} {
		code := messages.ErrOK
		r := messages.Request{
			Conn: 1, Session: unknown, Op: messages.OpCreate, Local: c.local,
			Body: actortest.CreateRequest(c.path, actortest.OpenACL(), c.flags),
		}
		if _, rejection := d.validate(r); rejection != nil {
			code = rejection.Err
		}
		if code != c.want {
			t.Errorf("%s: %v, want %v", c.name, code, c.want)
		}
	}
	if _, known := d.prep.owners[unknown]; known {
		t.Error("the leader remembers the owner of a local session, and nobody tells it when that ends")
	}
	_, rejection := d.validate(messages.Request{
		Conn: 1, Session: unknown, Op: messages.OpCreate, Body: actortest.CreateRequest("/c", actortest.OpenACL(), 0),
	})
	if rejection == nil || rejection.Err != messages.ErrSessionExpired {
		t.Errorf("for a session that is not local: %v", rejection)
	}
}
