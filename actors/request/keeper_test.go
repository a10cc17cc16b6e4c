package request

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestKeeperWritesAreForwardedOnlyIfAllMembersSupportThem(t *testing.T) {
	create := jute.MultiOp{
		Op: messages.OpCreateIfNotExists, Record: jute.CreateRequest{Path: "/e", ACL: actortest.OpenACL(), Flags: stage.FlagEphemeral},
	}
	bodies := map[messages.OpCode][]byte{
		create.Op: actortest.RecordOf(create), messages.OpMulti: jute.AppendMulti(nil, []jute.MultiOp{create}),
	}
	for op, body := range bodies {
		p, id, _ := newMemberWithLocal(t, true)
		p.keeper = stage.NewKeeper(true)
		p.Requests(ofConn1(id, op, body))
		if _, preps, _ := sent(t, p); len(preps) != 2 || preps[0].Op != messages.OpCreateSession || preps[1].Op != op || preps[1].Local {
			t.Errorf("%v: prep got %v, want the upgrade of the session and then the write", op, preps)
		}
		p.keeper.SetMembers(false)
		p.Requests(ofConn1(id, op, body))
		_, preps, out := sent(t, p)
		done := actortest.Sent[*messages.Completions](out, messages.SlotCommit)
		if len(preps) > 0 || len(done) != 1 || done[0].Items[0].Err != messages.ErrUnimplemented {
			t.Errorf("%v with an older member: prep got %v, the commit processor %v", op, preps, done)
		}
	}
}

func TestKeeperWritesInReadOnlyMode(t *testing.T) {
	for _, enabled := range []bool{false, true} {
		p, id, locals := newMemberWithLocal(t, false)
		p.ReadOnly(locals)
		p.keeper = stage.NewKeeper(enabled)
		p.Requests(ofConn1(id, messages.OpTryRemove, nil))
		_, preps, out := sent(t, p)
		done := actortest.Sent[*messages.Completions](out, messages.SlotCommit)
		// Without the setting, the request is an unknown operation that final rejects.
		if rejected := len(done) == 1 && done[0].Items[0].Err == messages.ErrNotReadOnly; rejected != enabled || len(preps) > 0 {
			t.Errorf("setting %v: prep got %v, the commit processor %v", enabled, preps, done)
		}
	}
}

func TestOtherWritesAreForwardedWhileAMemberLacksKeepersOperations(t *testing.T) {
	multi := func(op messages.OpCode) []byte {
		return jute.AppendMulti(nil, []jute.MultiOp{{Op: op, Record: jute.CreateRequest{Path: "/n", ACL: actortest.OpenACL()}}})
	}
	for op, body := range map[messages.OpCode][]byte{messages.OpMulti: multi(messages.OpCreate), set: multi(messages.OpCreateIfNotExists)} {
		p := newMember()
		p.keeper = stage.NewKeeper(true)
		p.keeper.SetMembers(false)
		p.Requests(ofConn1(7, op, body))
		if _, preps, _ := sent(t, p); len(preps) != 1 {
			t.Errorf("%v: prep got %v", op, preps)
		}
	}
}
