package server_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/feature/join"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/servertest"
)

const joinToken = "the-token-of-this-ensemble"

func TestJoinToken(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	list := newJoiners(t, 4)
	founders, late := list[:3], list[3]
	for _, j := range founders {
		j.Set("bootstrapExpect=3", "join.token="+joinToken)
	}
	mustStartAll(t, founders, founders[0].joinAddress())
	awaitInSync(t, founders)
	follower := founders[0]
	if s := follower.env().Board.Status(); s.Leader == s.ID {
		follower = founders[1]
	}

	late.waitsFor("requires a join token", follower.joinAddress())
	late.Set("join.token=the-token-of-another-ensemble")
	late.waitsFor("has a different join token", follower.Address())
	// An earlier release sends its request without checking the token first.
	request := join.Request{Process: 1, Line: late.ownAddress(), Standing: join.Empty}
	a, err := members.AskAt[join.Answer](t.Context(), founders[2].env().Members, follower.joinAddress(), "join.enter", request)
	if err != nil || !a.Final || !strings.Contains(a.Problem, "requires a join token") {
		t.Fatalf("a request without a token returned %+v, %v", a, err)
	}

	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte(joinToken+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	late.Set("join.tokenFile=" + file)
	late.mustStart(follower.joinAddress())
	late.await("[1 2 3 4]", "[]")

	late.Stop()
	late.FS = disk.NewMemFS()
	late.Set("join.token=", "join.tokenFile=")
	late.waitsFor("requires a join token", follower.joinAddress())
}

func TestFoundersNeedTheSameJoinToken(t *testing.T) {
	t.Parallel()
	list := newJoiners(t, 2, "bootstrapExpect=2")
	list[0].Set("join.token=" + joinToken)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	o := list[1].options(list[0].joinAddress())
	go func() { _, err := server.Join(ctx, o); ended <- err }()
	list[0].waitsFor("has no join token", list[0].joinAddress())
	cancel()
	if err := <-ended; err == nil {
		t.Error("the server without the token bootstrapped an ensemble")
	}
}

func TestUnusableJoinToken(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]string{"join.token": "at least 16 characters", "join.tokenFile": "failed to read the join token"} {
		j := newJoiners(t, 1)[0]
		j.Set(key + "=too-short")
		err := j.launch(servertest.Context(t), j.options(j.joinAddress()))
		if err == nil || !strings.Contains(err.Error(), want) || key == "join.token" && strings.Contains(err.Error(), "too-short") {
			t.Errorf("%s: got %v", key, err)
		}
	}
}

func TestLearnerNeedsTheJoinToken(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 2, Spares: 1, Keys: servertest.Keys("join.token=" + joinToken)})
	leader, other := e.Leader(), e.Members[2]
	other.Observer = true
	other.Configure(e.Members...)
	for _, token := range []string{"", "the-token-of-another-ensemble"} {
		other.Set("peerType=observer", "join.token="+token)
		seen := len(other.Log())
		if err := other.TryStart(); err != nil {
			t.Fatal(err)
		}
		servertest.Eventually(t, "the leader refuses the learner", func() bool {
			return strings.Contains(other.Log()[seen:], "has not proved that it has the join token")
		})
		if _, serves := other.Server().Serving(); serves {
			t.Fatalf("a learner with the token %q serves", token)
		}
		other.Stop()
	}
	other.Set("join.token=" + joinToken)
	other.Start()
	other.AwaitServing()
	servertest.Eventually(t, "the status names the learner", func() bool {
		return strings.Contains(leader.HTTP("GET", "/status", "").Body, ") is not a member, but follows the leader")
	})
}

// TestMemberWithAnotherJoinToken uses three voters, so that the leader stays established while the third one restarts.
func TestMemberWithAnotherJoinToken(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	dns := servertest.NewDNS(t)
	e := servertest.Start(t, servertest.Options{Voters: 3, DNS: dns, Keys: servertest.Keys("join.token=" + joinToken)})
	third := e.Members[2] // it has the highest id, so it dials the others and needs no address
	for _, m := range e.Members {
		servertest.Eventually(t, "the roster lists all data directories", func() bool {
			roster := m.Server().Env().Store.Identity().Roster
			unknown := slices.ContainsFunc(roster.Entries, func(e messages.RosterEntry) bool { return e.Directory == 0 || !e.Admitted })
			return roster.Confirmed && len(roster.Entries) == 3 && !unknown
		})
	}
	e.StopAll()
	dns.Set(third.HostName(), "") // the leader can no longer recognize it by its address
	e.Members[0].Start()
	e.Members[1].Start()
	e.AwaitServing()

	third.Set("join.token=the-previous-token-of-this-ensemble", "quorumListenOnAllIPs=true")
	third.Restart() // its data directory identifies it

	third.Stop()
	third.FS = disk.NewMemFS()
	third.Start()
	third.AwaitLog("has neither the data directory nor the address of the member with that id")
	if mode := third.Mode(); mode != "" {
		t.Fatalf("the refused server serves as %s", mode)
	}

	dns.Set(third.HostName(), "127.0.0.1") // a member that has lost its disk is identified by its address
	third.AwaitServing()
}
