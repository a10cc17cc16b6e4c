package e2e_test

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// changeable are the keys of an ensemble whose members may change.
var changeable = []string{"reconfigEnabled=true", "standaloneEnabled=false", "skipACL=yes"}

// reconfigure asks for a change of members until it is made: a server that is to be a voter must be up to date first.
func reconfigure(t *testing.T, c *client.Client, r client.Reconfig) (string, messages.Stat) {
	t.Helper()
	r.Version = -1
	var text []byte
	var stat messages.Stat
	servertest.Eventually(t, fmt.Sprintf("the change %+v", r), func() (done bool) {
		var err error
		text, stat, err = c.Reconfig(servertest.Context(t), r)
		if err != nil {
			t.Logf("asked for %+v: %v", r, err)
		}
		return err == nil
	})
	return string(text), stat
}

// awaitMembers waits until a server, asked for itself, has the membership of a text.
func awaitMembers(t *testing.T, m *servertest.Member, text string) {
	t.Helper()
	c, ctx := m.Connect(), servertest.Context(t)
	servertest.Eventually(t, m.String()+" has the members", func() bool {
		now, _, err := c.Config(ctx, false)
		return err == nil && string(now) == text
	})
}

// serverLines returns the lines of the members, as a complete new membership.
func serverLines(members []*servertest.Member) string {
	var lines []string
	for _, m := range members {
		lines = append(lines, m.ServerLine())
	}
	return strings.Join(lines, "\n")
}

// An ensemble of three takes in two more, and goes on with them when the first two are gone for good.
func TestEnsembleGrowsAndShrinks(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Spares: 2, Keys: servertest.Keys(changeable...)})
	ctx := servertest.Context(t)
	c := e.Members[0].Connect()
	if _, err := c.Create(ctx, "/before", []byte("x"), client.Persistent); err != nil {
		t.Fatal(err)
	}
	text, _, err := c.Config(ctx, false)
	if err != nil || !strings.Contains(string(text), e.Members[0].ServerLine()) || strings.Contains(string(text), e.Members[3].ServerLine()) {
		t.Fatalf("the members are %s, %v", text, err)
	}
	for _, i := range []int{3, 4} {
		e.Members[i].Configure(e.Members[:i+1]...)
		e.Members[i].Start()
		members, stat := reconfigure(t, c, client.Reconfig{Joining: e.Members[i].ServerLine()})
		if !strings.Contains(members, e.Members[i].ServerLine()) || stat.Version != messages.ReconfigVersion ||
			!strings.HasSuffix(members, fmt.Sprintf("version=%x", uint64(stat.Mzxid))) {
			t.Fatalf("the answer is %s, %+v", members, stat)
		}
		awaitMembers(t, e.Members[i], members)
	}
	c = servertest.Connect(t, connectString(e.Members[2:]...))
	reconfigure(t, c, client.Reconfig{Leaving: "1,2"})
	e.Members[0].Stop()
	e.Members[1].Stop()
	servertest.Eventually(t, "a write without the first two", func() bool {
		_, err := c.Create(ctx, "/after", nil, client.Persistent)
		return err == nil || errors.Is(err, messages.ErrNodeExists) // the reply to an earlier attempt was lost
	})
	e.StopAll()
	for _, m := range e.Members[2:] {
		m.Start()
	}
	e.AwaitServing()
	c = e.Members[4].Connect()
	for _, path := range []string{"/before", "/after"} {
		if _, err := c.Exists(ctx, path); err != nil {
			t.Errorf("%s: %v", path, err)
		}
	}
}

// All members are replaced at once, by servers that follow without a vote until then. The leader transfers its leadership, and who is no
// member any more follows on.
func TestEnsembleIsReplaced(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Spares: 3, Keys: servertest.Keys(changeable...)})
	ctx := servertest.Context(t)
	events := make(chan client.Event, 100)
	c := e.Members[0].Connect(func(o *client.Options) { o.OnEvent = func(ev client.Event) { events <- ev } })
	successors := serverLines(e.Members[3:])
	if _, _, err := c.Reconfig(ctx, client.Reconfig{Members: successors, Version: -1}); !errors.Is(err, messages.ErrNewConfigNoQuorum) {
		t.Fatalf("nobody of the new members is there: %v", err)
	}
	for _, m := range e.Members[3:] {
		m.Configure(append(e.Founders(), m)...)
		m.Start()
	}
	e.AwaitServing()
	for i := range 20 {
		if _, err := c.Create(ctx, fmt.Sprintf("/n%d", i), nil, client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	if _, _, err := c.Config(ctx, true); err != nil {
		t.Fatal(err)
	}
	members, _ := reconfigure(t, e.Members[1].Connect(), client.Reconfig{Members: successors})
	for {
		if ev := servertest.Receive(t, "the watch on the members fires", events); ev.Type == messages.EventNodeDataChanged {
			break
		}
	}
	servertest.Eventually(t, "one of the new members leads", func() bool { return e.Leader().ID > 3 })
	for _, m := range e.Members {
		awaitMembers(t, m, members)
	}
	for _, m := range e.Founders() {
		m.Stop()
	}
	last := e.Members[4].Connect()
	for i := range 20 {
		if _, err := last.Exists(ctx, fmt.Sprintf("/n%d", i)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := last.Create(ctx, "/after", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
}

// A voter becomes an observer and a voter again; the vote of each counts while it is one.
func TestEnsembleMembersChangeTheirPart(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Observers: 1, Keys: servertest.Keys(changeable...)})
	ctx := servertest.Context(t)
	leader := e.Leader()
	other, third := e.Running(leader)[0], e.Running(leader)[1]
	c := leader.Connect()
	demoted := strings.Replace(other.ServerLine(), ":participant", ":observer", 1)
	reconfigure(t, c, client.Reconfig{Joining: demoted})
	other.AwaitMode("observer")
	reconfigure(t, c, client.Reconfig{Joining: strings.Replace(e.Members[3].ServerLine(), ":observer", ":participant", 1)})
	e.Members[3].AwaitMode("follower")
	other.Stop() // no vote is lost
	third.Stop() // with that of the new voter it is two of three
	if _, err := c.Create(ctx, "/a", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	other.Start()
	third.Start()
	e.AwaitServing()
	c = e.Members[3].Connect()
	reconfigure(t, c, client.Reconfig{Joining: other.ServerLine()})
	other.AwaitMode("follower")
	reconfigure(t, c, client.Reconfig{Joining: strings.Replace(leader.ServerLine(), ":participant", ":observer", 1)})
	leader.AwaitMode("observer")
	servertest.Eventually(t, "another member leads", func() bool { return e.Leader() != leader })
	if _, err := leader.Connect().Create(ctx, "/b", nil, client.Persistent); err != nil {
		t.Error(err)
	}
}

// Weights decide as soon as they are in effect: two voters of one are no quorum against one of three.
func TestEnsembleGetsWeights(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys(changeable...)})
	ctx := servertest.Context(t)
	heavy := e.Leader()
	c, light := heavy.Connect(), e.Running(heavy)
	weights := fmt.Sprintf("\ngroup.1=1:2:3\nweight.%d=3", heavy.ID)
	reconfigure(t, c, client.Reconfig{Members: serverLines(e.Members) + weights})
	if _, _, err := c.Reconfig(ctx, client.Reconfig{Leaving: "1", Version: -1}); !errors.Is(err, messages.ErrBadArguments) {
		t.Errorf("who joins and leaves can't be said with groups: %v", err)
	}
	light[0].Stop()
	light[1].Stop()
	if _, err := c.Create(ctx, "/alone", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	light[0].Start()
	e.AwaitServing()
	reconfigure(t, c, client.Reconfig{Members: serverLines(e.Members)})
	if _, _, err := c.Reconfig(ctx, client.Reconfig{Leaving: fmt.Sprint(light[1].ID), Version: -1}); err != nil {
		t.Error(err)
	}
}

// A server whose own line isn't in its configuration follows, and opens its ports when it is made a member: the others
// can live without those that they began with.
func TestServerWithoutALineOfItsOwn(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Spares: 1, Keys: servertest.Keys(changeable...)})
	host, port, _ := net.SplitHostPort(e.Members[3].Address())
	e.Members[3].Set("clientPortAddress="+host, "clientPort="+port)
	e.Members[3].Restart()
	e.Leader().AwaitLog("not a member is following")
	ctx := servertest.Context(t)
	c := e.Members[3].Connect()
	members, _ := reconfigure(t, c, client.Reconfig{Joining: e.Members[3].ServerLine()})
	leader := e.Leader()
	awaitMembers(t, e.Members[3], members)
	leader.Stop()
	servertest.Eventually(t, "a write without the first leader", func() bool {
		_, err := c.Create(ctx, "/a", nil, client.Persistent)
		return err == nil || errors.Is(err, messages.ErrNodeExists) // the reply to an earlier attempt was lost
	})
	e.Members[3].Stop()
	e.Members[3].Start()
	e.AwaitServing()
}

// Members move to other addresses: first a follower, then the leader, which transfers its leadership first.
func TestEnsembleMembersMove(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys(changeable...)})
	ctx := servertest.Context(t)
	for _, moves := range []func() *servertest.Member{e.Leader, e.Follower} {
		moved := moves()
		m, _ := configOf(t, moved).Ensemble.Self()
		ports := servertest.FreePorts(t, 2)
		m.Addresses = []messages.MemberAddress{{Host: "127.0.0.1", QuorumPort: ports[0], ElectionPort: ports[1]}}
		c := e.Running(moved)[0].Connect()
		reconfigure(t, c, client.Reconfig{Joining: fmt.Sprintf("server.%d=%s", m.ID, m)})
		servertest.Eventually(t, "the new ports are open", func() bool {
			for _, port := range ports {
				conn, err := net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", port))
				if err != nil {
					return false
				}
				conn.Close()
			}
			return true
		})
		for _, other := range e.Running(moved) {
			other.Stop()
			other.Start()
		}
		e.AwaitServing()
		servertest.Eventually(t, "a write after the move", func() bool {
			_, err := moved.Connect().Create(ctx, "/moved-", nil, client.PersistentSequential)
			return err == nil
		})
	}
}

// The name of the file that a founder's members stand in ends with their version. Clients see it, and ask for changes of it.
func TestMembersKeepTheVersionOfTheirFile(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	const version = 0x2_0000_0000
	e := servertest.Start(t, servertest.Options{
		Voters: 3, Keys: servertest.Keys(changeable...),
		Change: func(_ *servertest.Member, o *server.Options) { o.Config.Ensemble.Membership.Version = version },
	})
	founders := configOf(t, e.Members[0]).Ensemble.Membership
	founders.Version = version
	ctx := servertest.Context(t)
	c := e.Members[0].Connect()
	text, _, err := c.Config(ctx, false)
	if want := founders.String(); err != nil || string(text) != want {
		t.Fatalf("the members are %s, %v, want %s", text, err, want)
	}
	if _, _, err := c.Reconfig(ctx, client.Reconfig{Joining: e.Members[0].ServerLine(), Version: version}); err != nil {
		t.Error(err)
	}
}

// A change gives a member another port for clients: it opens that one and closes the old one, and who is connected stays.
func TestEnsembleMemberMovesItsClients(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys(changeable...)})
	ctx := servertest.Context(t)
	moved := e.Leader()
	m, _ := configOf(t, moved).Ensemble.Self()
	before, old := moved.Connect(), moved.Address()
	m.ClientPort = servertest.FreePorts(t, 1)[0]
	reconfigure(t, e.Running(moved)[0].Connect(), client.Reconfig{Joining: fmt.Sprintf("server.%d=%s", m.ID, m)})
	opened := func() bool {
		conn, err := net.Dial("tcp", m.Client())
		if err == nil {
			conn.Close()
		}
		gone, refused := net.Dial("tcp", old)
		if refused == nil {
			gone.Close()
		}
		return err == nil && refused != nil
	}
	servertest.Eventually(t, "the new port is open and the old one closed", opened)
	if _, err := before.Create(ctx, "/a", nil, client.Persistent); err != nil { // it could connect nowhere else
		t.Errorf("who was connected has lost its connection: %v", err)
	}
	moved.Stop()
	moved.Start() // its configuration names the old port still
	servertest.Eventually(t, "a server that starts anew goes by what it has kept", opened)
}
