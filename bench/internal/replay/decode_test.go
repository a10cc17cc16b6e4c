//go:build full

package replay_test

import (
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/replay"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestKeeperMultiRead(t *testing.T) {
	request := jute.AppendMultiHeader(nil, jute.MultiHeader{Op: messages.OpListRecursive, Err: -1})
	request = (&jute.ListRequest{Path: []byte("/tree"), Limit: 5}).Append(request, messages.OpListRecursive)
	request = append(request, jute.AppendMulti(nil, []jute.MultiOp{
		{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte("/missing")}},
		{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte("/present")}},
	})...)
	reply := jute.AppendStrings(jute.AppendMultiHeader(nil, jute.MultiHeader{Op: messages.OpListRecursive}), []string{"/tree/a"})
	reply = jute.AppendMultiHeader(reply, jute.MultiHeader{Op: messages.OpGetData, Err: messages.ErrNoNode})
	reply = (&jute.MultiResult{Op: messages.OpGetData, Data: []byte("abc"), Stat: messages.Stat{DataLength: 3}}).Append(reply)

	op := replay.DecodeRequest(messages.OpMultiRead, request)
	if err := op.DecodeReply(messages.ErrOK, jute.AppendMultiEnd(reply)); err != nil {
		t.Fatal(err)
	}
	if op.Ops[0].Path != "/tree" || op.Ops[0].OpCode() != messages.OpListRecursive || op.Ops[1].Code != messages.ErrNoNode ||
		op.Ops[2].Stat == nil || op.Ops[2].Stat.Size != 3 {
		t.Errorf("recorded %+v", op.Ops)
	}
}
