package takeover

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/call"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/stages"
)

// end is ZooKeeper's last zxid.
const end = messages.Zxid(0x500000010)

// fake is a member whose follow status is scripted by the test.
type fake struct {
	*Service
	mu       sync.Mutex
	status   cluster.Status
	received []zookeeper.TakeOver
	refuse   error         // its response to an order
	taken    *atomic.Int32 // number of members that have taken over; from two on, server 3 is their leader
}

func (f *fake) now() cluster.Status {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := f.status
	if s.Following.Phase == zookeeper.PhaseTakenOver && f.taken.Load() > 1 {
		s.Phase, s.Leader, s.Epoch = zab.PhaseBroadcast, 3, 6
	}
	return s
}

// follows sets the member's follow status.
func (f *fake) follows(phase zookeeper.Phase, zxid messages.Zxid) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.status.Following = &zookeeper.Status{Phase: phase, Leader: "zk1:2888", Epoch: 5, Zxid: zxid}
}

// takeOver permanently stops following, as a real member would.
func (f *fake) takeOver(m zookeeper.TakeOver) {
	f.mu.Lock()
	f.received = append(f.received, m)
	err := f.refuse
	if err == nil {
		f.status.Following = &zookeeper.Status{Phase: zookeeper.PhaseTakenOver, Epoch: 5, Zxid: f.status.Following.Zxid}
		f.taken.Add(1)
	}
	f.mu.Unlock()
	m.Done(err)
}

func (f *fake) orders() []zookeeper.TakeOver {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.received)
}

// newMembers starts three members that can call each other and have ZooKeeper's history up to end.
func newMembers(t *testing.T) (list [3]*fake) {
	t.Helper()
	network := link.NewTCP(link.DefaultTCPOptions())
	var all messages.Membership
	var acceptors [len(list)]engine.Acceptor
	for i := range acceptors {
		a, err := network.Listen("127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		_, port, _ := net.SplitHostPort(a.Addr())
		number, _ := strconv.Atoi(port)
		acceptors[i] = a
		all.Members = append(all.Members, messages.Member{
			ID: messages.ServerID(i + 1), Addresses: []messages.MemberAddress{{Host: "127.0.0.1", QuorumPort: 1, ElectionPort: number}},
		})
	}
	taken := &atomic.Int32{}
	membership := func() messages.Membership { return all }
	for i, acceptor := range acceptors {
		loops, stop := engine.NewLoops(0)
		t.Cleanup(stop)
		rt := engine.NewRuntime(engine.World{
			Clock: engine.RealClock(), Random: rand.Reader, Dispatchers: loops, Log: zerolog.Nop(), Fatal: func(err error) { t.Error(err) },
		})
		self := link.Identity{ID: messages.ServerID(i + 1), Incarnation: 7}
		calls := members.New(members.Options{Self: self.ID, Members: membership})
		t.Cleanup(calls.Close)
		root := rt.System.Root
		pid := root.Spawn(call.NewActor(rt, call.Options{Self: self, Network: network, Accept: calls.Accept}))
		calls.Connect(root, pid)
		targets := []link.SetTarget{{Purpose: messages.ForCalls, Target: pid}}
		listener := root.Spawn(link.NewListener(rt, acceptor, self, targets, link.DefaultListenerOptions()))
		f := &fake{taken: taken}
		f.follows(zookeeper.PhaseLooking, end)
		f.Service = newService(Options{
			Members: calls, Membership: membership, Status: f.now, TakeOver: f.takeOver,
			Client: func() string { return "0.0.0.0:2181" }, Write: func(context.Context) error { return nil },
			Log: zerolog.Nop(),
		})
		list[i] = f
		t.Cleanup(func() {
			f.Close()
			_ = root.StopFuture(pid).Wait()
			_ = root.StopFuture(listener).Wait()
		})
	}
	return list
}

func TestAllTakeOver(t *testing.T) {
	all := newMembers(t)
	r, err := all[1].NoteEnd(t.Context(), Zxid(end))
	if at, ok := r.Ended(); err != nil || !ok || at != Zxid(end) {
		t.Fatalf("the members know that ZooKeeper has ended at %v, %v: %v", at, ok, err)
	}
	if _, err := all[1].TakeOver(t.Context(), Zxid(end)); err != nil {
		t.Fatal(err)
	}
	for i, f := range all {
		if received := f.orders(); len(received) != 1 || received[0].To != 3 || received[0].Zxid != end {
			t.Errorf("server %d was told %+v", i+1, received)
		}
	}
}

func TestZooKeepersMembersAreReportedAfterTheTakeover(t *testing.T) {
	const theirs = "server.1=zk1:2888:3888:participant;2181"
	f := newMembers(t)[0]
	f.mu.Lock()
	f.status.Following.Members = theirs
	f.mu.Unlock()
	r, err := f.TakeOver(t.Context(), Zxid(end))
	if err != nil {
		t.Fatal(err)
	}
	if s := r.Members[0].State; !s.TakenOver() || s.Following.Members != theirs {
		t.Errorf("got %+v", s.Following)
	}
}

// TestNoEarlyTakeover checks that no order is sent while a member still follows a ZooKeeper leader or too few members have the complete
// history.
func TestNoEarlyTakeover(t *testing.T) {
	all := newMembers(t)
	all[0].follows(zookeeper.PhaseFollowing, end)
	if _, err := all[1].TakeOver(t.Context(), Zxid(end)); !errors.Is(err, ErrFollows) {
		t.Errorf("while ZooKeeper leads: %v", err)
	}
	all[0].follows(zookeeper.PhaseLooking, end-1)
	all[1].follows(zookeeper.PhaseStopped, end)
	if _, err := all[1].TakeOver(t.Context(), Zxid(end)); err == nil || !strings.Contains(err.Error(), "no quorum") {
		t.Errorf("with one member that has everything: %v", err)
	}
	if _, err := all[1].NoteEnd(t.Context(), Zxid(end)); err == nil || !strings.Contains(err.Error(), "server 1: this server does not have") {
		t.Errorf("with one member that has everything, the end is noted: %v", err)
	}
	all[0].follows(zookeeper.PhaseLooking, end+1)
	all[1].follows(zookeeper.PhaseLooking, end)
	if _, err := all[1].TakeOver(t.Context(), Zxid(end)); err == nil || !strings.Contains(err.Error(), "would be lost") {
		t.Errorf("with one member that has more: %v", err)
	}
	for i, f := range all {
		if received := f.orders(); len(received) != 0 {
			t.Errorf("server %d was told %+v", i+1, received)
		}
	}
}

// TestCoordinatorDies stops the coordinator between two orders. Another member must find ZooKeeper's last zxid and send the remaining
// orders.
func TestCoordinatorDies(t *testing.T) {
	all := newMembers(t)
	if err := all[0].execute(t.Context(), order{To: 3, Zxid: Zxid(end)}); err != nil {
		t.Fatal(err)
	}
	r := all[2].Report(t.Context())
	if r.Members[0].Client != "127.0.0.1:2181" {
		t.Errorf("clients reach it at %s", r.Members[0].Client)
	}
	at, ok := r.Ended()
	if !ok || at != Zxid(end) || !r.Begun() || r.Leader() != 0 {
		t.Fatalf("%v %v, begun %v, leader %d", at, ok, r.Begun(), r.Leader())
	}
	if _, err := all[2].TakeOver(t.Context(), at); err != nil {
		t.Fatal(err)
	}
	for i, f := range all {
		if received := f.orders(); len(received) != 1 {
			t.Errorf("server %d was told %+v", i+1, received)
		}
	}
}

// TestTooFewObey checks that the error lists which members refused and why.
func TestTooFewObey(t *testing.T) {
	all := newMembers(t)
	all[0].refuse, all[1].refuse = errors.New("its disk is full"), errors.New("its disk is full")
	if _, err := all[2].TakeOver(t.Context(), Zxid(end)); err == nil || !strings.Contains(err.Error(), "server 2: its disk is full") {
		t.Errorf("%v", err)
	}
}

// TestEndIsForgotten checks that the recorded last zxid is discarded when ZooKeeper resumes.
func TestEndIsForgotten(t *testing.T) {
	all := newMembers(t)
	for what, goesOn := range map[string]func(){
		"an order":              func() { _, _ = all[0].NoteEnd(t.Context(), 0) },
		"another transaction":   func() { all[1].follows(zookeeper.PhaseFollowing, end+1) },
		"a leader that is well": func() { all[1].follows(zookeeper.PhaseFollowing, end); all[1].endedAt = time.Now().Add(-time.Hour) },
	} {
		all[1].follows(zookeeper.PhaseLooking, end)
		if err := all[1].noteEnd(end); err != nil {
			t.Fatal(err)
		}
		if s := all[1].state(false); s.Ended != Zxid(end) {
			t.Errorf("it knows %v", s.Ended)
		}
		goesOn()
		if s := all[1].state(false); s.Ended != 0 {
			t.Errorf("after %s it still takes %v for the end", what, s.Ended)
		}
	}
}

// TestLateMemberJoins checks that a member that was down takes over by itself, but only once the others have a leader, and never with
// data that may differ.
func TestLateMemberJoins(t *testing.T) {
	all := newMembers(t)
	late := all[0]
	late.follows(zookeeper.PhaseFollowing, end-7) // an old ZooKeeper that was restarted
	for _, f := range all[1:] {
		f.follows(zookeeper.PhaseTakenOver, end)
	}
	late.joinOthers(t.Context())
	if received := late.orders(); len(received) != 0 {
		t.Errorf("nobody leads, and it was told %+v", received)
	}
	late.taken.Store(2)
	late.follows(zookeeper.PhaseStopped, end)
	late.joinOthers(t.Context())
	if received := late.orders(); len(received) != 0 {
		t.Errorf("its data differ, and it was told %+v", received)
	}
	late.follows(zookeeper.PhaseLooking, end-7)
	late.joinOthers(t.Context())
	if received := late.orders(); len(received) != 1 || received[0].To != 0 || received[0].Zxid != end {
		t.Errorf("it was told %+v", received)
	}
}

func TestZxid(t *testing.T) {
	var z Zxid
	if err := z.UnmarshalText([]byte(fmt.Sprint(end))); err != nil || z != Zxid(end) || z.UnmarshalText([]byte("12")) == nil {
		t.Errorf("a zxid is read as %v: %v", z, err)
	}
}

// TestRoute sends both the command's requests and invalid ones to the HTTP handlers.
func TestRoute(t *testing.T) {
	all := newMembers(t)
	conf, _, err := config.Load("", nil, map[string]string{"dataDir": "data", "audit.enable": "true"})
	if err != nil {
		t.Fatal(err)
	}
	active, err := conf.ActiveStages(nil)
	if err != nil {
		t.Fatal(err)
	}
	var audit bytes.Buffer
	env := &feature.Env{Audit: stages.NewAuditTrail(active, zerolog.New(&audit), engine.RealClock())}
	ask := func(s *Service, query string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		act := env.Handle(RunStep, feature.Rule{}, s.stepRoute).Handler
		act(w, httptest.NewRequest(http.MethodPost, "/takeover?"+query, nil))
		return w
	}
	for query, status := range map[string]int{
		"": 400, "step=finish": 400, "step=finish&zxid=0x0": 400, "step=finish&zxid=12": 400, "step=other&zxid=0x1": 400,
		"step=ended&zxid=0x1": 409, "step=undo": 200,
	} {
		if w := ask(all[0].Service, query); w.Code != status || audit.Len() != 0 {
			t.Errorf("%q: %d %s", query, w.Code, w.Body)
		}
	}
	if w := ask(nil, "step=finish&zxid="+end.String()); w.Code != http.StatusConflict {
		t.Errorf("a server that runs alone answers %d", w.Code)
	}
	ask(all[0].Service, "step=finish&zxid=0x1")
	w := ask(all[0].Service, "step=finish&zxid="+end.String())
	var r Report
	if err := json.Unmarshal(w.Body.Bytes(), &r); err != nil || r.Leader() != 3 ||
		!regexp.MustCompile(`^.*takeover.*failure.*\n.*takeover.*success.*\n$`).Match(audit.Bytes()) {
		t.Errorf("%d %s, %s in the audit log", w.Code, w.Body, &audit)
	}
}

// Begun reports whether any member has already taken over.
func (r *Report) Begun() bool {
	return slices.ContainsFunc(r.Members, func(m Member) bool { return m.State != nil && m.State.TakenOver() })
}
