package prep

import (
	"errors"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const (
	deskMembers = "server.1=10.0.0.1:2888:3888:participant;10.0.0.1:2181\n" +
		"server.2=10.0.0.2:2888:3888:participant;10.0.0.2:2181\n" +
		"server.3=10.0.0.3:2888:3888:participant;10.0.0.3:2181"
	deskJoiner = "server.4=10.0.0.4:2888:3888:participant;10.0.0.4:2181"
)

// newLeaderKit is the prep processor of server 1, which leads three voters. All of them follow.
func newLeaderKit(t *testing.T, enabled bool) *kit {
	t.Helper()
	d := newKit(t, stage.PrepOptions{ReconfigEnabled: enabled})
	m, err := messages.ParseMembership(deskMembers)
	if err != nil {
		t.Fatal(err)
	}
	m.Version = 7
	d.prep.InEnsemble(stage.Ensemble{Members: m, Quorum: majorityOf}, nil)
	d.follow(1, 2, 3)
	return d
}

// majorityOf stands for the cluster's rules. With groups there is none.
func majorityOf(m messages.Membership, servers []messages.ServerID) (bool, error) {
	if len(m.Groups) > 0 {
		return false, errors.New("no rule for groups")
	}
	n := 0
	for _, id := range m.Voters() {
		if slices.Contains(servers, id) {
			n++
		}
	}
	return 2*n > len(m.Voters()), nil
}

func (d *kit) follow(servers ...messages.ServerID) {
	d.prep.Followers(&messages.Followers{Servers: servers})
}

func (d *kit) super() {
	d.ids = append(slices.Clip(d.ids), messages.Identity{Scheme: messages.SchemeSuper, ID: ""})
}

func reconfigBody(q jute.ReconfigRequest) []byte { return q.Append(nil) }

func (d *kit) reconfig(q jute.ReconfigRequest) messages.ErrCode {
	d.t.Helper()
	return d.code(messages.OpReconfig, reconfigBody(q))
}

// Which error wins, in ZooKeeper's order.
func TestPrepReconfigPrecedence(t *testing.T) {
	wrong, bogus, zero := int64(5), "bogus", "server.0=a:1:2;3,server.1=b:1:2;3"
	grouped := "server.1=a:1:2;3\nserver.2=b:1:2;3\ngroup.1=1:2"
	alone := newKit(t, stage.PrepOptions{ReconfigEnabled: true})
	if got := alone.reconfig(jute.ReconfigRequest{Leaving: "3", ConfigID: -1}); got != messages.ErrUnimplemented {
		t.Errorf("on a server that runs alone: %v", got)
	}
	if got := newLeaderKit(t, false).reconfig(jute.ReconfigRequest{Leaving: "x", ConfigID: 5}); got != messages.ErrReconfigDisabled {
		t.Errorf("disabled: %v", got)
	}
	d := newLeaderKit(t, true)
	gone := messages.Request{Conn: 1, Session: 0x999, Op: messages.OpReconfig}
	gone.Body = reconfigBody(jute.ReconfigRequest{ConfigID: wrong})
	if _, rejection := d.validate(gone); rejection == nil || rejection.Err != messages.ErrSessionExpired {
		t.Errorf("a session that is gone: %v", rejection)
	}
	for _, c := range []struct {
		name string
		q    jute.ReconfigRequest
		want messages.ErrCode
	}{
		{"version before all that follows", jute.ReconfigRequest{Joining: "garbage", ConfigID: wrong}, messages.ErrBadVersion},
		{"what can't be read before what is not allowed", jute.ReconfigRequest{
			Joining: "server.9=garbage", ConfigID: -1}, messages.ErrBadArguments},
		{"no list of members", jute.ReconfigRequest{NewMembers: &bogus, ConfigID: -1}, messages.ErrBadArguments},
		{"no id", jute.ReconfigRequest{Leaving: "x", ConfigID: -1}, messages.ErrMarshalling},
		{"nobody votes", jute.ReconfigRequest{Leaving: "1,2,3", ConfigID: -1}, messages.ErrBadArguments},
		{"server 0", jute.ReconfigRequest{NewMembers: &zero, ConfigID: -1}, messages.ErrBadArguments},
		{"no rule", jute.ReconfigRequest{NewMembers: &grouped, ConfigID: -1}, messages.ErrBadArguments},
		{"no quorum before what is not allowed", jute.ReconfigRequest{
			Joining: deskJoiner, Leaving: "2,3", ConfigID: -1}, messages.ErrNewConfigNoQuorum},
		{"not allowed", jute.ReconfigRequest{Leaving: "3", ConfigID: 7}, messages.ErrNoAuth},
	} {
		if got := d.reconfig(c.q); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
	d.super()
	if got := d.reconfig(jute.ReconfigRequest{Leaving: "3", ConfigID: 7}); got != messages.ErrOK {
		t.Errorf("the super user: %v", got)
	}
	if got := d.reconfig(jute.ReconfigRequest{ConfigID: wrong}); got != messages.ErrReconfigInProgress {
		t.Errorf("while a change is under way: %v", got)
	}
}

// A change becomes a transaction that says the whole membership; its zxid is the version. The next one builds on it, when
// it is committed.
func TestPrepReconfig(t *testing.T) {
	d := newLeaderKit(t, true)
	d.super()
	d.follow(1, 2, 3, 4)
	p, rejection := d.validate(messages.Request{Conn: 1, Op: messages.OpReconfig,
		Body: reconfigBody(jute.ReconfigRequest{Joining: deskJoiner, Leaving: "1", ConfigID: -1})})
	if rejection != nil {
		t.Fatal(rejection.Err)
	}
	m, ok, err := p.Membership()
	if !ok || err != nil || !slices.Equal(m.Voters(), []messages.ServerID{2, 3, 4}) || m.Version != p.Header.Zxid {
		t.Fatalf("%+v, %v", m, err)
	}
	d.mustCreate("/behind")
	if got := d.reconfig(jute.ReconfigRequest{Leaving: "2", ConfigID: -1}); got != messages.ErrReconfigInProgress {
		t.Fatal(got)
	}
	d.apply()
	n, _ := d.tree.LookupString(messages.ConfigPath)
	if string(n.Data()) != m.String() || n.Version() != messages.ReconfigVersion {
		t.Errorf("the tree says %s, version %d", n.Data(), n.Version())
	}
	if got := d.reconfig(jute.ReconfigRequest{Leaving: "2", ConfigID: int64(m.Version)}); got != messages.ErrOK {
		t.Error(got)
	}
}

// No client may write the node that changes of members write, not even the super user.
func TestClientsCanNotWriteTheMembers(t *testing.T) {
	d := newLeaderKit(t, true)
	if got := d.set(messages.ConfigPath, "x", -1); got != messages.ErrNoAuth {
		t.Error(got)
	}
	d.super()
	if got := d.set(messages.ConfigPath, "x", -1); got != messages.ErrBadArguments {
		t.Error(got)
	}
	multi := jute.AppendMulti(nil, []jute.MultiOp{
		{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: messages.ConfigPath, Data: []byte("x"), Version: -1}}})
	if got := d.code(messages.OpMulti, multi); got != messages.ErrBadArguments {
		t.Error(got)
	}
	d = newLeaderKit(t, false)
	d.super()
	if got := d.set(messages.ConfigPath, "x", -1); got != messages.ErrBadArguments {
		t.Error(got)
	}
}

// The members that a term of leadership begins with get a version of its epoch.
func TestPrepRestates(t *testing.T) {
	d := newLeaderKit(t, true)
	p, _ := d.validate(messages.Request{Op: messages.OpReconfig})
	m, ok, err := p.Membership()
	if !ok || err != nil || m.Version != p.Header.Zxid || m.Lines() != deskMembers+"\n" {
		t.Fatalf("%+v, %v, %v", m, ok, err)
	}
	d.super()
	if got := d.reconfig(jute.ReconfigRequest{Leaving: "3", ConfigID: -1}); got != messages.ErrReconfigInProgress {
		t.Error(got)
	}
}

// The server itself may change the members without a session and whatever the ACL of their node says.
func TestServerChangesMembers(t *testing.T) {
	d := newLeaderKit(t, true)
	body := reconfigBody(jute.ReconfigRequest{Joining: deskJoiner, ConfigID: 7})
	if _, rejection := d.validate(messages.Request{Op: messages.OpReconfig, Body: body}); rejection != nil {
		t.Fatalf("the change is rejected: %v", rejection.Err)
	}
	if _, found := d.prep.ensemble.Members.Member(4); !found {
		t.Error("server 4 is no member")
	}
}

func TestPrepReconfigIgnoresTLSPortOfRemovedMember(t *testing.T) {
	list := "server.1=10.0.0.1:2888:3888,server.2=10.0.0.2:2888:3888"
	for server, wantPort := range map[messages.ServerID]int{2: 2181, 9: 0} {
		d := newLeaderKit(t, true)
		d.prep.ensemble.features = func() []messages.FeatureEntry {
			return []messages.FeatureEntry{{Server: server, Features: messages.FeatureTLSPort}}
		}
		next, err := d.prep.changed(&jute.ReconfigRequest{NewMembers: &list, ConfigID: -1}, false)
		if err != nil || next.Members[0].ClientPort != wantPort {
			t.Errorf("server %d has a TLS port: got %v, %v", server, next, err)
		}
	}
}
