package custom

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestRecoveryIsAGapAndStartsATimeline(t *testing.T) {
	start := messages.MakeZxid(0x20000, 1)
	timelines := Timelines{}.with(fork{start: start, kept: 0x100000005})
	q := commitQueue{root: "/", end: 0x100000004, timelines: timelines}
	for _, zxid := range []messages.Zxid{0x100000005, start, start + 1} {
		q.add(&messages.Proposal{Header: messages.TxnHeader{Zxid: zxid}, Body: &messages.SetDataTxn{Path: "/a"}})
	}
	var got []string
	for len(q.commits) > 0 {
		batch := q.batch(10)
		if batch[0].Gap != nil && batch[0].GapCause != GapRewound {
			t.Errorf("the cause of the gap is %v", batch[0].GapCause)
		}
		got = append(got, fmt.Sprint(len(batch), batch[0].Timeline, batch[0].Gap, q.finish(len(batch))))
	}
	want := "1 0x0 <nil> 0x100000005; 1 0x2000000000001 &{0x100000005 0x2000000000001} 0x2000000000001; " +
		"1 0x2000000000001 <nil> 0x2000000000002"
	if text := strings.Join(got, "; "); text != want {
		t.Errorf("got  %s\nwant %s", text, want)
	}
	for zxid, want := range map[messages.Zxid]bool{0: false, 0x100000005: false, 0x100000006: true, 0x300000001: true, start - 1: false} {
		if timelines.Abandoned(zxid) != want {
			t.Errorf("Abandoned(%v) is not %v", zxid, want)
		}
	}
}

func TestConsumerQueueIsLimitedInBytes(t *testing.T) {
	q, value := commitQueue{root: "/"}, make([]byte, 1<<20)
	for !q.full() {
		q.add(&messages.Proposal{Header: messages.TxnHeader{Zxid: q.end + 1}, Body: &messages.SetDataTxn{Path: "/a"}, Encoded: value})
	}
	if len(q.commits) != maxQueuedBytes>>20 || len(q.batch(1000)) != 1 {
		t.Errorf("%d commits of 1 MiB are queued, and a batch has %d", len(q.commits), len(q.batch(1000)))
	}
}
