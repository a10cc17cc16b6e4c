package e2e_test

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// startWithShortSyncLimit starts servers with a syncLimit of one second. The tests only wait for events, so a further election is harmless.
func startWithShortSyncLimit(t *testing.T, voters int) *servertest.Ensemble {
	return servertest.Start(t, servertest.Options{Voters: voters, Faults: true, Keys: servertest.Keys("syncLimit=10")})
}

func TestLeaderWithAHungDiskIsReplacedAndReturns(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := startWithShortSyncLimit(t, 3)
	hung := e.Leader()
	hung.Connect() // opens a log segment, which the idle server then syncs
	hung.Disk().Hang()
	defer hung.Disk().Release()
	hung.AwaitLog("neither serves clients nor votes")
	hung.AwaitMode("")
	e.Running(hung)[0].Connect() // a new session is a write
	hung.Disk().Release()
	hung.AwaitLog("disk stall ended")
	e.AwaitServing()
}

func TestStandaloneServerReportsAHungDisk(t *testing.T) {
	t.Parallel()
	m := startWithShortSyncLimit(t, 1).Leader()
	m.Connect()
	m.Disk().Hang()
	defer m.Disk().Release()
	m.AwaitLog("disk stalled")
	servertest.Eventually(t, "the metrics show the stall", func() bool { return m.Metrics()["disk_stalled"] == 1 })
	if mode := m.Mode(); mode != "standalone" {
		t.Errorf("the mode is %q during the stall", mode)
	}
	m.Disk().Release()
	servertest.Eventually(t, "the metrics show the end of the stall", func() bool { return m.Metrics()["disk_stalled"] == 0 })
}

// The link is never silent for syncLimit, but a round trip takes longer than that.
func TestFollowerOnASlowLinkStopsServingAndResumes(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := startWithShortSyncLimit(t, 3)
	leader, slow := e.Leader(), e.Follower()
	e.SlowLink(leader, slow, 600*time.Millisecond)
	slow.AwaitMode("")
	e.Heal()
	e.AwaitServing()
	slow.Connect()
}
