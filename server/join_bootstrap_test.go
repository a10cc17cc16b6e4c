package server_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/feature/join"
	"github.com/troupekeeper/troupe/server/servertest"
)

// newFounders bootstraps three servers that all name the first one.
func newFounders(t *testing.T) []*joiner {
	t.Helper()
	list := newJoiners(t, 3, "bootstrapExpect=3")
	mustStartAll(t, list, list[0].joinAddress())
	return list
}

// waitsFor starts the server and stops it again once its readiness probe reports the given reason.
func (j *joiner) waitsFor(reason string, hosts ...string) {
	j.t.Helper()
	o := j.options(hosts...)
	ctx, cancel := context.WithCancel(j.t.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() { _, err := server.Join(ctx, o); ended <- err }()
	servertest.Await(j.t, "the readiness probe reports "+reason, func() error {
		if len(ended) > 0 {
			return fmt.Errorf("the attempt to join returned %w: %w", <-ended, servertest.ErrPermanent)
		}
		r, err := http.Get("http://" + j.AdminAddress() + "/readyz")
		if err != nil {
			return err
		}
		defer r.Body.Close()
		if text, _ := io.ReadAll(r.Body); !strings.Contains(string(text), reason) {
			return fmt.Errorf("it reports %q", text)
		}
		return nil
	})
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		j.t.Fatalf("Join returned %v", err)
	}
}

// An empty server never starts a second ensemble, whether all other members are down or one is up without a leader.
func TestFounderLosesItsDisk(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	list := newFounders(t)
	first := list[0]
	if m := first.env().Config.Ensemble.Membership; len(m.Voters()) != 3 {
		t.Fatalf("the first membership is %v", m)
	}
	first.mustWrite("/kept")
	for _, j := range list {
		j.mustHave("/kept")
	}
	for _, j := range list {
		j.Stop()
		j.Set("bootstrapExpect=")
	}
	first.FS = disk.NewMemFS()
	first.waitsFor("Only for a new ensemble", first.joinAddress())
	first.Set("bootstrapExpect=3")
	first.waitsFor("found 1 of 3 servers", first.joinAddress())

	if err := list[1].launch(servertest.Context(t), list[1].options(first.joinAddress())); err != nil {
		t.Fatal(err)
	}
	first.waitsFor("currently has no leader", first.joinAddress())

	first.Set("bootstrapExpect=") // it learns the members' addresses when they dial it
	mustStartAll(t, []*joiner{first, list[2]}, first.joinAddress())
	first.mustHave("/kept")
	first.await("[1 2 3]", "[]")
	for _, j := range list {
		if n := j.env().Config.Join.BootstrapExpect; n != 3 {
			t.Errorf("the server at %s has bootstrapExpect=%d", j.joinAddress(), n)
		}
	}
}

func TestStandaloneServerBecomesAnEnsemble(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	list := newJoiners(t, 3)
	list[0].mustStart()
	list[0].mustWrite("/kept")
	list[0].Stop()
	for _, j := range list {
		j.Set("bootstrapExpect=3")
	}
	mustStartAll(t, list, list[0].joinAddress())
	list[2].await("[1 2 3]", "[]")
	list[2].mustHave("/kept")
}

func TestLeaveRemovesOnlyTheNamedMember(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	list := newFounders(t)
	calls, lost, live := list[0].env().Members, list[2], list[1].env().Members.Self()
	lost.Stop()
	list[0].mustWrite("/two-of-three")
	if _, err := join.Remove(t.Context(), calls, live); err == nil || !strings.Contains(err.Error(), "no healthy quorum") {
		t.Errorf("one of the last two leaves: %v", err)
	}
	_, left, err := join.RemoveHost(t.Context(), calls, list[0].env().Board.Status().Members, lost.joinAddress())
	if _, member := left.Member(live); err != nil || !member || len(left.Members) != 2 {
		t.Errorf("the members are %v: %v", left, err)
	}
}

// Servers that ran standalone and only served reads bootstrap an ensemble and join it. A server that had a write keeps its data.
func TestUnusedStandaloneServersJoin(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	list := newJoiners(t, 4)
	founders, late, used := list[:2], list[2], list[3]
	for _, j := range list {
		j.mustStart()
		if j.mustHave("/zookeeper"); j == used {
			j.mustWrite("/own")
		}
		j.Stop()
		j.Set("bootstrapExpect=2")
	}
	first := list[0].joinAddress()
	mustStartAll(t, founders, first)
	list[0].mustWrite("/kept")
	late.mustStart(first)
	late.mustHave("/kept")
	if err := used.launch(servertest.Context(t), used.options(first)); err == nil || !strings.Contains(err.Error(), "this server has data") {
		t.Errorf("a server with a write: %v", err)
	}
	used.Set("bootstrapExpect=")
	used.mustStart()
	used.mustHave("/own")
}

func TestServerWithoutItsDataVolumeDoesNotJoin(t *testing.T) {
	t.Parallel()
	j := newJoiners(t, 1)[0]
	j.mustStart()
	j.mustWrite("/kept")
	j.Stop()
	j.Set("dataLogDir="+j.DataDir(), "dataDir="+t.TempDir(), "bootstrapExpect=3")
	if _, err := server.Join(servertest.Context(t), j.options(j.joinAddress())); !errors.Is(err, persistence.ErrSnapshotMissing) {
		t.Errorf("a join with only the log: %v", err)
	}
}
