package zab

import (
	"reflect"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/msgpack"
)

// TestCarriers checks that rejections survive the encoding, and that a learner that discards carriers gets the usual completions.
func TestCarriers(t *testing.T) {
	sent := []messages.Completion{
		{Origin: 2, Ticket: 7, After: 3, Err: messages.ErrNoAuth, Rejection: messages.NewRejection("rule", "zu groß")},
		{Origin: 2, Ticket: 8, After: 3, Err: messages.ErrNoNode, Results: []messages.ErrCode{messages.ErrOK, messages.ErrNoNode}},
		{Origin: 2, Ticket: 9, After: 4},
		{Origin: 2, Ticket: 10, After: 4, Err: messages.ErrBadArguments, Rejection: messages.NewRejection("other", "")},
	}
	var received messages.RemoteCompletions
	if err := msgpack.Decode(msgpack.Append(nil, addCarriers(&messages.RemoteCompletions{Server: 2, Items: sent})), &received); err != nil {
		t.Fatal(err)
	}
	if got := mergeCarriers(received.Items); !reflect.DeepEqual(got, sent) {
		t.Errorf("received %+v, want %+v", got, sent)
	}
	sent[0].Rejection, sent[3].Rejection = nil, nil
	if got := slices.DeleteFunc(received.Items, func(c messages.Completion) bool { return c.Ticket == 0 }); !reflect.DeepEqual(got, sent) {
		t.Errorf("a learner that ignores carriers receives %+v, want %+v", got, sent)
	}
	plain := &messages.RemoteCompletions{Server: 2, Items: sent}
	if n := testing.AllocsPerRun(10, func() { mergeCarriers(addCarriers(plain).Items) }); n != 0 {
		t.Errorf("completions without a rejection cost %v allocations", n)
	}
}

// A completion that has only some of a carrier's properties is not merged into the one before it.
func TestCompletionsThatResembleCarriers(t *testing.T) {
	results := []messages.ErrCode{messages.ErrOK}
	sent := []messages.Completion{{Ticket: 1}, {Ticket: 2, Results: results}, {Err: messages.ErrNoNode, Results: results}, {}}
	if got := mergeCarriers(slices.Clone(sent)); !reflect.DeepEqual(got, sent) {
		t.Errorf("received %+v, want %+v", got, sent)
	}
	if got := mergeCarriers([]messages.Completion{{Results: results}}); len(got) != 0 {
		t.Errorf("a carrier without a completion before it became %+v", got)
	}
}
