package final

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A write can overdraw the window by more than the acknowledgment that is in flight releases. Later reads must still be answered
// without further input from the client, because the server may have stopped reading from it.
func TestReadAfterAnOverdraftIsAnswered(t *testing.T) {
	k := newReadsKit(t)
	k.keeper = false
	k.create("/large", strings.Repeat("x", window), messages.PermAll)
	var requests, replies, reports int
	read := func(n int) {
		for range n {
			requests++
			k.send(messages.OpGetData, (&jute.PathWatch{Path: []byte("/large")}).Append(nil))
		}
	}
	flush := func() {
		for _, m := range k.f.Flush() {
			if o, ok := m.Msg.(*messages.Output); ok {
				if replies += int(o.Replies); o.Report {
					reports++
				}
			}
		}
	}
	acknowledge := func() {
		for ; reports > 0; reports-- {
			k.f.Written(&messages.OutputWritten{Conn: 1}, 0)
			flush()
		}
	}
	read(4 * lentShare)
	flush()
	requests++
	k.deliver(messages.Delivery{
		Request: messages.Request{Conn: 1, Op: messages.OpSetData},
		Proposal: &messages.Proposal{
			Header: messages.TxnHeader{Zxid: k.zxid + 1, Op: messages.OpSetData}, Body: &messages.SetDataTxn{Path: "/large", Version: 1},
		},
	})
	flush()
	acknowledge()
	read(1)
	flush()
	acknowledge()
	if replies != requests {
		t.Errorf("%d of %d requests have a reply, and no acknowledgment is in flight", replies, requests)
	}
}
