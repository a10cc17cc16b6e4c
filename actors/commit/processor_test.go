package commit

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/troupekeeper/troupe/messages"
)

// TestCommitScenarios plays testdata/commit. The commands:
//
//	start last=N                    a new processor; N transactions have been applied
//	submit s=S r|f=I|w=I|ping …     requests of session S, in order: reads, linearizable reads and writes with id I, pings
//	submit s=S sync=I …             the same, with a sync
//	committed I …                   the next transactions; 0 is one that nobody here waits for
//	rejected id=I after=N           prep rejects a write
//	confirmed id=I after=N          the leader has proved for a linearizable read that it leads
//
// Each prints what passes.
func TestCommitScenarios(t *testing.T) {
	var p *Processor
	datadriven.RunTest(t, "testdata/commit", func(t *testing.T, d *datadriven.TestData) (out string) {
		defer func() {
			if r := recover(); r != nil {
				out = fmt.Sprintf("panic: %v\n", r)
			}
		}()
		switch d.Cmd {
		case "start":
			var last uint64
			d.ScanArgs(t, "last", &last)
			p = New(messages.Zxid(last))
		case "submit":
			p.Submit(scanRequests(t, d))
		case "committed":
			p.Committed(scanCommitted(t, d, p))
		case "rejected", "confirmed":
			var id, after uint64
			d.ScanArgs(t, "id", &id)
			d.ScanArgs(t, "after", &after)
			outcome := messages.Completion{Ticket: messages.RequestID(id), After: messages.Zxid(after)}
			if d.Cmd == "rejected" {
				outcome.Err = messages.ErrNoNode
			}
			p.Completed([]messages.Completion{outcome})
		default:
			t.Fatalf("unknown command %s", d.Cmd)
		}
		return describe(p.Flush())
	})
}

func scanRequests(t *testing.T, d *datadriven.TestData) (items []messages.Request) {
	var session int64
	d.ScanArgs(t, "s", &session)
	for i, arg := range d.CmdArgs[1:] {
		r := messages.Request{Session: messages.SessionID(session), Xid: int32(i + 1), Op: messages.OpGetData}
		switch arg.Key {
		case "w", "f", "sync":
			r.Op = map[string]messages.OpCode{"w": messages.OpSetData, "f": messages.OpGetData, "sync": messages.OpSync}[arg.Key]
			if _, err := fmt.Sscan(arg.Vals[0], &r.Ticket); err != nil {
				t.Fatal(err)
			}
		case "ping":
			r.Op = messages.OpPing
		}
		items = append(items, r)
	}
	return items
}

func scanCommitted(t *testing.T, d *datadriven.TestData, p *Processor) (items []messages.Proposal) {
	next := p.last
	for _, arg := range d.CmdArgs {
		var p messages.Proposal
		if arg.Key == "zxid" { // an explicit one, for what must never happen
			if _, err := fmt.Sscan(arg.Vals[0], &p.Header.Zxid); err != nil {
				t.Fatal(err)
			}
			items = append(items, p)
			continue
		}
		next++
		p.Header.Zxid = next
		if _, err := fmt.Sscan(arg.Key, &p.Ticket); err != nil {
			t.Fatal(err)
		}
		items = append(items, p)
	}
	return items
}

func describe(out messages.Outbox) string {
	var b strings.Builder
	for _, s := range out {
		for _, d := range s.Msg.(*messages.Deliveries).Items {
			r := d.Request
			switch {
			case d.Proposal != nil && r.Ticket != 0:
				fmt.Fprintf(&b, "apply %v and answer request %d of session %v\n", d.Proposal.Header.Zxid, r.Ticket, r.Session)
			case d.Proposal != nil:
				fmt.Fprintf(&b, "apply %v\n", d.Proposal.Header.Zxid)
			case d.Refusal != nil && d.Refusal.Err == messages.ErrOK:
				fmt.Fprintf(&b, "answer request %d of session %v\n", r.Ticket, r.Session)
			case d.Refusal != nil:
				fmt.Fprintf(&b, "reject request %d of session %v: %v\n", r.Ticket, r.Session, d.Refusal.Err)
			default:
				fmt.Fprintf(&b, "%v %d of session %v\n", r.Op, r.Xid, r.Session)
			}
		}
	}
	if b.Len() == 0 {
		return "(holds)\n"
	}
	return b.String()
}

// A new leader gets the requests that wait in their order, but none of connections that have ended: their clients may have
// gone elsewhere. Sessions are ended all the same.
func TestCommitResubmitsForConnectionsThatAreThere(t *testing.T) {
	p := New(7)
	request := func(conn messages.ConnID, id messages.RequestID, op messages.OpCode) messages.Request {
		return messages.Request{Conn: conn, Session: messages.SessionID(conn), Ticket: id, Op: op}
	}
	p.Submit([]messages.Request{
		request(2, 3, messages.OpSetData), request(1, 1, messages.OpSetData), request(1, 2, messages.OpCloseSession),
		request(0, 4, messages.OpCreateSession), request(2, 5, messages.OpSync), request(3, 6, messages.OpSetData),
	})
	p.Completed([]messages.Completion{{Ticket: 6, After: 9, Err: messages.ErrNoNode}}) // its outcome is known already
	p.Flush()
	var ids []messages.RequestID
	for _, r := range p.Resubmit(func(c messages.ConnID) bool { return c == 2 }) {
		ids = append(ids, r.Ticket)
	}
	if want := []messages.RequestID{2, 3, 4, 5}; !slices.Equal(ids, want) {
		t.Errorf("resubmitted are %v, want %v", ids, want)
	}
	if got := describe(p.Flush()); got != "reject request 1 of session 0x1: session moved\n" {
		t.Errorf("given up is %q", got)
	}
}
