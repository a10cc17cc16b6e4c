package words

import (
	"context"
	"errors"
	"net/url"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
)

const testMembers = `server.1=127.0.0.1:23211:23221:participant;127.0.0.1:2181
server.2=10.0.0.2:23212:23222:participant;0.0.0.0:2181
server.3=zoo3.example:23213:23223:participant
server.4=[fd00::4]:23214:23224:observer;[fd00::4]:2181
version=100000006`

// testBoard makes the server a member of an ensemble of four, of which server 1 is asked. The state "read-only"
// is that of a server that looks and serves reads meanwhile.
func testBoard(t *testing.T, env *Environment, state string) {
	t.Helper()
	m, err := messages.ParseMembership(testMembers)
	if err != nil {
		t.Fatal(err)
	}
	e := &env.Config.Ensemble
	e.MyID, e.HasID, e.Membership, e.InitLimit, e.SyncLimit, e.ElectionAlg = 1, true, m, 10, 5, 3
	env.Runtime.Metrics.ElectionTime.ObserveAll([]int64{101, 300})
	env.Board = &cluster.StatusBoard{}
	p := cluster.PeerStatus{
		ID: 1, Leader: 3, Epoch: 1, Members: m, Round: 4, Looking: 3,
		Elections: zab.Tally{Count: 2, Last: 300, Min: 100, Max: 300, Sum: 401}, SinceUs: 3600e6 - 21_869_000,
	}
	switch state {
	case "leader":
		p.State, p.Leader = messages.Leading, 1
	case "follower":
		p.State = messages.Following
	case "observer":
		p.State, p.ID, e.MyID = messages.Observing, 4, 4
	case "read-only":
		p.ReadOnly, p.Leader = true, 0
	case "looking":
		p.Leader = 0
		env.View = func() *actors.View { return nil }
	default:
		t.Fatalf("unknown state %q", state)
	}
	env.Board.PutPeer(p)
	if state != "looking" {
		env.Board.PutPhase(zab.PhaseBroadcast)
	}
	if p.State == messages.Leading {
		env.Board.PutLeader(testLeader())
	}
}

// testLeader has a follower that is up to date, one that isn't, an observer, and a guest that the membership lacks.
func testLeader() zab.LeaderStatus {
	l := zab.LeaderStatus{PendingSyncs: 2, Learners: []zab.LearnerStatus{
		{ID: 2, Address: "10.0.0.2:40002", Synced: true, Acked: messages.MakeZxid(1, 8), Sent: 9},
		{ID: 3, Address: "10.0.0.3:40003"},
		{ID: 4, Address: "[fd00::4]:40004", Observer: true, Synced: true, Acked: messages.MakeZxid(1, 7), EstablishedMs: 1767323040000,
			Queued: 2, QueuedBytes: 300, Received: 13, Sent: 16, Requests: 5},
		{ID: 9, Address: "10.0.0.9:40009", Synced: true},
	}}
	for _, bytes := range []int64{323, 48, 100} {
		l.Proposals.Add(bytes)
	}
	return l
}

// TestEnsembleFormats holds the answers of a member of an ensemble against the recorded form. The command "as" makes
// the server one of a state; what follows is asked of it.
func TestEnsembleFormats(t *testing.T) {
	var env *Environment
	datadriven.RunTest(t, "testdata/ensemble", func(t *testing.T, d *datadriven.TestData) string {
		var text string
		switch d.Cmd {
		case "as":
			env = testEnvironment(t)
			testBoard(t, env, d.CmdArgs[0].Key)
			return ""
		case "word":
			text = string(AnswerWordTo(env, Operator{}, d.CmdArgs[0].Key, nil))
			if d.CmdArgs[0].Key == "mntr" {
				text = onlyMember(text)
			}
		case "http":
			text = httpAnswer(t, env, strings.TrimPrefix(d.CmdArgs[0].String(), "http "))
		default:
			d.Fatalf(t, "unknown command %s", d.Cmd)
		}
		text = strings.ReplaceAll(text, env.Build.Text, "<version>")
		return strings.ReplaceAll(text, "\t", "<tab>")
	})
}

// onlyMember leaves those lines of mntr that an ensemble changes.
func onlyMember(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		for _, part := range []string{"state\t", "quorum_size", "leader_uptime", "learners", "synced_", "pending_syncs",
			"proposal_size\t", "looking", "election_time", "This ZooKeeper"} {
			if strings.Contains(line, part) {
				b.WriteString(line)
				break
			}
		}
	}
	return b.String()
}

// TestEnsembleNotServing: while a server looks for a leader most commands have the one sentence, and those that need no
// leader answer.
func TestEnsembleNotServing(t *testing.T) {
	env := testEnvironment(t)
	testBoard(t, env, "looking")
	for word, want := range map[string]string{
		"srvr": feature.NotServing + "\n", "stat": feature.NotServing + "\n",
		"conf": feature.NotServing + "\n", "mntr": feature.NotServing + "\n",
		"dump": feature.NotServing + "\n", "isro": "null", "ruok": "imok",
	} {
		if got := string(AnswerWordTo(env, Operator{}, word, nil)); got != want {
			t.Errorf("%s answered %q, want %q", word, got, want)
		}
	}
}

// TestObserverReset: after orst the counters of a connection to an observer begin anew, until there is a new connection.
func TestObserverReset(t *testing.T) {
	env := testEnvironment(t)
	testBoard(t, env, "leader")
	counters := func() obsrElement {
		r, err := obsrCommand.run(env, nil)
		if err != nil {
			t.Fatal(err)
		}
		return r.(obsrResult).Observers[0]
	}
	if _, err := orstCommand.run(env, nil); err != nil {
		t.Fatal(err)
	}
	if o := counters(); o.Received != 0 || o.Sent != 0 || o.Requests != 0 || o.Queued != 2 {
		t.Errorf("after the reset: %+v", o)
	}
	l := testLeader()
	l.Learners[2].Received++
	env.Board.PutLeader(l)
	if o := counters(); o.Received != 1 {
		t.Errorf("one message later: %+v", o)
	}
	l.Learners = append(l.Learners[:2:2], l.Learners[2])
	l.Learners[2].EstablishedMs, l.Learners[2].Received = l.Learners[2].EstablishedMs+1, 3
	env.Board.PutLeader(l)
	if o := counters(); o.Received != 3 {
		t.Errorf("on a new connection: %+v", o)
	}
}

// TestMoveLeader: only a leader hands over, only to a voter, and what goes wrong is told.
func TestMoveLeader(t *testing.T) {
	for _, c := range []struct {
		state, to string
		fails     error
		asked     messages.ServerID
		want      string // of the error; "": none
	}{
		{"leader", "2", nil, 2, ""},
		{"leader", "1", nil, 0, ""},
		{"leader", "2", errors.New("it lags behind"), 2, "failed to transfer leadership to server 2: it lags behind"},
		{"leader", "4", nil, 0, "server 4 cannot become leader: it is not one of the voters [1 2 3]"},
		{"leader", "9", nil, 0, "server 9 cannot become leader"},
		{"leader", "two", nil, 0, `invalid server id to="two"`},
		{"leader", "", nil, 0, `invalid server id to=""`},
		{"follower", "2", nil, 0, "this server is not the leader; send the request to the leader, server 3"},
		{"read-only", "2", nil, 0, "server is not initialized"},
		{"looking", "2", nil, 0, feature.NotServing},
	} {
		env := testEnvironment(t)
		testBoard(t, env, c.state)
		var asked messages.ServerID
		env.MoveLeader = func(_ context.Context, to messages.ServerID) error { asked = to; return c.fails }
		r, err := runCommand(env, moveLeaderCommand, false, url.Values{"to": {c.to}})
		if asked != c.asked || (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%+v: asked for %d, error %v", c, asked, err)
		}
		if err == nil && r != (moveLeaderResult{From: 1, To: messages.ServerID(c.to[0] - '0')}) {
			t.Errorf("%+v: answered %+v", c, r)
		}
	}
	if _, err := runCommand(testEnvironment(t), moveLeaderCommand, false, url.Values{"to": {"2"}}); !errors.Is(err, errAlone) {
		t.Errorf("a server alone answers %v", err)
	}
}
