package e2e_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// predecessor simulates a ZooKeeper ensemble. It is a Troupe leader, and a relay actor on each follower forwards the learner's messages
// to it. The parts specific to ZooKeeper's protocol are tested in cluster/zookeeper.
type predecessor struct {
	*servertest.Member
	quorum string
	// frozen blocks further requests, which simulates suspending ZooKeeper's followers.
	frozen atomic.Bool
	// unanswered counts the forwarded requests that have no result yet.
	unanswered atomic.Int64
	// wrong is the zxid after which the predecessor reports a different tree digest, or 0 for none.
	wrong atomic.Uint64
	// followed counts how often a learner has started to follow.
	followed atomic.Int64
}

const predecessorID = 9

func startPredecessor(t *testing.T) *predecessor {
	t.Helper()
	m := servertest.New(t, servertest.Options{}).Members[0]
	m.Set("standaloneEnabled=false", "clientPort=", "clientPortAddress=", fmt.Sprint("myid=", predecessorID),
		strings.Replace(m.ServerLine(), "server.1", fmt.Sprint("server.", predecessorID), 1))
	m.Restart()
	return &predecessor{Member: m, quorum: fmt.Sprint("127.0.0.1:", peerAddress(t, m).QuorumPort)}
}

// key returns the line of zoo.cfg that makes a server follow the predecessor.
func (p *predecessor) key() string { return "followZookeeper=" + p.quorum }

// relay connects one learner to the predecessor.
type relay struct {
	engine.PrivateChildren
	o     zookeeper.Options
	self  messages.ServerID
	to    *predecessor
	owner *actor.PID
	link  *actor.PID // nil after the predecessor has stopped
	last  messages.Zxid
	open  map[messages.RequestID]bool // this relay's unanswered requests
}

// relayGate presents the credentials that the predecessor requires of the learner with this id.
type relayGate messages.ServerID

func (g relayGate) Credentials() *messages.Credentials {
	return &messages.Credentials{Server: messages.ServerID(g), Directory: messages.DirectoryID(g), Member: true, Trusted: true}
}
func (relayGate) Check(*messages.Credentials) error { return nil }
func (relayGate) JoinToken() string                 { return "" }

func (a *relay) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.open = map[messages.RequestID]bool{}
		a.tell(zookeeper.PhaseLooking)
		_, err := ctx.SpawnNamed(link.New(a.o.Runtime, 1, link.Dial{
			Network: a.o.Network, Address: a.to.quorum, Timeout: servertest.Timeout, Owner: ctx.Self(), Options: link.LearningOptions(),
			Gate:  relayGate(a.self),
			Hello: messages.Hello{Protocol: messages.LinkProtocol, Purpose: messages.ForLearning, From: a.self, To: predecessorID, Incarnation: 1},
		}), "link")
		if err != nil {
			panic(err)
		}
	case link.Up:
		a.link = m.Link
		ctx.Send(a.owner, link.Up{Link: ctx.Self()})
	case link.Down:
		a.link = nil
		a.tell(zookeeper.PhaseLooking)
	case zookeeper.TakeOver:
		if a.link != nil || m.Zxid != a.last {
			m.Done(fmt.Errorf("at %v, connected: %v", a.last, a.link != nil))
			return
		}
		ctx.Send(a.owner, &messages.TransferLeadership{To: m.To, Zxid: m.Zxid})
	case *messages.NewLeader:
		a.last = m.Last
		ctx.Send(a.owner, &messages.NewLeader{Epoch: m.Epoch, Last: m.Last})
	case *messages.Inform:
		a.last = m.Items[len(m.Items)-1].Header.Zxid
		if wrong := a.to.wrong.Load(); wrong != 0 && uint64(a.last) >= wrong {
			a.o.Sums.Expect(a.last, 1)
		}
		for i := range m.Items {
			if m.Items[i].Origin == a.self {
				a.answered(m.Items[i].Ticket)
			}
		}
		a.tell(zookeeper.PhaseFollowing)
		ctx.Send(a.owner, m)
	case *messages.RemoteCompletions:
		for i := range m.Items {
			a.answered(m.Items[i].Ticket)
		}
		ctx.Send(a.owner, m)
	case *messages.Requests:
		a.requests(ctx, m)
	case *actor.Stopping:
		a.to.unanswered.Add(-int64(len(a.open)))
	case *messages.LeaderInfo, *messages.HistoryCheck, *messages.Truncate, *messages.SnapBegin, *messages.SnapChunk, *messages.History,
		*messages.UpToDate, *messages.Ping, *messages.Revalidated:
		ctx.Send(a.owner, m)
	case *messages.MemberFeatures, *messages.RosterUpdate, *messages.TreeDigest, *messages.DigestQuery: // ZooKeeper sends none of these
	case actor.SystemMessage, actor.AutoReceiveMessage, engine.Drained, link.Close, *messages.KeepAlive:
	default: // a message from the learner
		if a.link != nil {
			ctx.Send(a.link, m)
		}
	}
}

// requests forwards requests unless the predecessor is frozen. It increments the counter before checking the flag, so a test that
// freezes the predecessor and then waits for zero misses no request.
func (a *relay) requests(ctx actor.Context, m *messages.Requests) {
	a.to.unanswered.Add(1)
	defer a.to.unanswered.Add(-1)
	if a.link == nil || a.to.frozen.Load() {
		return
	}
	for i := range m.Items {
		if id := m.Items[i].Ticket; id != 0 && !a.open[id] {
			a.open[id] = true
			a.to.unanswered.Add(1)
		}
	}
	ctx.Send(a.link, m)
}

func (a *relay) answered(id messages.RequestID) {
	if a.open[id] {
		delete(a.open, id)
		a.to.unanswered.Add(-1)
	}
}

func (a *relay) tell(phase zookeeper.Phase) {
	a.o.Status.Store(&zookeeper.Status{Phase: phase, Zxid: a.last})
}

// startFollowers starts an ensemble, or one standalone server, that follows the predecessor.
func startFollowers(t *testing.T, p *predecessor, voters int) *servertest.Ensemble {
	t.Helper()
	e := servertest.New(t, servertest.Options{
		Voters: voters, Keys: servertest.Keys(p.key()),
		Change: func(m *servertest.Member, o *server.Options) { o.Tune = p.lead(messages.ServerID(m.ID)) },
	})
	startFollowing(e.Members...)
	e.AwaitLinks()
	return e
}

// startFollowing starts the members and waits until they serve. Unlike StartAll, it does not expect one of them to lead.
func startFollowing(members ...*servertest.Member) {
	for _, m := range members {
		m.Start()
	}
	for _, m := range members {
		m.AwaitServing()
	}
}

// lead returns the option that makes a member follow the predecessor.
func (p *predecessor) lead(self messages.ServerID) func(*cluster.Options) {
	return func(o *cluster.Options) {
		if o.Follow == nil {
			return
		}
		o.Follow.Leader = func(o zookeeper.Options, start zookeeper.Start, owner *actor.PID) *actor.Props {
			last := start.Tree.LastZxid()
			p.followed.Add(1)
			return o.Runtime.SharedProps("relay", func() actor.Actor {
				return &relay{PrivateChildren: engine.PrivateChildren{Runtime: o.Runtime}, o: o, self: self, to: p, owner: owner, last: last}
			})
		}
	}
}

// end stops the predecessor as troupe takeover does: it blocks new commits, waits until all followers have caught up, and stops the
// server.
func (p *predecessor) end(t *testing.T, followers ...*servertest.Member) messages.Zxid {
	t.Helper()
	p.frozen.Store(true)
	servertest.Eventually(t, "what was under way has its outcome", func() bool { return p.unanswered.Load() == 0 })
	last := messages.Zxid(0)
	servertest.Eventually(t, "all have what was committed", func() bool {
		was := last
		for i, s := range followers {
			if z := lastZxid(t, s); i == 0 {
				last = z
			} else if z != last {
				return false
			}
		}
		return last == was && last == lastZxid(t, p.Member)
	})
	p.Stop()
	return last
}

func lastZxid(t *testing.T, s *servertest.Member) (zxid messages.Zxid) {
	t.Helper()
	_, text, _ := strings.Cut(s.Word("srvr"), "Zxid: ")
	if _, err := fmt.Sscanf(text, "0x%x", &zxid); err != nil {
		t.Fatalf("srvr says %q: %v", text, err)
	}
	return zxid
}

// takeOver makes the members take over, retrying until each has noticed that the predecessor has stopped.
func takeOver(t *testing.T, to messages.ServerID, zxid messages.Zxid, members ...*servertest.Member) {
	t.Helper()
	for _, m := range members {
		servertest.Await(t, m.String()+" takes over", func() error {
			done := make(chan error, 1)
			m.Server().TakeOver(zookeeper.TakeOver{To: to, Zxid: zxid, Done: func(err error) { done <- err }})
			return servertest.Receive(t, "the answer", done)
		})
	}
}

// Members follow the predecessor while their clients write through it. The predecessor stops, and one member becomes the leader. No
// client loses its connection, no request fails, and each write is applied once. The ensemble's state survives a restart.
func TestTakeOverCostsNobodyAnything(t *testing.T) {
	p := startPredecessor(t)
	e := startFollowers(t, p, 3)
	ctx := servertest.Context(t)
	load := startLoad(t, e, 2)
	load.await(50)
	zxid := p.end(t, e.Members...)
	takeOver(t, 2, zxid, e.Members...)
	load.await(200)
	load.end()
	if leader := e.Leader(); leader.ID != 2 {
		t.Errorf("%v leads", leader)
	}
	stat, err := e.Members[2].Connect().Set(ctx, "/load", nil, -1)
	if err != nil || stat.Mzxid.Epoch() != zxid.Epoch()+1 {
		t.Errorf("after epoch %d: %v, %v", zxid.Epoch(), stat.Mzxid, err)
	}
	e.StopAll()
	e.StartAll() // also waits for a leader
	c := e.Members[0].Connect()
	config, _, err := c.Get(ctx, messages.ConfigPath)
	if err != nil {
		t.Fatal(err)
	}
	members, err := messages.ParseMembership(string(config))
	if err != nil || members.Lines() != configOf(t, e.Members[0]).Ensemble.Membership.Lines() || members.Version <= zxid {
		t.Errorf("after %v the members are %s, %v", zxid, config, err)
	}
}

// A member that was down during the takeover starts in the following phase, and joins the others when it learns of the takeover.
func TestTakeOverWhileAMemberIsAway(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	p := startPredecessor(t)
	e := startFollowers(t, p, 3)
	ctx := servertest.Context(t)
	c := e.Members[0].Connect()
	e.Members[2].Stop()
	if _, err := c.Create(ctx, "/a", nil, client.Ephemeral); err != nil {
		t.Fatal(err)
	}
	takeOver(t, 1, p.end(t, e.Running()...), e.Running()...)
	if _, err := c.Set(ctx, "/a", []byte("x"), -1); err != nil {
		t.Fatal(err)
	}
	e.Members[2].Start()
	takeOver(t, 0, 0, e.Members[2])
	e.AwaitServing()
	back := e.Members[2].Connect()
	if err := back.Sync(ctx, "/"); err != nil {
		t.Fatal(err)
	}
	if data, _, err := back.Get(ctx, "/a"); err != nil || string(data) != "x" {
		t.Errorf("%q, %v", data, err)
	}
}

// All members restart after the predecessor has stopped, and then take over.
func TestTakeOverAfterARestart(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	p := startPredecessor(t)
	e := startFollowers(t, p, 3)
	ctx := servertest.Context(t)
	if _, err := e.Members[1].Connect().Create(ctx, "/a", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	zxid := p.end(t, e.Members...)
	for _, m := range e.Members {
		servertest.Eventually(t, "the member has logged the last transaction", func() bool { return durable(t, m).LastZxid() == zxid })
		m.Stop()
		m.Start()
	}
	takeOver(t, 1, zxid, e.Members...)
	e.AwaitServing()
	if _, err := e.Members[2].Connect().Set(ctx, "/a", nil, 0); err != nil {
		t.Error(err)
	}
}

// ZooKeeper does not report its limits by default, so troupe takeover needs the timeouts that it has granted.
func TestFollowersReportTheLongestSessionTimeout(t *testing.T) {
	t.Parallel()
	p := startPredecessor(t)
	e := startFollowers(t, p, 1)
	p.Connect()
	servertest.Await(t, "the report has the timeout", func() error {
		if body := e.Members[0].HTTP(http.MethodGet, "/takeover", "").Body; !strings.Contains(body, "longest_session_timeout_ms") {
			return errors.New(body)
		}
		return nil
	})
}

// The report for troupe takeover names an exceeded quota while enforceQuota is unset. No start of a member is refused for it.
func TestFollowersReportDataAboveAQuota(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for _, voters := range []int{1, 3} {
		p := startPredecessor(t)
		if _, err := p.Connect().Create(servertest.Context(t), "/app", make([]byte, 101), client.Persistent); err != nil {
			t.Fatal(err)
		}
		e := startFollowers(t, p, voters)
		setHardQuota(t, e.Members[0].Connect(), nil)
		awaitReports := func(want int) {
			servertest.Await(t, fmt.Sprint(want, " members report the quota"), func() error {
				if body := e.Members[0].HTTP(http.MethodGet, "/takeover", "").Body; strings.Count(body, "/app has 101 bytes") != want {
					return errors.New(body)
				}
				return nil
			})
		}
		awaitReports(voters)
		zxid := p.end(t, e.Members...)
		for _, m := range e.Members {
			servertest.Eventually(t, "the member has logged the last transaction", func() bool { return durable(t, m).LastZxid() == zxid })
			m.Stop()
			m.Start()
		}
		awaitReports(voters)
		e.Members[0].Stop()
		e.Members[0].Set("enforceQuota=false")
		e.Members[0].Start()
		awaitReports(voters - 1)
		takeOver(t, 1, zxid, e.Members...)
		e.AwaitServing()
		awaitReports(0)
	}
}

// A standalone server follows and takes over without losing its clients. After a restart it is an ordinary standalone server.
func TestTakeOverAlone(t *testing.T) {
	t.Parallel()
	p := startPredecessor(t)
	s := startFollowers(t, p, 1).Members[0]
	ctx := servertest.Context(t)
	c := s.Connect()
	if _, err := c.Create(ctx, "/a", nil, client.Ephemeral); err != nil {
		t.Fatal(err)
	}
	id, _ := c.Session()
	takeOver(t, 1, p.end(t, s), s)
	if stat, err := c.Set(ctx, "/a", nil, 0); err != nil || stat.EphemeralOwner != int64(id) {
		t.Errorf("%+v, %v", stat, err)
	}
	mode := func() bool {
		return strings.Contains(s.Word("srvr"), "Mode: standalone\n")
	}
	if !mode() {
		t.Error("it isn't standalone")
	}
	s.Restart()
	if _, err := s.Connect().Create(ctx, "/b", nil, client.Persistent); err != nil || !mode() {
		t.Errorf("after a restart: %v", err)
	}
}

// A follower whose tree differs from the predecessor's copies the tree again. If that keeps failing, it stops serving and reports the
// reason, also after a restart.
func TestFollowerWhoseTreeDiffers(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	p := startPredecessor(t)
	board := make(chan *cluster.StatusBoard, 2)
	s := servertest.New(t, servertest.Options{Keys: servertest.Keys(p.key()), Change: func(_ *servertest.Member, o *server.Options) {
		o.Tune = func(o *cluster.Options) { board <- o.Board; p.lead(1)(o) }
	}}).Members[0]
	s.Start()
	c := p.Connect()
	const copies = 4 // the first copy and three retries
	for i := range copies {
		servertest.Eventually(t, "it follows", func() bool {
			return s.Mode() != "" && p.followed.Load() == int64(i+1)
		})
		p.wrong.Store(0)
		if i == 1 {
			if _, err := s.Connect().Exists(servertest.Context(t), "/wrong0"); err != nil {
				t.Errorf("in the new copy: %v", err)
			}
		}
		p.wrong.Store(uint64(lastZxid(t, p.Member)) + 1)
		if _, err := c.Create(servertest.Context(t), fmt.Sprintf("/wrong%d", i), nil, client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	stopped := func(b *cluster.StatusBoard) func() bool {
		return func() bool {
			st := b.Following.Load()
			return st != nil && st.Phase == zookeeper.PhaseStopped && st.Zxid != 0 && strings.Contains(st.Reason, "/wrong")
		}
	}
	servertest.Eventually(t, "it tells that it has stopped", stopped(<-board))
	done := make(chan error, 1)
	if s.Server().TakeOver(zookeeper.TakeOver{Done: func(err error) { done <- err }}); servertest.Receive(t, "the answer", done) == nil {
		t.Error("it takes over with wrong data")
	}
	s.Stop()
	s.Start()
	servertest.Eventually(t, "it tells so after a restart", stopped(<-board))
	if s.Mode() != "" {
		t.Error("it serves wrong data")
	}
	s.Set("digest.enabled=false")
	s.Restart()
	if _, err := s.Connect().Create(servertest.Context(t), "/unchecked", nil, client.Persistent); err != nil {
		t.Errorf("with digest.enabled=false: %v", err)
	}
}

// A member was down during the takeover, and then followed a restarted ZooKeeper. It now has different transactions under the same
// zxids as the other members, so it must stay out of their elections.
func TestTakeOverBeforeWhatAMemberHas(t *testing.T) {
	t.Parallel()
	p := startPredecessor(t)
	s, c := startFollowers(t, p, 1).Members[0], p.Connect()
	end := lastZxid(t, p.Member)
	if _, err := c.Create(servertest.Context(t), "/later", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	servertest.Eventually(t, "it has more", func() bool { return lastZxid(t, s) > end })
	done := make(chan error, 2)
	order := zookeeper.TakeOver{Zxid: end, Done: func(err error) { done <- err }}
	for range 2 { // the second order arrives after the server has stopped serving
		s.Server().TakeOver(order)
		if err := servertest.Receive(t, "the answer", done); err == nil || !strings.Contains(err.Error(), "the other members took over") {
			t.Errorf("%v", err)
		}
	}
	s.AwaitMode("")
}
