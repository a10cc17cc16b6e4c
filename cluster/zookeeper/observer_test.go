package zookeeper

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// script runs an observer between a learner that replies immediately and a leader that the test controls.
type script struct {
	*testing.T
	core    *Observer
	learner *testLearner
	sent    []Packet // packets sent to the leader since the last call of takeSent
	last    Output
	closed  map[messages.ConnID]bool // connections that clients have closed
}

const (
	someSession messages.SessionID = 0x1000013081f0000
	someConn    messages.ConnID    = 7
)

func newScript(t *testing.T, o Options) *script {
	s := &script{T: t, closed: map[messages.ConnID]bool{}}
	o.Self, o.Sums = 120, NewSums()
	s.learner = newTestLearner(o.Sums)
	s.core = NewObserver(&o, Start{Tree: s.learner.tree}, func(id messages.ConnID) bool { return !s.closed[id] })
	s.core.LearnerInfo(&messages.LearnerInfo{Server: 3})
	return s
}

// turn exchanges messages until none are left.
func (s *script) turn() {
	s.Helper()
	for {
		out := s.core.Flush()
		for r := bytes.NewReader(out.Leader); ; {
			p, err := ReadPacket(r)
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				s.Fatal(err)
			}
			s.sent = append(s.sent, p)
		}
		out.Reattach, out.End = out.Reattach || s.last.Reattach, cmp.Or(out.End, s.last.End)
		s.last = out
		if len(out.Learner) == 0 {
			return
		}
		for _, m := range out.Learner {
			answer, err := s.learner.take(m)
			if err != nil {
				s.Fatalf("the learner got %T: %v", m, err)
			}
			if answer != nil {
				s.core.Learner(answer)
			}
		}
	}
}

func (s *script) takeSent() []Packet {
	sent := s.sent
	s.sent = nil
	return sent
}

// lead simulates a leader of an epoch that sends the given transactions and then UPTODATE.
func (s *script) lead(epoch uint32, items ...*txn.Txn) {
	s.Helper()
	if err := s.core.Connected("zk:2888", epoch); err != nil {
		s.Fatal(err)
	}
	s.send(PacketDiff, 0, nil)
	s.commit(items...)
	s.send(PacketNewLeader, messages.MakeZxid(epoch, 0), []byte("server.1=zk:2888:3888\nversion=0"))
	s.send(PacketUpToDate, noZxid, nil)
}

func (s *script) send(t PacketType, zxid messages.Zxid, data []byte) {
	s.Helper()
	s.core.Take(Event{Packet: Packet{Type: t, Zxid: zxid, Data: data}})
	s.turn()
}

func (s *script) commit(items ...*txn.Txn) {
	s.Helper()
	for _, t := range items {
		s.core.Take(Event{Txn: t})
	}
	s.turn()
}

// submitCreate submits a client's request to create a node. Its request id is the xid.
func (s *script) submitCreate(xid int32) {
	s.Helper()
	s.request(messages.Request{Op: messages.OpCreate, Xid: xid, Body: createBody(fmt.Sprintf("/n%d", xid))})
}

func (s *script) request(r messages.Request) {
	s.Helper()
	r.Conn, r.Session, r.Ticket = someConn, someSession, messages.RequestID(r.Xid)
	s.core.Requests(&messages.Requests{Items: []messages.Request{r}})
	s.turn()
}

func createBody(path string) []byte {
	r := jute.CreateRequest{Path: path, ACL: messages.WorldACL(messages.PermAll)}
	return r.Append(nil, messages.OpCreate)
}

// forwardedXids returns the xids of the requests that the leader has received.
func (s *script) forwardedXids() (xids []int32) {
	for _, p := range s.takeSent() {
		if p.Type == PacketRequest {
			d := jute.NewDecoder(p.Data)
			_ = d.Long()
			xids = append(xids, d.Int())
		}
	}
	return xids
}

func (s *script) answers(want ...string) {
	s.Helper()
	var got []string
	for _, c := range s.learner.outcomes {
		got = append(got, fmt.Sprintf("%d %v", c.Ticket, c.Err))
	}
	s.learner.outcomes = nil
	if !slices.Equal(got, want) {
		s.Fatalf("the clients' answers are %q, want %q", got, want)
	}
}

func zx(epoch, counter uint32) messages.Zxid { return messages.MakeZxid(epoch, counter) }

// opened returns the transaction that creates the session used by all requests.
func opened(zxid messages.Zxid) *txn.Txn {
	return &txn.Txn{
		Header: messages.TxnHeader{Zxid: zxid, Session: someSession, Op: messages.OpCreateSession},
		Body:   &messages.CreateSessionTxn{Timeout: 6000, Password: txn.Password(someSession)},
	}
}

// created returns the transaction that results from submitCreate.
func created(zxid messages.Zxid, xid int32) *txn.Txn {
	return &txn.Txn{
		Header: messages.TxnHeader{Zxid: zxid, Session: someSession, Xid: xid, Op: messages.OpCreate},
		Body:   &messages.CreateTxn{Path: fmt.Sprintf("/n%d", xid), ACL: messages.WorldACL(messages.PermAll), ParentCreates: int64(xid)},
	}
}

func rejected(zxid messages.Zxid, xid int32, code messages.ErrCode) *txn.Txn {
	return &txn.Txn{
		Header: messages.TxnHeader{Zxid: zxid, Session: someSession, Xid: xid, Op: messages.OpError},
		Body:   &messages.MultiTxn{}, Err: code,
	}
}

// Four writes are in flight when the leader dies. The next leader has committed the first, rejected the second, and never received the
// others. Each write gets exactly one outcome.
func TestLeaderChangesUnderWrites(t *testing.T) {
	s := newScript(t, Options{})
	s.lead(1, opened(zx(1, 1)))
	s.submitCreate(1)
	s.submitCreate(2)
	s.submitCreate(3)
	if got := s.forwardedXids(); !slices.Equal(got, []int32{1, 2, 3}) {
		t.Fatalf("the first leader got %v", got)
	}
	s.core.Lost("it was killed")
	s.submitCreate(4)
	s.lead(2, created(zx(1, 2), 1), rejected(zx(1, 3), 2, messages.ErrNodeExists))
	s.answers("2 node exists")
	if got := s.forwardedXids(); !slices.Equal(got, []int32{3, 4}) {
		t.Fatalf("the second leader got %v", got)
	}
	s.commit(created(zx(2, 1), 3), created(zx(2, 2), 4))
	if got := s.learner.tickets; got[1] != zx(1, 2) || got[3] != zx(2, 1) || got[4] != zx(2, 2) || len(got) != 3 {
		t.Errorf("the clients' transactions are %v", got)
	}
	if !slices.Equal(s.learner.notes, []string{"epoch 2 after 0x100000003"}) || s.last.Reattach || s.last.Status.Waiting != 0 {
		t.Errorf("the learner heard %q; %+v", s.learner.notes, s.last)
	}
}

// A leader sends its history before a quorum has it. If it dies before UPTODATE, the next leader may lack part of that history, so no
// client may see it and it must not complete any write.
func TestUnconfirmedHistory(t *testing.T) {
	for _, first := range []bool{false, true} {
		s := newScript(t, Options{})
		before := []*txn.Txn{opened(zx(1, 1))}
		if !first {
			s.lead(1, before...)
			s.submitCreate(1)
			s.core.Lost("it was killed")
			before = nil
		}
		if err := s.core.Connected("zk:2888", 2); err != nil {
			t.Fatal(err)
		}
		s.send(PacketDiff, 0, nil)
		s.commit(append(before, created(zx(1, 2), 1))...)
		s.send(PacketNewLeader, zx(2, 0), nil)
		s.core.Lost("it was killed, too")
		if got := s.learner.tickets; len(got) != 0 {
			t.Errorf("writes are answered that may be lost: %v", got)
		}
		s.takeSent()
		s.lead(3, before...)
		if got := s.learner.tree.LastZxid(); got != zx(1, 1) {
			t.Errorf("the tree is at %v", got)
		}
		if got := s.forwardedXids(); !first && !slices.Equal(got, []int32{1}) {
			t.Errorf("the third leader got %v", got)
		}
		s.commit(created(zx(3, 1), 1))
		if got := s.learner.tickets; !first && got[1] != zx(3, 1) {
			t.Errorf("the clients' transactions are %v", got)
		}
	}
}

// The status reports the last zxid that is on disk, not a zxid that is still being written, because the takeover relies on the status.
func TestZxidOfAnUnfinishedCopy(t *testing.T) {
	s := newScript(t, Options{})
	if err := s.core.Connected("zk:2888", 1); err != nil {
		t.Fatal(err)
	}
	s.core.Take(Event{Packet: Packet{Type: PacketDiff}})
	s.core.Take(Event{Txn: opened(zx(1, 1))})
	s.core.Take(Event{Packet: Packet{Type: PacketNewLeader, Zxid: zx(1, 0)}})
	s.core.Take(Event{Packet: Packet{Type: PacketUpToDate, Zxid: noZxid}})
	s.core.Lost("it was killed")
	if st := s.core.Flush().Status; st.Zxid != 0 || st.Phase != PhaseLooking {
		t.Errorf("before the learner has anything the status is %+v", st)
	}
}

// The connection breaks and the leader stays the same. Requests sent on the old connection may still be executed, and the sessions are
// bound to that connection, so no write is sent twice and the clients must reconnect.
func TestSameLeaderAgain(t *testing.T) {
	s := newScript(t, Options{})
	s.lead(1, opened(zx(1, 1)))
	s.submitCreate(1)
	s.submitCreate(2)
	s.core.Lost("the cable")
	s.takeSent()
	s.lead(1, created(zx(1, 2), 1))
	s.answers("2 session moved")
	if got := s.forwardedXids(); got != nil || !s.last.Reattach {
		t.Fatalf("the leader got %v again; clients reattach: %v", got, s.last.Reattach)
	}
	s.commit(created(zx(1, 3), 2)) // it arrives late and completes no request
	if got := s.learner.tickets; got[1] != zx(1, 2) || len(got) != 1 {
		t.Errorf("the clients' transactions are %v", got)
	}
}

// Old writes must not be executed after a client has continued on another server, or after it has disconnected.
func TestStaleWrites(t *testing.T) {
	s := newScript(t, Options{})
	s.lead(1, opened(zx(1, 1)))
	s.core.Lost("it was killed")
	s.submitCreate(1)
	s.lead(2, created(zx(1, 2), 5))
	s.answers("1 session moved")
	s.core.Lost("it was killed, too")
	s.submitCreate(9)
	s.lead(3, created(zx(2, 1), 1)) // from a client that restarts its xids
	s.answers("9 session moved")
	s.core.Lost("so was this one")
	s.submitCreate(6)
	s.closed[someConn] = true
	s.takeSent()
	s.lead(4)
	s.answers("6 session moved")
	if got := s.forwardedXids(); got != nil {
		t.Errorf("the leader got %v", got)
	}
}

// A request that crashes one leader after another is not resent forever.
func TestRequestThatCrashesLeaders(t *testing.T) {
	s := newScript(t, Options{})
	s.lead(1, opened(zx(1, 1)))
	s.submitCreate(1)
	for epoch := uint32(2); epoch <= maxSends; epoch++ {
		s.core.Lost("it died")
		s.lead(epoch)
		s.answers()
	}
	s.core.Lost("it died")
	s.lead(maxSends + 1)
	s.answers("1 session moved")
	if got := s.forwardedXids(); len(got) != maxSends {
		t.Errorf("leaders got %v", got)
	}
}

// A request that ZooKeeper would never answer, or that would make it close the connection, is rejected locally.
func TestRejectedHere(t *testing.T) {
	s := newScript(t, Options{MaxBuffer: 1000})
	s.lead(1, opened(zx(1, 1)))
	s.takeSent()
	s.request(messages.Request{Xid: 1, Op: messages.OpCreate, Body: []byte{0, 0}})
	s.request(messages.Request{Xid: 2, Op: messages.OpPut})
	s.request(messages.Request{Xid: 3, Op: messages.OpReconfig})
	s.request(messages.Request{Xid: 4, Op: messages.OpCreate, Body: createBody("/" + strings.Repeat("x", 2000))})
	s.answers("1 marshalling error", "2 unimplemented", "3 reconfiguration is disabled", "4 bad arguments")
	if got := s.forwardedXids(); got != nil {
		t.Errorf("the leader got %v", got)
	}
}

// Syncs and linearizable reads complete after everything that was committed before them, even across a leader change.
func TestSyncAndLinearizableReads(t *testing.T) {
	s := newScript(t, Options{})
	s.lead(1, opened(zx(1, 1)))
	s.request(messages.Request{Xid: 1, Op: messages.OpSync, Body: jute.AppendString(nil, "/")})
	s.request(messages.Request{Xid: 2, Op: messages.OpGetData, Fresh: true})
	s.commit(created(zx(1, 2), 1))
	s.send(PacketSync, 0, nil)
	s.answers("1 ok")
	s.core.Lost("it was killed")
	s.takeSent()
	s.lead(2)
	if got := s.forwardedXids(); !slices.Equal(got, []int32{2}) {
		t.Fatalf("the second leader got %v", got)
	}
	s.send(PacketSync, 0, nil)
	s.answers("2 ok")
}

// The leader is notified of active sessions, and decides whether a session that reconnects with the right password is still valid.
func TestSessions(t *testing.T) {
	s := newScript(t, Options{})
	s.lead(1, opened(zx(1, 1)))
	s.takeSent()
	s.core.Touches(&messages.Touches{Sessions: []messages.SessionID{someSession, 99}})
	s.send(PacketPing, zx(1, 4), nil)
	s.send(PacketPing, zx(1, 4), nil)
	want := jute.AppendInt(jute.AppendLong(nil, int64(someSession)), 6000)
	if got := s.takeSent(); len(got) != 2 || !bytes.Equal(got[0].Data, want) || got[1].Data == nil || len(got[1].Data) != 0 {
		t.Errorf("the answers to two heartbeats are %+v", got)
	}
	if st := s.last.Status; st.Proposed != zx(1, 4) || st.Quiet != 2 || st.Phase != PhaseFollowing {
		t.Errorf("the status is %+v", st)
	}
	s.core.Revalidate(&messages.Revalidate{Conn: 8, Session: someSession, Timeout: 4000, Password: make([]byte, 16)})
	s.turn()
	if got := s.takeSent(); got != nil {
		t.Errorf("the leader is asked about a wrong password: %+v", got)
	}
	s.core.Revalidate(&messages.Revalidate{Conn: 9, Session: someSession, Timeout: 4000, Password: txn.Password(someSession)})
	s.turn()
	s.core.Lost("it was killed")
	s.lead(2)
	s.send(PacketRevalidate, noZxid, jute.AppendBool(jute.AppendLong(nil, int64(someSession)), true))
	var got []string
	for _, note := range s.learner.notes {
		if strings.Contains(note, "Revalidated") {
			got = append(got, note)
		}
	}
	if len(got) != 2 || !strings.Contains(got[0], "Conn:c8") || !strings.Contains(got[0], "Valid:false") ||
		!strings.Contains(got[1], "Conn:c9") || !strings.Contains(got[1], "Valid:true After:0x100000001") {
		t.Errorf("the learner heard %q", got)
	}
}

// ZooKeeper before 3.6 does not list the ephemeral nodes that closing a session deletes.
func TestOldCloseSession(t *testing.T) {
	s := newScript(t, Options{})
	own := created(zx(1, 2), 1)
	own.Body.(*messages.CreateTxn).Owner = messages.SessionOwner(someSession)
	s.lead(1, opened(zx(1, 1)), own)
	end := &txn.Txn{
		Header: messages.TxnHeader{Zxid: zx(1, 3), Session: someSession, Op: messages.OpCloseSession}, Body: &messages.CloseSessionTxn{},
	}
	s.commit(end)
	if _, ok := s.learner.tree.LookupString("/n1"); ok || s.learner.tree.SessionCount() != 0 {
		t.Error("the session or its node has outlived its end")
	}
}

// Transactions that cannot be part of ZooKeeper's history are never forwarded.
func TestWrongHistory(t *testing.T) {
	t.Run("a gap", func(t *testing.T) {
		s := newScript(t, Options{})
		s.lead(1, opened(zx(1, 1)))
		s.commit(created(zx(1, 3), 1))
		if !s.last.HangUp || s.last.End != "" || s.learner.tree.LastZxid() != zx(1, 1) {
			t.Errorf("%+v, the tree is at %v", s.last, s.learner.tree.LastZxid())
		}
		s.lead(1, created(zx(1, 2), 1), created(zx(1, 3), 2))
		if s.learner.tree.LastZxid() != zx(1, 3) {
			t.Errorf("the tree is at %v", s.learner.tree.LastZxid())
		}
	})
	t.Run("an older leader", func(t *testing.T) {
		s := newScript(t, Options{})
		s.lead(2, opened(zx(2, 1)))
		s.core.Lost("it was killed")
		if err := s.core.Connected("zk:2888", 1); err == nil {
			t.Error("a leader of epoch 1 is followed behind one of epoch 2")
		}
	})
	t.Run("TRUNC", func(t *testing.T) {
		s := newScript(t, Options{})
		s.lead(1, opened(zx(1, 1)), created(zx(1, 2), 1))
		s.core.Lost("it was killed")
		if err := s.core.Connected("zk:2888", 2); err != nil {
			t.Fatal(err)
		}
		s.send(PacketTrunc, zx(1, 1), nil)
		if s.last.Status.Phase != PhaseStopped || !strings.Contains(s.last.End, "0x100000002") {
			t.Errorf("%+v", s.last)
		}
	})
	t.Run("a voter's id", func(t *testing.T) {
		s := newScript(t, Options{})
		s.lead(1, opened(zx(1, 1)))
		change := created(zx(1, 2), 0)
		change.Body = &messages.SetDataTxn{Path: messages.ConfigPath, Data: []byte("server.120=zk:2888:3888:observer")}
		s.commit(change)
		if s.last.Status.Phase != PhaseFollowing {
			t.Errorf("%+v, as ZooKeeper knows this server as its observer", s.last)
		}
		change = created(zx(1, 3), 0)
		change.Body = &messages.SetDataTxn{Path: messages.ConfigPath, Data: []byte("server.120=zk:2888:3888:participant")}
		s.commit(change)
		if s.last.Status.Phase != PhaseStopped || !strings.Contains(s.last.End, "followZookeeperId") {
			t.Errorf("%+v", s.last)
		}
	})
	t.Run("a session of server 255", func(t *testing.T) {
		s := newScript(t, Options{})
		s.lead(1, opened(zx(1, 1)))
		session := opened(zx(1, 2))
		session.Header.Session = -0xfe5ffffffff000
		s.commit(session)
		if s.last.Status.Phase != PhaseStopped || s.last.Status.Zxid != zx(1, 1) || !strings.Contains(s.last.End, "id 255") {
			t.Errorf("%+v", s.last)
		}
	})
	t.Run("a voter with id 255", func(t *testing.T) {
		s := newScript(t, Options{})
		s.lead(1, opened(zx(1, 1)))
		change := created(zx(1, 2), 0)
		change.Body = &messages.SetDataTxn{Path: messages.ConfigPath, Data: []byte("server.255=zk:2888:3888:participant")}
		s.commit(change)
		if s.last.Status.Phase != PhaseStopped || !strings.Contains(s.last.End, "id 255") {
			t.Errorf("%+v", s.last)
		}
	})
	t.Run("a snapshot while clients are served", func(t *testing.T) {
		s := newScript(t, Options{})
		s.lead(1, opened(zx(1, 1)))
		s.core.Lost("it was killed")
		if err := s.core.Connected("zk:2888", 2); err != nil {
			t.Fatal(err)
		}
		s.send(PacketSnap, zx(1, 1), nil)
		if s.last.Status.Phase != PhaseLooking || s.last.End == "" {
			t.Errorf("%+v", s.last)
		}
	})
}

// A takeover succeeds only at the end of ZooKeeper's history, and only when no leader is connected.
func TestTakeOver(t *testing.T) {
	s := newScript(t, Options{})
	take := func(to messages.ServerID, zxid messages.Zxid, want string) {
		t.Helper()
		err := s.core.TakeOver(&TakeOver{To: to, Zxid: zxid})
		s.turn()
		if got := fmt.Sprint(err); !strings.Contains(got, want) {
			t.Fatalf("taking over at %v: %s, want %s", zxid, got, want)
		}
	}
	take(2, 0, "does not have all")
	s.lead(1, opened(zx(1, 1)))
	take(2, zx(1, 1), "zk:2888 is still connected")
	s.core.Lost("it was killed")
	take(2, zx(1, 2), "up to 0x100000001")
	s.submitCreate(1)
	take(2, zx(1, 1), "<nil>")
	if got := s.learner.notes; len(got) != 1 || !strings.Contains(got[0], "TransferLeadership") || s.last.Status.Phase != PhaseTakenOver {
		t.Errorf("the learner heard %q; %+v", got, s.last)
	}
	s.answers() // the pending write goes to the next leader
	take(2, zx(1, 1), "no longer follows")
}

// A leader's tree replaces the learner's, together with the transactions that arrived before the learner was ready. Its
// /zookeeper/config lists this server's ensemble.
func TestCopy(t *testing.T) {
	s := newScript(t, Options{Members: "server.3=troupe:2888:3888"})
	copied := tree.New()
	if err := copied.Apply(&messages.TxnHeader{Zxid: zx(1, 1)}, created(0, 1).Body, &tree.Result{}); err != nil {
		t.Fatal(err)
	}
	if err := s.core.Connected("zk:2888", 1); err != nil {
		t.Fatal(err)
	}
	s.send(PacketSnap, zx(1, 1), nil)
	s.core.Take(Event{Copy: &Copy{Tree: copied, Digest: digest{zookeeper.Digest(copied), true}}})
	s.send(PacketNewLeader, zx(1, 0), nil)
	s.send(PacketUpToDate, noZxid, nil)
	if st := s.last.Status; st.Zxid != zx(1, 1) || st.Phase != PhaseFollowing {
		t.Errorf("the status is %+v", st)
	}
	s.commit(created(zx(1, 2), 2))
	config, _ := s.learner.tree.LookupString(messages.ConfigPath)
	if got := s.learner.tree.LastZxid(); got != zx(1, 2) || string(config.Data()) != "server.3=troupe:2888:3888" || s.learner.checked != 1 {
		t.Errorf("the tree is at %v, names %q, and %d digests were compared", got, config.Data(), s.learner.checked)
	}
}

// A learner that already has data receives the transactions that it lacks, however many there are.
func TestUnreadTree(t *testing.T) {
	s := newScript(t, Options{})
	const many = 40
	all := []*txn.Txn{opened(zx(1, 1))}
	for i := range int32(many) {
		big := created(zx(1, uint32(2+i)), 1+i)
		big.Body.(*messages.CreateTxn).Data = make([]byte, partBytes/2)
		all = append(all, big)
	}
	s.lead(2, append(all, created(zx(2, 1), many+1))...)
	if got := s.learner.tree; got.LastZxid() != zx(2, 1) || got.NodeCount() != tree.New().NodeCount()+many+1 || !s.learner.up {
		t.Errorf("the tree is at %v with %d nodes", got.LastZxid(), got.NodeCount())
	}
}
