package request

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// wantSent flushes the processor and checks its messages in order. A request is written as its operation and, if it has one, #id.
func wantSent(t *testing.T, p *Processor, want ...string) {
	t.Helper()
	slots := map[messages.Slot]string{
		messages.SlotPrep: "prep", messages.SlotCommit: "commit", messages.SlotSessions: "tracker", messages.SlotConn: "conn",
		messages.SlotLeader: "leader", messages.SlotLocal: "local",
	}
	var got []string
	for _, s := range p.Flush() {
		got = append(got, slots[s.Slot]+": "+describeMessage(s.Msg))
	}
	if !slices.Equal(got, want) {
		t.Fatalf("sent %q, want %q", got, want)
	}
}

func describeMessage(msg any) string {
	var parts []string
	switch m := msg.(type) {
	case *messages.Requests:
		for _, r := range m.Items {
			parts = append(parts, strings.TrimSuffix(fmt.Sprintf("%v#%d", r.Op, r.Ticket), "#0"))
		}
	case *messages.Completions:
		for _, c := range m.Items {
			parts = append(parts, fmt.Sprintf("#%d %v after %d", c.Ticket, c.Err, uint64(c.After)))
		}
	case *messages.Revalidate:
		return fmt.Sprintf("revalidate %d for %d", int64(m.Session), m.Conn)
	case *messages.SessionReady:
		return fmt.Sprintf("ready %d", m.Conn)
	case *messages.SessionRefused:
		return fmt.Sprintf("refuse %d", m.Conn)
	case *messages.CloseConn:
		return fmt.Sprintf("close %d", m.Conn)
	default:
		return fmt.Sprintf("%T", msg)
	}
	return strings.Join(parts, ", ")
}

// batchOf returns requests of session 7 on connection 1.
func batchOf(ops ...messages.OpCode) (items []messages.Request) {
	for _, op := range ops {
		items = append(items, messages.Request{Conn: 1, Session: 7, Op: op})
	}
	return items
}

func TestRequestsThatNeedTheLeaderGetConsecutiveIDs(t *testing.T) {
	p := newMember()
	p.Requests(batchOf(set, get, messages.OpSync, messages.OpCheck, messages.OpTryRemove))
	p.Requests(linearizableBatch(messages.OpExists))
	p.Requests(batchOf(messages.OpCloseSession))
	wantSent(t, p,
		fmt.Sprintf("commit: setData#1001, getData, sync#1002, check, %v, exists#1003, closeSession#1004", messages.OpTryRemove),
		"prep: setData#1001, sync#1002, exists#1003, closeSession#1004")
}

func TestStandaloneServerTreatsSyncAsARead(t *testing.T) {
	p := newProcessor(7)
	p.bound[7] = 1
	p.Requests(batchOf(messages.OpSync))
	wantSent(t, p, "commit: sync")
}

func TestCloseSessionDetachesOnlyItsOwnConnection(t *testing.T) {
	p := newMember()
	p.Submit([]messages.Request{{Session: 7, Op: messages.OpCloseSession}})
	p.Requests(batchOf(messages.OpCloseSession))
	wantSent(t, p, "commit: closeSession#1001, closeSession#1002", "prep: closeSession#1001, closeSession#1002")

	// The connection stays open for the reply.
	p.SessionClosed(&messages.SessionClosed{Session: 7})
	wantSent(t, p)
}

func TestRequestOfTheMaximumSizeIsForwarded(t *testing.T) {
	p, items := newMember(), batchOf(set)
	p.longest = items[0].Size()
	p.Requests(items)
	wantSent(t, p, "commit: setData#1001", "prep: setData#1001")
}

func TestOtherWritesDoNotDependOnKeeperSupport(t *testing.T) {
	p := newMember()
	p.keeper = stage.NewKeeper(true)
	p.keeper.SetMembers(false)
	p.Requests(batchOf(set))
	wantSent(t, p, "commit: setData#1001", "prep: setData#1001")

	// Without the setting, prep rejects the multi as ZooKeeper would.
	p.keeper = stage.NewKeeper(false)
	p.Requests(ofConn1(7, messages.OpMulti, jute.AppendMulti(nil, []jute.MultiOp{createOp(messages.OpCreateIfNotExists, 0)})))
	wantSent(t, p, "commit: multi#1002", "prep: multi#1002")
}

func TestLargeBatchesOfWritesAreSplit(t *testing.T) {
	p, items := newMember(), batchOf(set, set, set)
	for i := range items {
		items[i].Body = make([]byte, messages.BatchBytes/3)
	}
	p.Requests(items)
	wantSent(t, p, "commit: setData#1001, setData#1002, setData#1003", "prep: setData#1001, setData#1002", "prep: setData#1003")
}

// The commit processor resubmits the writes that it has received before Resubmit. Later writes must reach the new leader after those.
func TestWritesDuringALeadershipTransfer(t *testing.T) {
	p := newMember()
	p.Hold()
	p.Requests(batchOf(set, get))
	wantSent(t, p, "commit: setData#1001, getData")
	p.Resubmit()
	p.Requests(batchOf(set))
	wantSent(t, p, "commit: setData#1002")
	p.Resubmitted()
	wantSent(t, p, "prep: setData#1002")
	p.Requests(batchOf(set))
	wantSent(t, p, "commit: setData#1003", "prep: setData#1003")
}

func TestSecondResubmissionDoesNotDuplicateWrites(t *testing.T) {
	p := newMember()
	p.Resubmit()
	p.Requests(batchOf(set))
	wantSent(t, p, "commit: setData#1001")
	p.Resubmit()
	p.Resubmitted()
	wantSent(t, p)
}

func TestSentKeepsMessagesThatWereAddedSinceTheFlush(t *testing.T) {
	p := newMember()
	p.Requests(batchOf(get))
	out := p.Flush()
	p.Requests(write(2, 7))
	p.Sent(out)
	wantSent(t, p, "conn: close 2")
}

func TestSentOutboxIsReused(t *testing.T) {
	p := newMember()
	p.Requests(batchOf(get))
	first := p.Flush()
	p.Sent(first)
	p.Requests(batchOf(get))
	if second := p.Flush(); len(second) != 1 || &second[0] != &first[0] {
		t.Errorf("the second outbox is %v, want one message in the memory of the first", second)
	}
}

func TestFirstSessionIDHoldsTheServerAndTheStartTime(t *testing.T) {
	if got := firstSessionID(0x12, 0xff_3456789abc); got != 0x12_3456789abc_0000 {
		t.Errorf("first session id %v", got)
	}
}

func TestReservedAndLocalSessionIDsAreSkipped(t *testing.T) {
	container := messages.ContainerOwner
	for _, first := range []messages.SessionID{0, messages.SessionID(container), 50, 60} {
		p, locals := newProcessor(), newLocalSessions()
		p.OpenLocally(locals, true)
		locals.sessions[50], locals.upgraded[60] = &localSession{}, &localSession{}
		if p.nextID = first; p.newID() != first+1 {
			t.Errorf("id %v was not skipped", first)
		}
	}
}

func createOp(op messages.OpCode, flags int32) jute.MultiOp {
	return jute.MultiOp{Op: op, Record: jute.CreateRequest{Path: "/a", ACL: actortest.OpenACL(), Flags: flags}}
}
