package commit

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

func provisional(after messages.Zxid) []messages.Completion {
	return []messages.Completion{{Ticket: 1 ^ messages.ProvisionalBit, After: after, Err: messages.ErrNoNode}}
}

func TestProvisionalRejectionNeedsALaterTransactionOfItsLeader(t *testing.T) {
	for name, c := range map[string]struct {
		after     messages.Zxid
		epoch     uint32
		committed []int32
		want      string
	}{
		"the session's next write":      {after: 11, committed: []int32{-1, -1, 2}, want: "1=rejected 2=txn13"},
		"another session's write":       {after: 10, committed: []int32{-1}, want: "1=rejected 2=again"},
		"no later transaction":          {after: 11, committed: []int32{-1}, want: "1=again 2=again"},
		"a state that has been lost":    {after: 12, committed: []int32{-1}, want: "1=again 2=again"},
		"a transaction of another term": {after: 10, epoch: 1, committed: []int32{-1}, want: "1=again 2=again"},
	} {
		p := waitingFor(messages.OpSetData, 1, 2)
		p.epoch = c.epoch
		p.Completed(provisional(c.after))
		if got := fates(p, failover.CatchUp{CatchUp: stage.CatchUp{Items: history(c.committed...)}}, true); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestProvisionalRejectionIsAnsweredInItsState(t *testing.T) {
	p := waitingFor(messages.OpSetData, 1)
	p.Completed(provisional(11))
	if sent := p.Flush(); len(sent) > 0 {
		t.Errorf("before the failover:\n%s", describe(sent))
	}
	p.catchUp(&failover.CatchUp{CatchUp: stage.CatchUp{Items: history(-1, -1)}}, func(messages.ConnID) bool { return true })
	if got, want := describe(p.Flush()), "apply 0xb\nreject request 1 of session 0x7: no node\napply 0xc\n"; got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}
