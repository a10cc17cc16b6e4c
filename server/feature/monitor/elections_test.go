package monitor

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
)

func TestElectionsCountAfterATakeover(t *testing.T) {
	for phase, want := range map[zookeeper.Phase]bool{zookeeper.PhaseFollowing: false, zookeeper.PhaseTakenOver: true} {
		s := cluster.Status{Phase: zab.PhaseBroadcast, Following: &zookeeper.Status{Phase: phase}}
		s.Leader = 1
		if got := established(s); got != want {
			t.Errorf("established in the phase %s: %v, want %v", phase, got, want)
		}
	}
}

func TestRepeatedElections(t *testing.T) {
	minute := time.Minute.Microseconds()
	e := elections{2: {Us: 1 * minute}, 3: {Us: 2 * minute, Planned: true}, 4: {Us: 3 * minute}}
	if found := e.finding(4 * minute); found != nil {
		t.Errorf("two elections and a transfer: %+v", found)
	}
	e.merge(elections{3: {Us: -minute}, 5: {Us: -minute}}, 5*minute)
	if found := e.finding(5 * minute); len(found) != 1 || !strings.Contains(found[0].Text, "3 unplanned elections") {
		t.Errorf("with the records of a member that has missed the transfer: %+v", found)
	}
	if found := e.finding(11 * minute); found != nil {
		t.Errorf("ten minutes after the first election: %+v", found)
	}
	e.merge(elections{4: {Planned: true}}, 5*minute)
	if found := e.finding(5 * minute); found != nil || e[4].Us != 3*minute {
		t.Errorf("after another member has reported a transfer: %+v, %+v", found, e)
	}
}

func TestATransferAfterAFaultIsUnplanned(t *testing.T) {
	e := elections{2: {}, 3: {}, 4: {Planned: true}}
	e.merge(elections{4: {Planned: true, Fault: true}}, 0)
	if found := e.finding(0); len(found) != 1 {
		t.Errorf("two elections and a transfer after a fault: %+v", found)
	}
}
