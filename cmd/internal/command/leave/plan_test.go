//go:build full

package leave

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/feature/status"
)

// pods returns a state with one pod for each letter: o is outdated and c is current. Capital letters are ready.
func pods(letters string) (s state) {
	for _, c := range letters {
		s.pods = append(s.pods, pod{ready: c == 'O' || c == 'C', outdated: c == 'O' || c == 'o'})
	}
	return s
}

func TestCheckServing(t *testing.T) {
	for _, c := range []struct {
		pods                string
		replicas, partition int
		refused             bool
	}{
		{"O", 1, 0, false}, {"OO", 2, 0, false}, {"OOO", 3, 0, false}, {"OOo", 3, 0, false}, {"CCo", 3, 0, false},
		{"oOO", 3, 0, true}, {"CoO", 3, 0, true}, {"oCC", 3, 0, false}, {"oOO", 3, 3, false}, {"oOO", 5, 0, true},
		{"oOOOO", 5, 0, false}, {"oOoOO", 5, 0, true}, {"oOOOO", 3, 0, true}, {"CCCoo", 3, 0, false}, {"oOOO", 4, 0, true},
	} {
		if err := (revision{replicas: c.replicas, partition: c.partition}).checkServing(pods(c.pods)); (err != nil) != c.refused {
			t.Errorf("%+v: got %v", c, err)
		}
	}
	if (revision{replicas: 3, quorum: "plain"}).checkServing(state{quorum: "tls"}) == nil {
		t.Error("a rollback to other quorum settings was accepted")
	}
}

func TestPlanOutage(t *testing.T) {
	for _, c := range []struct {
		pods string
		to   revision
		want string
	}{
		{"", revision{replicas: 3}, ""},
		{"oco", revision{replicas: 3}, "zk-0 zk-2"},
		{"ooooo", revision{replicas: 3}, "zk-0 zk-1 zk-2"},
		{"ooo", revision{replicas: 3, ephemeral: true}, ""},
		{"ooo", revision{replicas: 3, partition: 3}, ""},
		{"coo", revision{replicas: 1}, ""},
		{"ooo", revision{replicas: 1}, "refused"},
	} {
		c.to.name = "zk"
		names, err := c.to.planOutage(pods(c.pods))
		if err != nil {
			names = append(names, "refused")
		}
		if got := strings.Join(names, " "); got != c.want {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

func TestPodsAndMembersDiffer(t *testing.T) {
	r := revision{name: "zk", replicas: 3}
	report := status.Report{Leader: 1, Members: []status.Member{
		{ID: 1, Role: "participant", Addresses: []string{"zk-0.zk-headless:2888:3888"}},
		{ID: 2, Addresses: []string{"zk-1.zk-headless:2888:3888"}},
		{ID: 100, Role: "observer", Addresses: []string{"elsewhere:2888:3888"}},
	}}
	if s := r.stateOf(report); len(s.pods) != 1 {
		t.Errorf("got %d pods, want 1", len(s.pods))
	}
	if names := strings.Join(r.removedPods(pods("CCcC"), report), " "); names != "zk-1" {
		t.Errorf("got the removed pods %q, want zk-1", names)
	}
	if names := r.removedPods(pods("CCC"), status.Report{}); names != nil {
		t.Errorf("without a report, got the removed pods %q", names)
	}
}

func TestEvidenceOfQuorumAndSize(t *testing.T) {
	if pods("oOo").inOutage() || (state{led: true}).inOutage() || !pods("oco").inOutage() {
		t.Error("an outage requires that no pod is ready and no member reports a leader")
	}
	for _, s := range []state{{pods: pods("coo").pods, voters: 2}, {excessVolume: "data-zk-1"}} {
		if _, err := (revision{replicas: 1}).planOutage(s); err == nil {
			t.Errorf("%+v: a rollback to one member was accepted", s)
		}
	}
}
