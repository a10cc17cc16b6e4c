package monitor

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/persistence"
)

type fakeJournal struct {
	repairs  []persistence.Repair
	problems []string
	failure  error
	obstacle error
	losses   []string
	id       int
}

func (j *fakeJournal) Repairs() ([]persistence.Repair, int64) {
	return j.repairs, int64(len(j.repairs))
}
func (j *fakeJournal) Damage() ([]string, error)   { return j.problems, j.failure }
func (j *fakeJournal) UnconfirmedLosses() []string { return j.losses }
func (j *fakeJournal) Obstacle() error             { return j.obstacle }
func (j *fakeJournal) StoredID() (int, bool)       { return j.id, j.id != 0 }

func TestFindings(t *testing.T) {
	j, now := &fakeJournal{}, time.Duration(0)
	r := &reporter{store: j, id: new(1), now: func() time.Duration { return now }}
	expect := func(want ...string) {
		t.Helper()
		var got []string
		for _, f := range r.findings() {
			got = append(got, fmt.Sprint(f.Code, " ", f.Degraded))
		}
		if !slices.Equal(slices.Compact(got), want) {
			t.Fatalf("at %v: findings %q, want %q", now, got, want)
		}
	}
	expect()
	j.losses = []string{"lostWrites.0x1-0x2"}
	expect("writes_lost true")
	j.losses = nil
	j.id = 3
	expect("id_changed true")
	j.id, j.obstacle = 1, fs.ErrPermission
	expect("files_inaccessible true")
	j.obstacle = nil
	j.problems, j.failure = []string{"log.1 is damaged"}, errors.New("no space")
	expect("files_damaged true")
	j.problems, j.repairs = nil, append(slices.Repeat([]persistence.Repair{{Routine: true}}, recurringRepairs), persistence.Repair{})
	expect("files_repaired false", "log_truncated false")
	now += truncationShown
	j.repairs = append(j.repairs, make([]persistence.Repair, recurringRepairs-1)...)
	expect("damage_recurs true", "files_repaired false")
	now += recurringWindow
	expect("files_repaired false")
	now += repairShown
	expect()
	if repairs, truncations := r.update(); repairs.total != recurringRepairs || truncations.total != recurringRepairs {
		t.Errorf("%d repairs and %d truncations", repairs.total, truncations.total)
	}
}

func TestConfirmationRemovesOnlyTheMarker(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip(err)
	}
	t.Chdir(t.TempDir())
	files := []string{"my data", "my*", "my's", "$my", "my"}
	for _, file := range files {
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for i, file := range files {
		cmd := exec.Command("sh", "-c", lossFinding(file).Next)
		cmd.Dir = t.TempDir()
		out, err := cmd.CombinedOutput()
		if left, _ := os.ReadDir("."); err != nil || len(left) != len(files)-i-1 {
			t.Fatalf("%v leaves %v: %v %s", cmd, left, err, out)
		}
	}
}
